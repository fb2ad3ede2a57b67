public import Archive
public import Etcd
import Model
import Synchronization
import Threads

/// Records every change of a source on the local disk: the whole keyspace and every revision from a start revision on.
///
/// Compactions of the source do not affect an open watch, but they prevent a later one. The watch is therefore opened
/// *before* the snapshot is taken, and changes that the snapshot already contains are skipped later. Every revision of
/// etcd changes at least one key. If a revision is missing, etcd lost an event, which happens in several releases, and
/// the recording ends with `gap`.
public struct SourceRecorder: Sendable {
    public struct Progress: Sendable, Hashable {
        /// Whether the source delivers all changes from now on, so that a snapshot can be taken.
        public var isSynced = false
        /// The revision before the first recorded one.
        public var base: Int64 = 0
        /// The last recorded revision.
        public var spooled: Int64 = 0
        /// The latest known revision of the source.
        public var sourceRevision: Int64 = 0
        /// Why the last request for the source's revision failed; nil if it succeeded.
        public var failure: EtcdError?

        /// Creates the progress of a recording that has not started.
        public init() {}
    }

    public struct Options: Sendable {
        /// How often the latest revision of the source is read.
        public var interval: Duration = .milliseconds(500)
        /// How often the recorder checks whether the watch is open, until it is.
        public var haste: Duration = .milliseconds(10)
        /// What may be asked of the source.
        public var care: MemberCare = MemberCare()

        public init() {}
    }

    /// How many bytes are recorded between two checks of the free disk space.
    private static let bytesPerCheck: Int = 256 << 10
    /// The largest batch whose memory is kept for the next one.
    private static let keptBytes: Int = 4 << 20

    private let source: EtcdEndpoints
    private let spool: RevisionSpool
    private let options: Options
    private let known: Int64
    private let witnesses: [KeyValue]

    /// Creates a recorder that continues after the last recorded change.
    ///
    /// - Parameters:
    ///   - source: the members of the source.
    ///   - spool: the directory of the changes.
    ///   - known: a revision that the source is known to have reached.
    ///   - witnesses: keys that the source is known to have had, each at its own revision.
    ///   - options: the options.
    public init(
        _ source: EtcdEndpoints, into spool: RevisionSpool, known: Int64 = 0, witnesses: [KeyValue] = [],
        options: Options = Options()
    ) {
        self.source = source
        self.spool = spool
        self.known = known
        self.witnesses = witnesses
        self.options = options
    }

    /// Records until the task is cancelled or a permanent error occurs.
    ///
    /// - Parameter report: receives every change of the progress, on a separate thread.
    /// - Throws: `ReplicationError` with `compacted` if the source compacted changes that are not recorded, `gap` if
    ///   the watch skipped a revision, `replaced` if the source is another cluster or has another history, `refused`,
    ///   `spool`; `CancellationError`.
    public func run(report: @escaping @Sendable (Progress) -> Void = { _ in }) async throws {
        try await BlockingTask.run {
            do {
                try await record(report)
            } catch let error as EtcdError {
                guard !Task.isCancelled else { throw CancellationError() }
                throw failure(error)
            } catch let error as SnapshotFailure {
                throw ReplicationError(error)
            }
        }
    }

    /// Checks that the source still has the recorded history.
    ///
    /// - Throws: `ReplicationError` with `replaced`; `EtcdError` if the source does not answer.
    func requireHistory() async throws {
        let history = try history()
        let head = try await history.check()
        if spool.clusterID != 0 { try check(head.clusterID) }
    }

    private func history() throws(ReplicationError) -> SourceHistory {
        let recent = try spool.recentKeys()
        return SourceHistory(source, seen: max(spool.last, known), witnesses: witnesses + recent)
    }

