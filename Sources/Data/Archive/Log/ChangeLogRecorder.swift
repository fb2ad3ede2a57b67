public import Etcd
public import Model
import Threads
import Transport

/// Records the change log of one cluster: watches all keys and stores a segment every few seconds.
///
/// Changes that are received but not stored would be lost if the members and the controller failed together. While the
/// storage does not answer, changes wait in the `ChangeFeed`, which also catches up after a pause. `RecorderPace` limits
/// how long members can delay a segment.
///
/// If the endpoints or the client certificate change while the storage is down, only about 16 MiB of the waiting
/// changes are kept, and the rest is caught up. Changes that arrive late, because the member hung or the controller was
/// suspended, are noticed by asking for the revision. A move to another member usually delays one segment by 2 seconds,
/// and by at most 9 while a majority serves. While no member serves, the log promises no later time.
public struct ChangeLogRecorder: Sendable {
    public struct Options: Sendable {
        /// How long changes wait for others before they are stored together.
        public var interval = Duration.seconds(5)
        /// The wait before the first segment or progress; nil for `interval`.
        package var firstInterval: Duration?
        /// The segment size in bytes from which a segment is stored immediately.
        public var segmentSize = 8 << 20
        /// The longest pause between two attempts to store a segment.
        public var longestPause = Duration.seconds(60)
        /// What the recorder may ask of the members.
        public var care: MemberCare = MemberCare()
        /// A time at which no change after the first revision of `run` had happened; nil if none is known.
        public var knownAt: Timestamp?
        /// Whether the members may have restarted between the last backup and the start of the recorder.
        public var isResumed: Bool = false
        /// How long the first changes of a connection wait for a member to confirm their history.
        package var confirmation: Duration = .seconds(10)

        public init() {}
    }

    public struct Progress: Sendable, Equatable {
        /// The last stored revision.
        public var revision: Int64
        /// The time up to which all changes are stored.
        public var time: Timestamp
        /// Why the latest changes are not stored; nil if there is no problem.
        public var problem: String?
        /// Whether a segment was just stored whose changes were caught up too late to know their times.
        public var lacksTimes: Bool = false
        /// Whether a member has confirmed that there was nothing to store, so that no segment has this time.
        public var isIdle: Bool = false

        public init(revision: Int64, time: Timestamp, problem: String? = nil) {
            self.revision = revision
            self.time = time
            self.problem = problem
        }
    }

    /// The options of a watch for a recorder.
    public static var watchOptions: WatchStream.Options {
        var options: WatchStream.Options = WatchStream.Options()
        options.isUnhurried = true
        return options
    }

    /// How old the stored changes may be before the progress says that the recorder is catching up.
    private static let longestSilentLag: Duration = .seconds(30)

    /// The size in bytes from which the digest of a segment would delay the other recorders of a thread.
    private static let largeSegment: Int = 256 << 10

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
    ///   a new backup can start the log again, or `unavailable` if the watched member stays behind; `ArchiveError` with
    ///   the code `incomplete` if the watch skipped a revision, or if the changes do not continue those in the log;
    ///   with the code `fenced` if the log has a segment of the same name with other changes; `SnapshotFailure`.
    public func run(after revision: Int64, report: @escaping @Sendable (Progress) -> Void) async throws {
        try await ChangeFeed.with(members, after: revision, care: options.care, options: Self.watchOptions) {
            try await run($0, after: revision, report: report)
        }
    }

