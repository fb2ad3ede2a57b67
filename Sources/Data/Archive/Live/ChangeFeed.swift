public import Etcd
package import Model
import Synchronization
import Transport

/// Every change of a cluster after a revision, in order, without a watch that is far behind.
///
/// For each 1,000 revisions that such a watch gets, etcd reads all missing ones and takes no writes (`syncWatchers`).
/// The feed avoids that in two ways:
///
/// - It always reads its watch. Changes for a slow reader wait in a `ChangeBacklog`; when that is full, the watch ends.
/// - Before each connection, it asks `WatchSurvey` whether a watch may begin there. If not, the watch begins at the
///   newest revision, and the changes before come from a snapshot, which has all history since the last compaction.
///
/// A silent member keeps its connection for half a minute. While a `RevisionPoll` runs, the watch leaves it much earlier.
///
/// One task can read a feed. The reader checks that the revisions have no gap and belong to its cluster.
///
/// By default, it takes a snapshot above 20,000 missing revisions or fewer large ones, and above 2,000 while a member
/// is down or slow.
public final class ChangeFeed: Sendable {
    /// A member's newest revision at some time.
    private struct Head: Sendable {
        let member: EtcdClient
        let header: ResponseHeader
        let time: Timestamp
    }

    /// What is known about one watch.
    private struct Position {
        /// The last received revision.
        var received: Int64
        var caughtUpThrough: Int64 = 0
        var lag: WatchLag = WatchLag()
        /// The head at which the watch was not allowed to continue.
        var tooFar: Head?
        /// The member of the present connection.
        var member: EtcdClient?
    }

    /// A reader that waits for the changes after a revision, and takes them in the task of the watch.
    private struct Shortcut {
        var after: Int64
        let take: @Sendable (inout ChangeBatch) throws -> Bool
    }

    private struct State {
        var shortcut: Shortcut?
        /// The last revision that a shortcut has taken.
        var handedOver: Int64 = 0
        var connections: Int = 0
        /// The revisions after which a connection has begun, until the reader has taken a later one.
        var resumptions: Set<Int64> = []
        /// The batches for the reader, the oldest one last.
        var ready: [ChangeBatch] = []
        var end: (any Error)?
        var stream: WatchStream?
        var watch: Watch?
        var position: Position = Position(received: 0)
        var isCatchingUp: Bool = false

        /// Whether a batch that the reader has not taken has the first changes of a connection.
        func isResumed(upTo revision: Int64) -> Bool { resumptions.contains { $0 < revision } }
    }

    /// The size of a batch from a snapshot, in bytes.
    private static let batchSize: Int = 1 << 20
    /// How many revisions etcd sends to a watch that is behind, after it has read all missing ones.
    private static let revisionsPerAnswer: Int = 1000
    /// The pause after a snapshot before the next one.
    private static let rest: Duration = .seconds(5)
    /// The time between two checks of a watch that may have to move.
    private static let glance: Duration = .milliseconds(50)

    /// It asks nothing unless a reader needs the times of the changes.
    let poll: RevisionPoll

    private let members: EtcdEndpoints
    private let care: MemberCare
    private let options: WatchStream.Options
    private let state: Mutex<State> = Mutex(State())
    private let arrived: Wakeup = Wakeup()
    private let taken: Wakeup = Wakeup()

    private init(_ members: EtcdEndpoints, _ care: MemberCare, _ options: WatchStream.Options) {
        (self.members, self.care, self.options) = (members, care, options)
        poll = RevisionPoll(of: members)
    }