    private func record(_ report: @escaping @Sendable (Progress) -> Void) async throws {
        let history = try history()
        let head = try await history.check()
        if spool.clusterID == 0 { try spool.begin(clusterID: head.clusterID, base: head.revision) }
        try check(head.clusterID)
        let known = Mutex(Progress())
        let update: @Sendable ((inout Progress) -> Void) -> Void = { change in
            let changed = known.withLock { progress -> Progress? in
                let before = progress
                change(&progress)
                progress.base = spool.base
                progress.spooled = spool.last
                progress.sourceRevision = max(progress.sourceRevision, progress.spooled)
                return progress == before ? nil : progress
            }
            if let changed { report(changed) }
        }
        update { $0.sourceRevision = head.revision }
        try await ChangeFeed.with(source, after: spool.last, care: options.care) { watch in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await pollSource(watch, history, update) }
                defer { group.cancelAll() }
                do {
                    try await follow(watch, history, update)
                } catch {
                    throw history.failure ?? error
                }
            }
        }
    }

    /// Writes the changes from the watch to disk.
    private func follow(
        _ watch: ChangeFeed, _ history: SourceHistory, _ update: @Sendable ((inout Progress) -> Void) -> Void
    ) async throws {
        var encoder = SpoolFrame.Encoder()
        var unchecked: Int = Self.bytesPerCheck
        while true {
            var batch: ChangeBatch = try await watch.next()
            if batch.header.clusterID != 0 { try check(batch.header.clusterID) }
            // After a restart, the watch may continue in another history.
            try await history.confirm()
            let first = spool.last + 1
            var current = first - 1
            let now = batch.time.nanosecondsSinceEpoch
            guard batch.byteCount < SpoolFrame.maximumByteCount else { throw tooLarge(batch) }
            encoder.removeAll(reserving: batch.byteCount + SpoolFrame.headerByteCount)
            var newest: WatchEvent?
            var left = batch.eventCount
            try batch.drain { (event) throws(ReplicationError) in
                left -= 1
                if left == 0 { newest = WatchEvent(event) }
                let revision = event.keyValue.modRevision
                if revision != current {
                    guard revision == current + 1 else { throw gap(after: current, found: revision) }
                    if current >= first { encoder.end() }
                    current = revision
                    encoder.begin(revision, seenAt: now)
                }
                encoder.add(event.kind, event.keyValue)
            }
            encoder.end()
            unchecked += encoder.bytes.count
            if unchecked >= Self.bytesPerCheck {
                try SpoolDisk.requireRoom(for: encoder.bytes.count, in: spool.directory)
                unchecked = 0
            }
            try spool.append(encoder.bytes, first: first, last: current)
            if encoder.bytes.count > Self.keptBytes { encoder = SpoolFrame.Encoder() }
            history.note(newest, at: current)
            let reached: Int64 = batch.header.revision
            update { $0.sourceRevision = max($0.sourceRevision, reached) }
        }
    }

    /// Regularly reads the revision of the source and checks its history and whether the watch is open.
    private func pollSource(
        _ watch: ChangeFeed, _ history: SourceHistory, _ update: @Sendable ((inout Progress) -> Void) -> Void
    ) async throws {
        while true {
            let isEstablished = watch.isEstablished
            if !isEstablished { history.doubt() }
            do {
                let head = try await history.check()
                update { progress in
                    progress.sourceRevision = max(progress.sourceRevision, head.revision)
                    progress.isSynced = progress.isSynced || isEstablished
                    progress.failure = nil
                }
            } catch let error as EtcdError {
                update { $0.failure = error }
            } catch {
                // This wakes the task that records.
                watch.cancel()
                throw error
            }
            try await Task.sleep(for: isEstablished ? options.interval : options.haste)
        }
    }

    private func check(_ clusterID: ClusterID) throws(ReplicationError) {
        guard clusterID != spool.clusterID else { return }
        throw ReplicationError(
            .replaced, ClusterHead.name(source),
            "cluster \(clusterID) answers, but \(spool.clusterID) was recorded",
            remedy: "correct the endpoints, or start again with an empty directory")
    }

    private func tooLarge(_ batch: ChangeBatch) -> ReplicationError {
        ReplicationError(
            .gap, ClusterHead.name(source),
            "the changes up to revision \(batch.revision) have more than the 4 GiB that one revision can have",
            remedy: "take a new snapshot and start again")
    }

    private func gap(after revision: Int64, found: Int64) -> ReplicationError {
        ReplicationError(
            .gap, ClusterHead.name(source), "its watch skipped revisions: \(found) followed \(revision)",
            remedy: "take a new snapshot and start again; check the advisories of its etcd release for lost events")
    }

    private func failure(_ error: EtcdError) -> ReplicationError {
        switch error.code {
        case .compacted:
            ReplicationError(
                .compacted, ClusterHead.name(source),
                "it compacted revision \(spool.last + 1) before the migration recorded it (\(error.message))",
                remedy: "take a new snapshot and start again")
        case .otherCluster:
            ReplicationError(
                .replaced, ClusterHead.name(source), error.message, remedy: "correct the endpoints")
        default: ReplicationError(error, ClusterHead.name(source))
        }
    }
}
