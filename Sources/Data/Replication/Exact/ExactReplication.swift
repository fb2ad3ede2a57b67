public import Archive
public import Etcd
import Model

/// Replicates every revision of a source to a destination: with a recorder, a replay and leases.
///
/// The destination must have been restored from a snapshot of the source that was taken while the changes were
/// recorded. Each later revision of the source becomes one transaction at the destination, with the same revision, the
/// same order of changes and the same leases. The `HashKV` of both clusters is therefore equal. No other client may
/// write to the destination, and it must not compact automatically.
///
/// The destination is compacted when the source is. If it reaches its quota, the changes are still recorded, and it is
/// defragmented and its alarm disarmed. If it stays full for 20 seconds, all its old revisions are removed; it can be
/// compared again when the source has compacted that far.
public struct ExactReplication: Sendable {
    public struct Options: Sendable {
        /// The maximum number of pending transactions, from 1 to 256.
        public var window = 128
        /// The minimum number of deleted keys for which one range deletion, or the end of a lease, is tried first.
        ///
        /// The revision must not contain other changes.
        public var massDeletion = 1000
        /// How often the revision of an idle destination is checked, to detect writes of other clients.
        public var idleCheckInterval: Duration = .seconds(1)
        /// How often leases without keys are compared.
        public var leaseInterval: Duration = .seconds(2)
        /// How long the revision of the destination must stay unchanged before it counts as stable.
        public var quiescence: Duration = .milliseconds(150)
        /// How long the destination may not answer while transactions are pending.
        public var silence: Duration = .seconds(10)
        /// How long to wait if the source appears to be behind the destination.
        public var patience: Duration = .seconds(15)
        /// How often the progress is checked for changes.
        public var reportInterval: Duration = .milliseconds(5)
        /// How the destination keeps room in its database; with nil, a full destination ends the replication.
        public var space: Space?
        /// What may be asked of the source.
        public var care: MemberCare = MemberCare()
        /// The leases of the destination that another task renews.
        public var claims: LeaseClaims = LeaseClaims()
        /// Whether a key that one revision deletes and writes again may keep its creation revision.
        ///
        /// Without this, such a revision ends the replication.
        var keepsCreationRevisions = false
        /// The maximum time of one wait for answers.
        var tick: Duration = .milliseconds(250)

        public init() {}
    }

    /// How the destination keeps room in its database.
    public struct Space: Sendable {
        /// How long a full destination waits for the source to compact, before it removes all its old revisions.
        ///
        /// Hashes can then be compared only after the source's next compaction. With nil it keeps waiting.
        public var patience: Duration?
        /// How often the destination is checked.
        public var interval: Duration = .seconds(1)

        public init(patience: Duration?) {
            self.patience = patience
        }
    }

    private let source: EtcdEndpoints
    private let destination: EtcdEndpoints
    private let spool: RevisionSpool
    private let options: Options

    /// Creates a replication.
    ///
    /// `spool` must contain the changes that a `SourceRecorder` recorded from the same source.
    public init(
        source: EtcdEndpoints, destination: EtcdEndpoints, spool: RevisionSpool, options: Options = Options()
    ) {
        self.source = source
        self.destination = destination
        self.spool = spool
        var options = options
        options.window = min(max(options.window, 1), 256)
        self.options = options
    }

