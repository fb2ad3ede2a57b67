public import Etcd
public import Model
import Synchronization

/// Records the change log of one cluster: watches all keys and stores a segment every few seconds.
///
/// Changes that are received but not stored would be lost if the members and the controller failed together. While the
/// storage does not answer, changes wait in memory up to a limit. Then the recorder stops reading the watch until there
/// is space.
public struct ChangeLogRecorder: Sendable {
    public struct Options: Sendable, Hashable {
        /// How long changes wait for others before they are stored together.
        public var interval = Duration.seconds(5)
        /// The segment size in bytes from which a segment is stored immediately.
        public var segmentSize = 8 << 20
        /// The longest pause between two attempts to store a segment.
        public var longestPause = Duration.seconds(60)

        public init() {}
    }

    public struct Progress: Sendable, Equatable {
        /// The last stored revision.
        public var revision: Int64
        /// The time up to which all changes are stored.
        public var time: Timestamp
        /// Why changes cannot be stored; nil if there is no problem.
        public var problem: String?

        public init(revision: Int64, time: Timestamp, problem: String? = nil) {
            self.revision = revision
            self.time = time
            self.problem = problem
        }
    }

    private let log: ChangeLog
    private let members: EtcdEndpoints
    private let clusterID: ClusterID
    private let options: Options
    private let unstored: UnstoredChanges
    private let willStore: @Sendable () async throws -> Void
    private let reopen: (@Sendable () async throws -> ChangeLog)?

    /// Creates a recorder that writes the changes of a cluster to a log.
    ///
    /// `reopen` opens the log with the present credentials, for a storage that refuses the former ones. An error of
    /// `willStore` ends the recorder before it stores a segment; `unstored` then has what it has received.
    public init(
        _ log: ChangeLog, of members: EtcdEndpoints, clusterID: ClusterID, options: Options = Options(),
        unstored: UnstoredChanges = UnstoredChanges(), willStore: @escaping @Sendable () async throws -> Void = {},
        reopen: (@Sendable () async throws -> ChangeLog)? = nil
    ) {
        self.log = log
        self.members = members
        self.clusterID = clusterID
        self.options = options
        (self.unstored, self.willStore, self.reopen) = (unstored, willStore, reopen)
    }

    /// Records all changes after a revision until the task is cancelled.
    ///
    /// - Throws: `EtcdError` with the code `compacted` if changes after `revision` are already compacted, so that only
    ///   a new backup can start the log again; `ArchiveError` with the code `incomplete` if the watch skipped a
    ///   revision, or if the changes do not continue those in the log.
    public func run(after revision: Int64, report: @escaping @Sendable (Progress) -> Void) async throws {
        let pending = PendingSegment(of: log.cluster, clusterID: clusterID, after: revision, limit: options.segmentSize)
        unstored.follow(pending)
        // A segment that cannot be read shows nothing about the members.
        let last = try? await log.lastWrite(through: revision)
        try await members.withWatchStream { stream in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    let watch = stream.watch(.all, from: revision + 1)
                    while true {
                        let batch = try await watch.next()
                        guard batch.header.clusterID == clusterID else { throw foreign(batch.header.clusterID) }
                        try pending.add(batch, at: .now)
                        try await pending.waitForRoom()
                    }
                }
                group.addTask { try await store(pending, behind: last, report) }
                defer { group.cancelAll() }
                try await group.next()
            }
        }
    }

    private func store(
        _ pending: PendingSegment, behind last: KeyValue?, _ report: @Sendable (Progress) -> Void
    ) async throws {
        var leases = LeaseNotes()
        var log = log
        var last = last
        while true {
            try await pending.waitUntilDue(options.interval)
            let time = Timestamp.now
            // The revision is read before the segment is taken, so all changes up to it are in this segment or already
            // stored.
            let reached = await revisionOfMember()
            if reached != nil { pending.add(await leases.changes(of: members)) }
            guard let segment = pending.take(at: time, reached: reached) else {
                if pending.through == reached { report(Progress(revision: pending.through, time: time)) }
                continue
            }
            unstored.note(taken: segment)
            // If no member answers, these may be the last changes of the cluster, and they are stored at once.
            if reached != nil, let last { try await confirm(last) }
            try await store(segment, in: &log, report)
            unstored.note(taken: nil)
            last = segment.lastWrite ?? last
            report(Progress(revision: segment.name.through, time: segment.covered))
        }
    }

    private func store(
        _ segment: PendingSegment.Ready, in log: inout ChangeLog, _ report: @Sendable (Progress) -> Void
    ) async throws {
        let backoff = Backoff(first: .milliseconds(500), cap: options.longestPause)
        for failures in 1... {
            var pause = backoff.delay(afterFailures: failures)
            try await willStore()
            do {
                return try await log.store(segment.name, segment.bytes)
            } catch let error as ArchiveError {
                // The recorder keeps retrying: the storage may become available again, and the changes are still in
                // memory.
                report(Progress(revision: segment.name.after, time: segment.first, problem: "\(error)"))
                if error.code == .accessDenied, let renewed = try? await reopen?() { log = renewed }
                pause = max(pause, error.retryAfter ?? .zero)
            }
            try await Task.sleep(for: pause)
        }
    }

    /// Checks that the members still have a write of the log at its revision.
    ///
    /// A cluster whose data was replaced by an older state keeps its ID, and its new revisions soon follow those in the
    /// log.
    ///
    /// - Throws: `ArchiveError` with the code `incomplete` if they have another history.
    private func confirm(_ write: KeyValue) async throws(ArchiveError) {
        var isReplaced = false
        for client in members.clients {
            do throws(EtcdError) {
                let found = try await client.get(
                    write.key, revision: write.modRevision, isSerializable: true, timeout: .seconds(3))
                guard found != write else { return }
                isReplaced = true
            } catch {
                // A compacted revision, or a member that does not answer, shows nothing.
                continue
            }
        }
        guard isReplaced else { return }
        throw ArchiveError(
            .incomplete, "the change log of \(log.cluster)",
            "the cluster has another revision \(write.modRevision) now: its data was replaced by an older state",
            remedy: "the log continues after the next backup")
    }

    private func foreign(_ id: ClusterID) -> ArchiveError {
        ArchiveError(
            .contradiction, "the change log of \(log.cluster)",
            "etcd cluster \(id) answers, but the log is of \(clusterID)")
    }

    /// The latest revision of the first member that answers; nil if no member answers.
    private func revisionOfMember() async -> Int64? {
        for client in members.clients {
            if let status = try? await client.status(timeout: .seconds(3)) { return status.header.revision }
        }
        return nil
    }
}
