package import Model

/// Decides when and how the probes count the keys of one process of a member.
///
/// A count holds for as long as the revision stays, so an idle member gets no request.
package struct KeyCountPace: Sendable, Equatable {
    package enum Way: Equatable, Sendable {
        /// A Range that only counts, at this revision.
        case range(Int64)
        /// The metric `etcd_debugging_mvcc_keys_total`, which takes no lock, but is not exact.
        ///
        /// It also counts the record without a key that `etcdutl snapshot restore --bump-revision` leaves.
        case gauge
    }

    /// The longest time between two counts; the status needs the rest of a minute to show the new one.
    private static let interval: Duration = .seconds(45)

    package private(set) var count: KeyCount?
    package private(set) var lastProbe: Timestamp?
    private var lastRevision: Int64?
    private var lastAttempt: Timestamp?
    /// The revision and the bytes in use just before the count.
    private var revisionBefore: Int64?
    private var bytesBefore: Int64 = 0
    /// The member's revision at the last Range; the gauge answers for one that is refused.
    private var rangeRevision: Int64?

    package init() {}

    /// The revision at which members are counted, so that their counts can be compared: the one that most have reached.
    package static func commonRevision(of members: [MemberHealth]) -> Int64? {
        let revisions: [Int64] = members.filter { !$0.isLearner && $0.isServing }
            .compactMap { $0.status.answer?.answer.revision }.sorted()
        return revisions.isEmpty ? nil : revisions[(revisions.count - 1) / 2]
    }

    /// Notes a probe, and returns how to count now; nil if no count is due.
    package mutating func way(after status: StatusSample, common: Int64?, holdLimit: Duration, at now: Timestamp)
        -> Way?
    {
        let (isIdle, pause): (Bool, Duration) = (status.revision == lastRevision, now - (lastProbe ?? now))
        (lastRevision, lastProbe) = (status.revision, now)
        let isSmall: Bool = hasFewKeys(status, holdLimit: holdLimit)
        if let known = count, status.revision == known.revision ?? revisionBefore {
            count?.time = now
            guard known.revision == nil, isSmall, rangeRevision != status.revision else { return nil }
            rangeRevision = status.revision
            return .range(status.revision)
        }
        let isDue: Bool = lastAttempt.map { now < $0 || now - $0 + pause > Self.interval } ?? true
        // After the last write, one more count lasts until the next one.
        let hasSettled: Bool =
            isIdle && isSmall && count.map { $0.revision != nil && $0.time >= lastAttempt ?? now } ?? false
        guard isDue || hasSettled else { return nil }
        if isSmall { rangeRevision = status.revision }
        return isSmall ? .range(isIdle ? status.revision : common ?? status.revision) : .gauge
    }

    /// Returns how to count early, beside a member that is counted again at `common`; nil if that would gain nothing.
    ///
    /// A restarted member begins its own rhythm. Under steady writes, its counts would never share a revision with others.
    package func way(joining common: Int64, after status: StatusSample, holdLimit: Duration) -> Way? {
        let isCurrent: Bool = count?.revision == status.revision || count?.revision == common
        return !isCurrent && hasFewKeys(status, holdLimit: holdLimit) ? .range(common) : nil
    }

    /// Takes the result of a count that followed a Status; nil if it has failed.
    package mutating func take(_ result: KeyCount?, after status: StatusSample) {
        lastAttempt = lastProbe
        guard let result else { return }
        (count, revisionBefore) = (result, status.revision)
        bytesBefore = status.dbSizeInUse > 0 ? status.dbSizeInUse : status.dbSize
    }

    private func hasFewKeys(_ status: StatusSample, holdLimit: Duration) -> Bool {
        let bytes: Int64 = status.dbSizeInUse > 0 ? status.dbSizeInUse : status.dbSize
        let grown: Int64? = count.map { $0.keys + CostlyCall.mostKeys(inBytes: bytes - bytesBefore) }
        let most: Int64 = min(grown ?? .max, CostlyCall.mostKeys(inBytes: bytes))
        return HoldRule(limit: holdLimit).withoutCostlyCalls.allows(.range(keys: most))
    }
}