    /// Records a feed whose next change follows a revision; another recorder can continue it.
    public func run(_ feed: ChangeFeed, after revision: Int64, report: @escaping @Sendable (Progress) -> Void)
        async throws
    {
        feed.poll.use(RevisionPoll.Settings(clusterID: clusterID, interval: options.interval))
        // A segment that cannot be read shows nothing about the members.
        let end: LogEnd? = try? await BlockingTask.run { try await LogEnd(of: log, at: revision) }
        let tail: StoredTail = end?.tail ?? StoredTail()
        let knownAt: Timestamp? = [end?.time, options.knownAt].compactMap(\.self).max()
        let pending = PendingSegment(
            of: log.cluster, clusterID: clusterID, after: revision, knownAt: knownAt, limit: options.segmentSize,
            stamp: log.stamp, marks: log.marks, tail: tail)
        let backup: BackupTail = BackupTail()
        unstored.follow(pending)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                while true {
                    var batch: ChangeBatch = try await feed.next(after: pending.through) { sender in
                        guard sender == clusterID else { throw foreign(sender) }
                        try await confirm(pending, of: feed, backup)
                    } unless: { [clusterID] batch in
                        guard batch.header.clusterID == clusterID, pending.hasRoom else { return false }
                        try pending.add(&batch)
                        return true
                    }
                    try requireOwn(batch)
                    try pending.add(&batch)
                    try await pending.waitForRoom()
                }
            }
            group.addTask { try await store(pending, of: feed, behind: tail, backup, report) }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    /// Fills a hole in the log from etcd's history; its changes happened between the two times.
    ///
    /// - Throws: the errors of `run(after:report:)`, and of the storage.
    public func refill(after: Int64, through: Int64, notBefore: Timestamp?, notAfter: Timestamp) async throws {
        let newest: Int64 = try await members.perform { (client) throws(EtcdError) in
            try await client.latestRevision()
        }
        guard newest >= through else {
            throw ArchiveError(
                .incomplete, "the change log of \(log.cluster)",
                "it lacks revision \(through), but the cluster has only reached revision \(newest)",
                remedy: "the log continues after the next backup")
        }
        // A segment that cannot be read shows nothing about the members.
        try await (try? await LogEnd(of: log, at: after))?.tail.require(at: members, of: log.cluster)
        let caughtUp: LogSegmentWriter.CatchUp = LogSegmentWriter.CatchUp(notBefore: notBefore)
        var writer: LogSegmentWriter = LogSegmentWriter(
            of: log.cluster, clusterID: clusterID, after: after, stamp: log.stamp, marks: log.marks)
        try await ChangeFeed.with(members, after: after, care: options.care) { feed in
            while writer.through < through {
                var batch: ChangeBatch = try await feed.next()
                try requireOwn(batch)
                writer.begin(batch)
                try batch.drain { (event) throws(ArchiveError) in
                    guard event.keyValue.modRevision <= through else { return }
                    try writer.add(event, at: notAfter, caughtUp: caughtUp)
                }
                writer.endRevision()
                guard writer.through == through || writer.byteCount >= options.segmentSize else { continue }
                let (name, bytes) = writer.finished(at: notAfter)
                try await log.store(name, bytes)
                writer = LogSegmentWriter(
                    of: log.cluster, clusterID: clusterID, after: name.through, stamp: log.stamp, marks: log.marks)
            }
        }
    }

    /// Asks the members for the last received changes, which those of a new connection must continue.
    ///
    /// A member has just sent changes, and needs no quorum for this, so the answer normally comes at once. If none comes,
    /// these may be the last changes of the cluster; they are then stored, and the history is compared later.
    private func confirm(_ pending: PendingSegment, of feed: ChangeFeed, _ backup: BackupTail) async throws {
        pending.isHolding = true
        defer { pending.isHolding = false }
        if pending.tail.isEmpty, options.isResumed || feed.connections > 1 {
            let found: StoredTail = await backup.read(upTo: pending.through, beside: log, options.care)
            try Task.checkCancellation()
            pending.tail = found
        }
        let deadline: ContinuousClock.Instant = .now + options.confirmation
        do {
            while try await pending.tail.confirm(at: members, preferring: feed.watched, of: log.cluster) == .unanswered,
                .now < deadline
            {
                try await Task.sleep(for: RecorderPace.headStart)
            }
        } catch let error as ArchiveError {
            // Nothing else has the end of the former history.
            pending.isHolding = false
            while !unstored.isEmpty { try await Task.sleep(for: RecorderPace.headStart) }
            throw error
        }
    }

    private func requireOwn(_ batch: ChangeBatch) throws {
        guard batch.header.clusterID == clusterID else { throw foreign(batch.header.clusterID) }
    }

