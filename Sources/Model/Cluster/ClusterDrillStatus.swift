/// The trial restores (`drill`) of a cluster's backups.
public struct ClusterDrillStatus: Structure {
    /// The number of results that are kept.
    public static let kept = 10

    public var running: DrillRun?
    public var request = ""
    public var nextTime: Timestamp?
    public var staleTime: Timestamp?
    /// The results, newest first.
    public var history: [DrillResult] = []
    public var subject: DrillSubject?

    public init() {}

    public static let fields: [Field<ClusterDrillStatus>] = [
        Field("running", \.running, "The trial restore that is under way."),
        Field("request", \.request, "The last request for a trial restore that was answered."),
        Field("nextTime", \.nextTime, "When the next scheduled trial restore is due."),
        Field("staleTime", \.staleTime, "When the last successful trial restore becomes too old to rely on."),
        Field("history", \.history, "The last ten results, newest first."),
        Field("subject", \.subject, "The present history, storages and key; a success with others does not count."),
    ]

    /// The last trial restore that failed, or that passed with the present data, history, storages and key.
    public var proof: DrillResult? {
        guard let last = history.first(where: { $0.verdict != .unknown }) else { return nil }
        return last.verdict == .failed ? last : history.first { $0.verdict != .unknown && counts($0) }
    }

    /// The last trial restore that passed with the present data, history, storages and key.
    public var lastSuccess: DrillResult? { history.first { $0.verdict == .passed && counts($0) } }

    /// Why the last success does not count; nil if it counts, or if there is none.
    package var outdatedSuccess: String? {
        guard proof == nil, let last = history.first(where: { $0.verdict == .passed }) else { return nil }
        if let lapse = last.lapse { return "the last successful trial restore tested \(lapse.words)" }
        guard let subject, let tested = last.subject else { return nil }
        let part: String =
            tested.incarnation != subject.incarnation ? "history" : tested.key != subject.key ? "key" : "storage"
        return "the last successful trial restore tested another \(part) than the backups have now"
    }

    private func counts(_ result: DrillResult) -> Bool {
        result.lapse == nil && result.subject.flatMap { subject?.includes($0) } ?? true
    }

    /// Inserts a result at the front and removes the oldest ones, but keeps `proof` and `lastSuccess`.
    public mutating func record(_ result: DrillResult) {
        history.insert(result, at: 0)
        let kept = [proof, lastSuccess].compactMap(\.self)
        while history.count > Self.kept, let oldest = history.lastIndex(where: { !kept.contains($0) }) {
            history.remove(at: oldest)
        }
    }
}

extension EtcdCluster {
    /// The label of temporary clusters for trial restores; also the annotation that requests a trial restore of a
    /// cluster's newest backup.
    ///
    /// Each new value of the annotation is one request: a time with nine fractional digits.
    public static let drillKey = "lodestone.dev/drill"

    /// Whether the record is a temporary cluster for a trial restore of another cluster's backup.
    ///
    /// The label alone is not enough, because reports leave such clusters out: another cluster must own the record.
    public var isDrill: Bool {
        metadata.labels[Self.drillKey] == "true"
            && metadata.ownerReferences.contains { $0.kind == Self.kind.name && $0.controller == true }
    }
}