    /// Records and replays changes until the task is cancelled or a permanent error occurs.
    ///
    /// The process can be interrupted at any time, even by SIGKILL, and started again: the revision of the destination
    /// shows where to continue. Temporary failures of both clusters are retried and shown in the progress.
    ///
    /// - Parameters:
    ///   - recordsElsewhere: whether another `SourceRecorder` already writes the changes to the same spool.
    ///   - leases: is connected to this replication while it runs.
    ///   - report: receives changes of the progress, at most once in `reportInterval`.
    /// - Throws: `ReplicationError` with `diverged` if the content of the destination is unexpected, which is
    ///   permanent: refill the destination. With `unrepeatable` if a revision exceeds the limits of the destination.
    ///   Also the errors of `SourceRecorder.run`; `CancellationError`.
    public func run(
        recordsElsewhere: Bool = false, leases: LeaseSynchronizer? = nil,
        report: @escaping @Sendable (ReplicationProgress) -> Void = { _ in }
    ) async throws {
        let board = ReplayBoard()
        if !recordsElsewhere { try await resume() }
        let keeper = LeaseKeeper(
            source: source, destination: destination, board: board, interval: options.leaseInterval)
        leases?.connect(keeper)
        defer { leases?.connect(nil) }
        let recorder = SourceRecorder(source, into: spool, witnesses: await firstKeys(), options: recording)
        let runner = ReplayRunner(source: source, destination: destination, spool: spool, options: options)
        do {
            // Nothing is written to the destination if the source has another history.
            try await recorder.requireHistory()
        } catch let error as EtcdError {
            guard !Task.isCancelled else { throw CancellationError() }
            board.change { $0.failure = error.description }
        }
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                if recordsElsewhere {
                    group.addTask { try await watchSource(board) }
                } else {
                    group.addTask { try await record(recorder, board) }
                }
                group.addTask { try await runner.run(board, keeper) }
                group.addTask { try await reportProgress(board, report) }
                group.addTask { try await dropApplied(board) }
                // The first task to end cancels the others, because each of them ends only with an error.
                try await group.next()
            }
        } catch let error as ReplicationError where error.isAboutCall && Task.isCancelled {
            // A cancelled call reports only that there was no answer.
            throw CancellationError()
        }
    }

    /// Only records the changes that the destination lacks, until the task is cancelled or an error occurs.
    ///
    /// - Throws: the errors of `SourceRecorder.run`.
    public func record(report: @escaping @Sendable (SourceRecorder.Progress) -> Void) async throws {
        try await resume()
        try await SourceRecorder(source, into: spool, options: recording).run(report: report)
    }

    private var recording: SourceRecorder.Options {
        var recording: SourceRecorder.Options = SourceRecorder.Options()
        recording.care = options.care
        return recording
    }

    /// Begins the spool shortly before the revision of the destination, if its changes do not continue there.
    ///
    /// Another controller has then filled the destination, with changes that it recorded on its own disk. The source
    /// usually still has those that are missing; if it has compacted them, the recorder reports that.
    private func resume() async throws {
        let start: (clusterID: ClusterID, base: Int64)?
        do throws(EtcdError) {
            start = try await newStart()
        } catch {
            // The replication starts again later; until then, the leases of the destination are kept.
            try Task.checkCancellation()
            throw ReplicationError(error, ClusterHead.name(source))
        }
        guard let start else { return }
        if spool.clusterID != 0 {
            do {
                // Before they are deleted, the old changes can show that the source has another history.
                try await SourceRecorder(source, into: spool).requireHistory()
            } catch let error as EtcdError {
                try Task.checkCancellation()
                throw ReplicationError(error, ClusterHead.name(source))
            }
            try spool.clear()
        }
        try spool.begin(clusterID: start.clusterID, base: start.base)
    }

    /// Where the spool must begin; nil if its changes continue the destination, or if a new begin would not help.
    private func newStart() async throws(EtcdError) -> (clusterID: ClusterID, base: Int64)? {
        let position = try await ClusterHead.read(destination).revision
        let isEmpty = spool.clusterID == 0
        if !isEmpty, position >= spool.base, position <= spool.last { return nil }
        let head = try await ClusterHead.read(source)
        // Later checks report a source that was replaced or lost its data.
        guard head.revision >= position else {
            return isEmpty ? (head.clusterID, max(1, position - Self.overlap)) : nil
        }
        if !isEmpty {
            guard head.clusterID == spool.clusterID else { return nil }
            if position > spool.last, try await !ClusterHead.isCompacted(spool.last, in: source) { return nil }
        }
        for overlap in Self.overlaps {
            // The first write of etcd has revision 2.
            let base = max(1, position - overlap)
            if try await !ClusterHead.isCompacted(base, in: source) { return (head.clusterID, base) }
        }
        return isEmpty ? (head.clusterID, max(1, position - Self.overlap)) : nil
    }

    /// Frees the disk space of changes that the destination has.
    private func dropApplied(_ board: ReplayBoard) async throws {
        while true {
            try await Task.sleep(for: .seconds(1))
            try spool.drop(through: board.now.applied - Self.overlap)
        }
    }

    private static let fullText: String =
        "the destination has reached its quota; if freeing its space does not help, raise its spec.storage.quota"

    /// How many revisions that the destination has are kept, to compare its last changes with those of the source.
    private static let overlap: Int64 = 1024
    /// How many of them are recorded again, if the source still has them; `verifyEvent` compares the last 32.
    ///
    /// A quiet source may have compacted all of them although the destination lacks nothing.
    private static let overlaps: [Int64] = [overlap, 256, 64, 32, 8, 1, 0]

    /// Some keys of the destination that are unchanged since its snapshot, so the source had them too.
    private func firstKeys() async -> [KeyValue] {
        let answer = try? await destination.perform { (client) throws(EtcdError) in
            try await PageLimit.firstKeys(
                of: .all, at: client, limit: SourceHistory.most, isSerializable: true, timeout: .seconds(2))
        }
        return answer?.keyValues.filter { $0.modRevision <= spool.base } ?? []
    }

    /// Records the changes and retries after temporary errors.
    private func record(_ recorder: SourceRecorder, _ board: ReplayBoard) async throws {
        while true {
            do {
                let before: Int64 = spool.last
                try await recorder.run { progress in
                    board.change { state in
                        state.recorder = progress
                        // Each attempt reports before it writes, and may then fail as the last one did.
                        let isWorking: Bool = progress.spooled > before || progress.spooled >= progress.sourceRevision
                        if isWorking { state.recordingFailure = nil }
                    }
                }
            } catch let error as ReplicationError {
                guard error.isRetryable else { throw error }
                board.change { $0.recordingFailure = error.description }
                try await Task.sleep(for: .milliseconds(500))
            }
        }
    }

    /// Reads the revision of the source while another recorder runs.
    private func watchSource(_ board: ReplayBoard) async throws {
        while true {
            do {
                let head = try await ClusterHead.read(source)
                board.change { state in
                    state.recorder.sourceRevision = max(state.recorder.sourceRevision, head.revision)
                }
            } catch {
                guard error.isPassing else { throw ReplicationError(error, ClusterHead.name(source)) }
            }
            try await Task.sleep(for: .milliseconds(500))
        }
    }

    private func reportProgress(_ board: ReplayBoard, _ report: @Sendable (ReplicationProgress) -> Void) async throws {
        var last = ReplicationProgress()
        var meter = RateMeter()
        /// Since when the destination has been behind without any progress, in nanoseconds since 1970.
        var stuckSince: Int64?
        var isFollowing: Bool = false
        while true {
            let state = board.now
            var progress = ReplicationProgress()
            progress.applied = state.applied
            progress.spooled = spool.last
            progress.sourceRevision = max(state.recorder.sourceRevision, spool.last)
            progress.leases = state.leases
            progress.repeats = state.repeats
            let silence = state.recordingFailure ?? state.recorder.failure?.description
            progress.hearsSource = silence == nil && state.recorder.sourceRevision > 0
            progress.isFull = state.isFull
            progress.failure = state.isFull ? Self.fullText : state.failure ?? silence
            progress.ratePerSecond = meter.rate(at: state.applied)
            // A new attempt that is about to fail as the last one did must not look like a recovery.
            let hasOutcome: Bool = state.hasAdvanced || state.applied >= progress.spooled || progress.failure != nil
            isFollowing = isFollowing || state.applied > 0 && hasOutcome
            if !isFollowing { progress.applied = 0 }
            if progress.sourceRevision > 0, isFollowing {
                let now = Timestamp.now.nanosecondsSinceEpoch
                if progress.revisionsBehind == 0 || progress.applied != last.applied { stuckSince = nil }
                stuckSince = progress.revisionsBehind == 0 ? nil : stuckSince ?? now
                // While no connection is open, no revision is pending.
                let waiting = (state.waitingSince ?? stuckSince).map { now - $0 } ?? 0
                progress.lag = progress.revisionsBehind == 0 ? .zero : .nanoseconds(max(waiting, 0))
            }
            if progress != last {
                last = progress
                report(progress)
            }
            try await Task.sleep(for: options.reportInterval)
        }
    }
}

extension ReplicationError {
    /// Whether the error reports the failure of a call and not a property of the data.
    fileprivate var isAboutCall: Bool { code == .unavailable || code == .refused }
}

/// Measures how fast a number increases over the last seconds.
struct RateMeter {
    private var samples: [(time: ContinuousClock.Instant, value: Int64)] = []
    private var rate = 0.0

    /// Adds the current value and returns the rate.
    mutating func rate(at value: Int64, now: ContinuousClock.Instant = .now) -> Double {
        guard let newest = samples.last else {
            if value > 0 { samples = [(now, value)] }
            return 0
        }
        guard now - newest.time >= .milliseconds(500) else { return rate }
        samples.append((now, value))
        while samples.count > 1, now - samples[0].time > .seconds(5) { samples.removeFirst() }
        let (seconds, rest) = (now - samples[0].time).components
        let span = Double(seconds) + Double(rest) / 1e18
        rate = span > 0 ? Double(value - samples[0].value) / span : 0
        return rate
    }
}