    private func store(
        _ pending: PendingSegment, of feed: ChangeFeed, behind tail: StoredTail, _ backup: BackupTail,
        _ report: @Sendable (Progress) -> Void
    ) async throws {
        var leases = LeaseNotes(care: options.care)
        var memberNotes: MemberNotes = MemberNotes()
        var leasesDue: ContinuousClock.Instant = .now
        var log = log
        var tail: StoredTail = tail
        var doubt: HistoryDoubt = HistoryDoubt()
        // The end of the log before the first segment that was stored without the members' answer. Later changes prove
        // nothing, because they may belong to another history.
        var unconfirmed: (tail: StoredTail, revision: Int64)?
        let start: Timestamp = .now
        var rest: Duration = options.firstInterval ?? options.interval
        while true {
            try await pending.waitUntilDue(exchange(&rest, with: options.interval))
            let (time, began): (Timestamp, ContinuousClock.Instant) = (.now, .now)
            // The revision is read before the segment is taken, so all changes up to it are in this segment or already
            // stored.
            let (answer, reached): (RevisionPoll.Answer?, Int64?) = await feed.poll.ask(for: feed)
            let deadline: ContinuousClock.Instant = .now + RecorderPace.gathering
            if let answer, await feed.follow(answer, until: deadline) {
                try await pending.wait(for: answer.position.revision, until: deadline)
            }
            leases.noteUse(of: pending.takeUsedLeases())
            // Full segments can follow each other at once.
            if let answer, leasesDue <= began {
                leasesDue = began + options.interval * 0.9
                let (member, position): (EtcdClient, RaftPosition) = (answer.member, answer.position)
                if let note = await memberNotes.change(at: member, position, until: deadline) { pending.add(note) }
                pending.add(await leases.changes(at: member, position, until: deadline))
            }
            if let member = answer?.member {
                pending.add(await leases.times(at: member, until: deadline, takeUsed: pending.takeUsedLeases))
            }
            let ready: PendingSegment.Ready? =
                pending.byteCount < Self.largeSegment
                ? pending.take(at: time, reached: reached)
                : try await BlockingTask.run { pending.take(at: time, reached: reached) }
            doubt.note(answer?.position, connections: feed.connections)
            if let answer, let former = unconfirmed {
                var end: StoredTail = former.tail
                if end.isEmpty { end = await backup.read(upTo: former.revision, beside: log, options.care) }
                let found: StoredTail.Answer = try await end.confirm(
                    at: members, preferring: answer.member, of: log.cluster)
                unconfirmed = found == .unanswered ? (end, former.revision) : nil
            }
            guard let segment = ready else {
                let through: Int64 = pending.through
                if through == reached {
                    // Another history can have reached the same revision.
                    if doubt.isOpen,
                        try await tail.confirm(at: members, preferring: answer?.member, of: log.cluster) != .unanswered,
                        !tail.isEmpty
                    {
                        doubt.noteSettled()
                    }
                    var idle: Progress = Progress(revision: through, time: time)
                    idle.isIdle = true
                    report(idle)
                } else if let reached, !feed.isCatchingUp, feed.isStuck {
                    throw EtcdError(
                        .unavailable,
                        "the watch has not received revision \(through + 1), although the cluster is at revision \(reached)",
                        endpoint: members.clients.map(\.endpoint.url).joined(separator: ", "), isIdempotent: true)
                } else if feed.isCatchingUp || reached != nil && feed.lag.isOverdue(at: .now) {
                    // A recording without a reported problem is restarted, and the member would begin its work again.
                    report(Progress(revision: through, time: pending.knownAt ?? start, problem: lag(through, reached)))
                }
                // The wait for silent members counts as a part of the next interval.
                let spent: Duration = began.duration(to: .now)
                if spent > RecorderPace.headStart { rest = max(.zero, rest - spent) }
                continue
            }
            unstored.note(taken: segment)
            if doubt.isOpen, !tail.isEmpty || options.isResumed || doubt.wasInterrupted {
                // If no member answers, these may be the last changes of the cluster, and they are stored at once.
                var found: StoredTail.Answer = .unanswered
                if let answer {
                    if tail.isEmpty { tail = await backup.read(upTo: segment.name.after, beside: log, options.care) }
                    found = try await tail.confirm(at: members, preferring: answer.member, of: log.cluster)
                }
                if found == .unanswered, unconfirmed == nil { unconfirmed = (tail, segment.name.after) }
                if found == .confirmed, !tail.isEmpty, segment.tail.hasWrite { doubt.noteConfirmed() }
            }
            try await store(segment, in: &log) { problem in
                report(Progress(revision: segment.name.after, time: segment.first ?? start, problem: problem))
            }
            unstored.note(stored: segment)
            tail = tail.followed(by: segment.tail)
            var progress: Progress = Progress(revision: segment.name.through, time: segment.covered ?? start)
            progress.lacksTimes = segment.lacksTimes
            if !segment.isComplete, Timestamp.now - progress.time > Self.longestSilentLag {
                progress.problem = lag(progress.revision, reached)
            }
            report(progress)
        }
    }

    /// Says how far the log is behind; nil if no member answers.
    private func lag(_ stored: Int64, _ reached: Int64?) -> String? {
        reached.map { "the log is catching up with \(max(0, $0 - stored).counted("revision"))" }
    }

    private func store(
        _ segment: PendingSegment.Ready, in log: inout ChangeLog, reporting report: (String) -> Void
    ) async throws {
        let backoff = Backoff(first: .milliseconds(500), cap: options.longestPause)
        for failures in 1... {
            var pause = backoff.delay(afterFailures: failures)
            try await willStore()
            do {
                return try await log.store(segment.name, segment.bytes)
            } catch let error as ArchiveError where error.code != .fenced {
                // The recorder keeps retrying: the storage may become available again, and the changes are still in
                // memory.
                report("\(error)")
                if error.code == .accessDenied, let renewed = try? await reopen?() { log = renewed }
                pause = max(pause, error.retryAfter ?? .zero)
            }
            try await Task.sleep(for: pause)
        }
    }

    private func foreign(_ id: ClusterID) -> ArchiveError {
        ArchiveError(
            .contradiction, "the change log of \(log.cluster)",
            "etcd cluster \(id) answers, but the log is of \(clusterID)")
    }
}