    /// Calls `body` with the changes after a revision; the feed ends when `body` returns.
    public static func with<Result>(
        _ members: EtcdEndpoints, after revision: Int64, care: MemberCare,
        options: WatchStream.Options = WatchStream.Options(), _ body: (ChangeFeed) async throws -> Result
    ) async throws -> Result {
        let feed: ChangeFeed = ChangeFeed(members, care, options)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do {
                    try await feed.run(after: revision)
                } catch {
                    feed.end(with: error)
                }
            }
            group.addTask { await feed.poll.run(for: feed) }
            defer { group.cancelAll() }
            return try await body(feed)
        }
    }

    /// Whether a member has confirmed the watch, so that it keeps all later changes for it.
    public var isEstablished: Bool { state.withLock { $0.watch }?.isEstablished ?? false }

    /// Whether the next changes come from a snapshot, which can take minutes.
    public var isCatchingUp: Bool { state.withLock { $0.isCatchingUp } }

    /// How often the feed has tried to connect to a member.
    var connections: Int { state.withLock { $0.connections } }

    /// The member that the watch uses or connects to; nil if there is none.
    var watched: EtcdClient? { state.withLock { $0.stream }?.member }

    /// How the watch compares with the reported revisions.
    var lag: WatchLag { state.withLock { $0.position.lag } }

    /// Whether the member answers the watch, but has sent no byte of overdue changes for long.
    ///
    /// A silent member may be reading a large revision; the stream then waits longer with each connection.
    var isStuck: Bool {
        let stream: WatchStream? = state.withLock { $0.stream }
        return stream?.isRetrying != true && lag.isStuck(at: .now, quietFor: stream?.timeSinceChange)
    }

    /// Takes the present revision of a member, nil if none answers, so that changes which arrive late count as caught up.
    ///
    /// - Returns: the revision that the cluster has reached at least; nil without an answer.
    func note(reported revision: Int64?) -> Int64? {
        withLag { lag, received in lag.note(reported: revision, received: received, at: .now) }
    }

    /// Moves the watch to a member that has answered in place of the watched one, unless its changes arrive by themselves.
    ///
    /// - Returns: whether the watch was behind that member.
    @discardableResult
    func follow(_ answer: RevisionPoll.Answer, until deadline: ContinuousClock.Instant) async -> Bool {
        let (stream, received): (WatchStream?, Int64) = state.withLock { ($0.stream, $0.position.received) }
        guard let stream, received < answer.position.revision else { return false }
        let isElsewhere: () -> Bool = { stream.member?.endpoint.url != answer.member.endpoint.url }
        guard isElsewhere() else { return false }
        while .now < deadline, !Task.isCancelled, isElsewhere(), state.withLock({ $0.position.received }) == received {
            let (quiet, isConfirmed): (Duration?, Bool) = (stream.timeSinceChange, isEstablished)
            if withLag({ lag, _ in lag.takeMove(at: .now, quietFor: quiet, isConfirmed: isConfirmed) }) {
                stream.move(to: answer.member)
                break
            }
            try? await Task.sleep(for: Self.glance)  // The loop detects a cancellation.
        }
        return true
    }

    private func withLag<Result: Sendable>(_ change: (inout WatchLag, _ received: Int64) -> Result) -> Result {
        let interval: Duration? = poll.interval
        return state.withLock { state in
            state.position.lag.interval = interval
            return change(&state.position.lag, state.position.received)
        }
    }

    /// Waits for a batch that `take` does not get, for a reader that has all changes up to a revision.
    ///
    /// While no change waits, `take` gets each new batch at once, which spares two tasks their turns. It must be quick,
    /// and returns false to leave the batch to this call. Its error ends the feed.
    ///
    /// The first changes of each connection wait until `confirm` has returned, which gets the ID of their cluster. They
    /// stay in the feed if it throws, so that a cancelled reader loses none.
    package func next(
        after revision: Int64, confirmedBy confirm: (ClusterID) async throws -> Void,
        unless take: @escaping @Sendable (inout ChangeBatch) throws -> Bool
    ) async throws -> ChangeBatch {
        state.withLock { $0.shortcut = Shortcut(after: revision, take: take) }
        defer { state.withLock { $0.shortcut = nil } }
        while true {
            // The last batches arrive before the end.
            let end: (any Error)? = state.withLock { $0.end }
            let head: (revision: Int64, sender: ClusterID)? = state.withLock { state in
                state.ready.last.map { (revision: $0.revision, sender: $0.header.clusterID) }
            }
            if let head {
                if state.withLock({ $0.isResumed(upTo: head.revision) }) { try await confirm(head.sender) }
                if let batch = nextIfHere() { return batch }
            }
            if let end { throw end }
            try Task.checkCancellation()
            await arrived.wait()
        }
    }

    /// Waits for the next batch, which has at least one event.
    ///
    /// - Throws: `EtcdError`, with `compacted` if etcd no longer has the changes; `SnapshotFailure`;
    ///   `CancellationError`.
    public func next() async throws -> ChangeBatch {
        while true {
            // The last batches arrive before the end.
            let end: (any Error)? = state.withLock { $0.end }
            if let batch = nextIfHere() { return batch }
            if let end { throw end }
            try Task.checkCancellation()
            await arrived.wait()
        }
    }

    /// Waits for the next batch; nil if none arrives within the limit.
    public func next(within limit: Duration) async throws -> ChangeBatch? {
        let batch: ChangeBatch? = try await withThrowingTaskGroup(of: ChangeBatch?.self) { group in
            group.addTask {
                do {
                    return try await self.next()
                } catch  where Task.isCancelled {
                    return nil  // The limit has passed, and no batch was taken.
                }
            }
            group.addTask {
                try? await Task.sleep(for: limit)  // A batch can arrive first.
                return nil
            }
            var batch: ChangeBatch?
            while let ended = try await group.next() {
                batch = batch ?? ended
                group.cancelAll()
            }
            return batch
        }
        try Task.checkCancellation()
        return batch
    }

    /// The next batch if it has already arrived.
    public func nextIfHere() -> ChangeBatch? {
        let (batch, isLast): (ChangeBatch?, Bool) = state.withLock { ($0.ready.popLast(), $0.ready.isEmpty) }
        if let revision: Int64 = batch?.revision {
            state.withLock { state in state.resumptions = state.resumptions.filter { $0 >= revision } }
        }
        if batch != nil, isLast { taken.wake() }
        return batch
    }

    /// Makes the reader end with `CancellationError`.
    public func cancel() { end(with: CancellationError()) }

    private func end(with error: any Error) {
        state.withLock { $0.end = $0.end ?? error }
        arrived.wake()
    }

    /// Delivers changes in rounds, each with one watch and perhaps a snapshot before it.
    private func run(after revision: Int64) async throws {
        var delivered: Int64 = revision
        var head: Head?
        var nextSnapshot: ContinuousClock.Instant = .now
        while true {
            let (before, start): (Int64, Int64) = (delivered, head?.header.revision ?? delivered)
            let backlog: ChangeBacklog = ChangeBacklog(in: care.scratch, limit: care.backlogSize)
            state.withLock { ($0.position, $0.isCatchingUp) = (Position(received: start), head != nil) }
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask { await self.watch(after: start, into: backlog) }
                if let head {
                    try await Task.sleep(until: nextSnapshot, clock: .continuous)
                    try await catchUp(after: delivered, to: head)
                    (delivered, nextSnapshot) = (start, .now + Self.rest)
                    state.withLock { $0.isCatchingUp = false }
                }
                while let batches = try await backlog.next() {
                    try await deliver(batches)
                    delivered = batches.last?.revision ?? delivered
                }
            }
            delivered = max(delivered, state.withLock { $0.handedOver })
            // A head from before a slow reader took its changes is no longer the newest one.
            head = delivered == before ? state.withLock { $0.position.tooFar } : nil
        }
    }

    /// Hands batches over when the reader has taken the earlier ones.
    private func deliver(_ batches: [ChangeBatch]) async throws {
        while state.withLock({ !$0.ready.isEmpty }) {
            try Task.checkCancellation()
            await taken.wait()
        }
        state.withLock { $0.ready = batches.reversed() }
        arrived.wake()
    }

    /// Gives a batch to a reader that has all changes before it; returns whether the reader has taken it.
    private func handOver(_ batch: inout ChangeBatch, after revision: Int64) throws -> Bool {
        try state.withLock { (state: inout State) throws -> Bool in
            guard let shortcut = state.shortcut, shortcut.after == revision else { return false }
            if state.isResumed(upTo: batch.revision) { return false }
            guard try shortcut.take(&batch) else { return false }
            state.shortcut?.after = batch.revision
            state.handedOver = batch.revision
            return true
        }
    }

    /// Reads a watch until it fails, is too far behind, or has filled the backlog.
    private func watch(after revision: Int64, into backlog: ChangeBacklog) async {
        var options: WatchStream.Options = options
        options.mayConnect = { (member) async throws(EtcdError) in try await self.mayWatch(member) }
        do {
            try await members.withWatchStream(options: options) { stream in
                let watch: Watch = stream.watch(.all, from: revision + 1)
                state.withLock { ($0.stream, $0.watch) = (stream, watch) }
                defer { _ = state.withLock { ($0.stream.take(), $0.watch.take()) } }
                while true {
                    var batch: ChangeBatch = ChangeBatch(try await watch.next(), time: .now, caughtUpThrough: 0)
                    guard batch.eventCount > 0 else { continue }
                    // A slow network, or a process that was stopped, also leaves a watch behind.
                    let missing: Int64 = batch.header.revision - batch.revision
                    let former: Int64 = state.withLock { $0.position.received }
                    let caughtUp: Int64 = state.withLock { state in
                        state.position.received = batch.revision
                        if missing > 0 { state.position.caughtUpThrough = batch.header.revision }
                        return state.position.caughtUpThrough
                    }
                    let late: Int64 = withLag { lag, _ in lag.noteArrival(of: batch.revision, at: batch.time) }
                    batch.markCaughtUp(through: max(caughtUp, late))
                    if former < caughtUp, try await !isWhole(after: former) { return }
                    if try !handOver(&batch, after: former), await !backlog.add(batch) { return }
                    guard missing > 0 else { continue }
                    let sample: RevisionWeight = RevisionWeight().adding(
                        revisions: batch.revision - former, changes: batch.eventCount, bytes: batch.byteCount)
                    guard await care.allows(.watch(revisionsBehind: missing, like: sample)) else { return }
                }
            }
            backlog.end(.success(()))
        } catch {
            backlog.end(state.withLock { $0.position.tooFar } == nil ? .failure(error) : .success(()))
        }
    }

    /// Checks that a watch which was behind has got all of the revision after one; false if its member does not answer.
    ///
    /// Older releases remove the deletions of the compact revision itself, and send the rest of it without an error.
    ///
    /// - Throws: `EtcdError` with the code `compacted`.
    private func isWhole(after revision: Int64) async throws -> Bool {
        guard let member = state.withLock({ $0.position.member }) else { return true }
        return try await withThrowingTaskGroup(of: Bool.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await Self.isWhole(after: revision, at: member) }
            group.addTask {
                // The watch leaves a silent member before these calls reach their limit.
                repeat {
                    try await Task.sleep(for: RecorderPace.headStart)
                } while self.watched?.endpoint.url == member.endpoint.url
                return false
            }
            return try await group.next() ?? false
        }
    }

    private static func isWhole(after revision: Int64, at member: EtcdClient) async throws -> Bool {
        do throws(EtcdError) {
            guard try await Self.isCompacted(revision, at: member),
                try await !Self.isCompacted(revision + 1, at: member),
                TombstoneRule(etcdVersion: try await member.status().version) == .hashed
            else { return true }
        } catch {
            try await Task.sleep(for: .milliseconds(100))
            return false
        }
        throw EtcdError(
            .compacted, "the deletions of revision \(revision + 1) are compacted", endpoint: member.endpoint.url,
            isIdempotent: true, compactRevision: revision + 1)
    }

    private static func isCompacted(_ revision: Int64, at member: EtcdClient) async throws(EtcdError) -> Bool {
        var request: RangeRequest = RangeRequest(.key([0]), content: .countOnly, isSerializable: true)
        request.revision = revision
        do throws(EtcdError) {
            _ = try await member.range(request)
            return false
        } catch {
            guard error.code == .compacted else { throw error }
            return true
        }
    }

    private func mayWatch(_ member: EtcdClient) async throws(EtcdError) -> Bool {
        let request: RangeRequest = RangeRequest(.key([0]), content: .countOnly, isSerializable: true)
        let head: Head = Head(member: member, header: try await member.range(request).header, time: .now)
        let received: Int64 = state.withLock { state in
            state.connections += 1
            state.resumptions.insert(state.position.received)
            state.position.member = member
            state.position.lag.noteConnection()
            state.position.caughtUpThrough = max(state.position.caughtUpThrough, head.header.revision)
            return state.position.received
        }
        let missing: Int64 = head.header.revision - received
        let survey: WatchSurvey = WatchSurvey(member: member, care: care, head: head.header.revision)
        if let sample = await survey.sample(ofLast: missing) {
            for rest in stride(from: missing, to: 0, by: -Self.revisionsPerAnswer) {
                member.noteHold?(CostlyCall.watch(revisionsBehind: rest, like: sample).longestHold)
            }
            return true
        }
        // The member rejects such a watch at once, and names its compact revision.
        if try await Self.isCompacted(received + 1, at: member) { return true }
        state.withLock { $0.position.tooFar = head }
        return false
    }

    /// Delivers the changes up to a head from a snapshot, of another member if necessary.
    private func catchUp(after revision: Int64, to head: Head) async throws {
        var others: ArraySlice<EtcdClient> = members.clients.filter { $0.endpoint.url != head.member.endpoint.url }[...]
        var (member, delivered): (EtcdClient, Int64) = (head.member, revision)
        while true {
            do {
                return try await catchUp(after: &delivered, to: head, from: member)
            } catch let failure as SnapshotFailure {
                guard failure.kind == .unavailable, let other = others.popFirst() else {
                    // Readers start again at once, and each attempt opens a snapshot.
                    if failure.kind != .refused { try await Task.sleep(for: Self.rest) }
                    throw failure
                }
                member = other
            }
        }
    }

    private func catchUp(after delivered: inout Int64, to head: Head, from member: EtcdClient) async throws {
        let last: Int64 = head.header.revision
        let purpose: String = "to catch up with \((last - delivered).counted("revision"))"
        let snapshot: MemberCare.Snapshot = try await care.snapshot(of: member, purpose)
        let start: Int64 = try await snapshot.read { try StoredHistory(of: $0).start(tombstones: snapshot.tombstones) }
        guard start <= delivered else {
            throw EtcdError(
                .compacted, "the history up to revision \(start) is deleted", endpoint: member.endpoint.url,
                isIdempotent: true, compactRevision: start)
        }
        var sender: ResponseHeader = head.header
        sender.memberID = snapshot.memberID
        while delivered < last {
            let revisions: ClosedRange<Int64> = (delivered + 1)...last
            let batch: ChangeBatch = try await snapshot.read { [sender] file in
                var batch: ChangeBatch = ChangeBatch(header: sender, time: head.time, caughtUpThrough: last)
                try StoredHistory(of: file).addChanges(of: revisions, to: &batch, byteCount: Self.batchSize)
                return batch
            }
            guard batch.eventCount > 0 else { throw snapshot.failure("it ends before revision \(delivered + 1)") }
            try await deliver([batch])
            delivered = batch.revision
        }
    }
}
