import Etcd
import Model
import Synchronization

/// The received changes that are not stored yet.
///
/// The watch adds changes, and the storing task takes them.
final class PendingSegment: Sendable {
    struct Ready: Sendable {
        var name: LogSegmentName
        var bytes: [UInt8]
        /// The time up to which the segments before it have all changes; nil if that is unknown.
        var first: Timestamp?
        /// The time up to which it has all changes; nil if that is unknown.
        var covered: Timestamp?
        /// Whether it has all changes that a member had when it was taken.
        var isComplete: Bool
        var tail: StoredTail
        /// Whether it has changes that were caught up too late to know their times.
        var lacksTimes: Bool
    }

    private struct State {
        var writer: LogSegmentWriter
        var times: (first: Timestamp?, last: Timestamp)?
        var tail: StoredTail = StoredTail()
        /// The leases of the keys that were written since `takeUsedLeases`.
        var usedLeases: Set<Int64> = []
        var endsCaughtUp: Bool = false
        var lacksTimes: Bool = false
        /// The last time at which no later change than the received ones had happened; nil if that is unknown.
        var knownAt: Timestamp?
    }

    private let cluster: ClusterIncarnation
    private let clusterID: ClusterID
    private let stamp: WriterStamp?
    private let marks: MarkPrints
    private let limit: Int
    private let state: Mutex<State>
    private let received: Mutex<StoredTail>
    private let holding: Mutex<Bool> = Mutex(false)
    private let grown = Wakeup()
    private let taken = Wakeup()

    init(
        of cluster: ClusterIncarnation, clusterID: ClusterID, after: Int64, knownAt: Timestamp?, limit: Int,
        stamp: WriterStamp? = nil, marks: MarkPrints = MarkPrints(), tail: StoredTail = StoredTail()
    ) {
        self.cluster = cluster
        self.clusterID = clusterID
        self.stamp = stamp
        self.marks = marks
        self.limit = limit
        received = Mutex(tail)
        state = Mutex(
            State(
                writer: LogSegmentWriter(of: cluster, clusterID: clusterID, after: after, stamp: stamp, marks: marks),
                knownAt: knownAt))
    }

    /// The last received revision.
    var through: Int64 { state.withLock { $0.writer.through } }

    /// The last received changes, whether they are stored or not.
    var tail: StoredTail {
        get { received.withLock { $0 } }
        set { received.withLock { $0 = newValue } }
    }

    /// Whether further changes wait in the feed until their connection is confirmed.
    var isHolding: Bool {
        get { holding.withLock { $0 } }
        set { holding.withLock { $0 = newValue } }
    }

    /// The last time at which all changes were received; nil if that is unknown.
    var knownAt: Timestamp? { state.withLock { $0.knownAt } }

    /// The size of the changes in bytes.
    var byteCount: Int { state.withLock { $0.writer.byteCount } }

    /// Whether there is space for more changes.
    var hasRoom: Bool { byteCount < limit * 2 }

    /// The leases of the keys that were written since the last call.
    func takeUsedLeases() -> Set<Int64> { state.withLock { exchange(&$0.usedLeases, with: []) } }

    /// Whether the segment is due before the end of its interval.
    private var isLarge: Bool {
        state.withLock { $0.writer.byteCount >= limit || $0.usedLeases.count >= LeaseNotes.usedLimit }
    }

    /// Moves the revisions of a batch here.
    func add(_ batch: inout ChangeBatch) throws(ArchiveError) {
        let time: Timestamp = batch.time
        let (caughtUpThrough, eventCount): (Int64, Int) = (batch.caughtUpThrough, batch.eventCount)
        try state.withLock { (state) throws(ArchiveError) in
            var count = 0
            state.writer.begin(batch)
            let caughtUp = LogSegmentWriter.CatchUp(notBefore: state.knownAt.map { min($0, time) })
            if state.writer.through < batch.caughtUpThrough,
                !RestoreMap.hasTime(received: time, notBefore: state.knownAt)
            {
                state.lacksTimes = true
            }
            if state.times == nil {
                state.times = (state.writer.through < batch.caughtUpThrough ? state.knownAt : time, time)
            }
            try batch.drain { (event) throws(ArchiveError) in
                let isCaughtUp: Bool = event.keyValue.modRevision <= caughtUpThrough
                try state.writer.add(event, at: time, caughtUp: isCaughtUp ? caughtUp : nil)
                state.endsCaughtUp = isCaughtUp
                if event.keyValue.lease != 0 { state.usedLeases.insert(event.keyValue.lease) }
                count += 1
                // No later change of the batch can concern the same key.
                guard count == eventCount else { return }
                state.tail.add(KeyValue(event.keyValue), isDeletion: event.kind != .put)
            }
            tail = tail.followed(by: state.tail)
            state.writer.endRevision()
            state.times?.last = time
            if batch.revision >= batch.caughtUpThrough { state.knownAt = time }
        }
        if isLarge { grown.wake() }
    }

    /// Adds notes about leases.
    ///
    /// They are stored with the next change.
    func add(_ notes: [LogSegment.LeaseNote]) {
        state.withLock { state in
            for note in notes { state.writer.note(lease: note.id, timeToLive: note.timeToLive, at: note.revision) }
        }
    }

    /// Adds a member list, which is stored with the next change.
    func add(_ note: LogSegment.MemberNote) { state.withLock { $0.writer.note(note) } }

    /// Returns when there is space for more changes.
    func waitForRoom() async throws {
        while !hasRoom {
            await taken.wait()
            try Task.checkCancellation()
        }
    }

    /// Returns when a revision is received, when the segment is large, or at a deadline.
    func wait(for revision: Int64, until deadline: ContinuousClock.Instant) async throws {
        while through < revision, byteCount < limit, .now < deadline { try await Task.sleep(for: .milliseconds(20)) }
    }

    /// Returns after an interval, or earlier if the segment becomes large.
    func waitUntilDue(_ interval: Duration) async throws {
        guard !isLarge else { return }
        let due: ContinuousClock.Instant = SharedTimers.send(grown, after: interval)
        // The timer of a wait that has ended early sends its signal too.
        while .now < due, !isLarge, !Task.isCancelled { await grown.wait() }
        try Task.checkCancellation()
    }

    /// Takes the current segment if it contains a change.
    ///
    /// The next segment starts after it. If it ends before the revision that a member had reached at `time`, or if that
    /// is unknown, later changes may be missing.
    func take(at time: Timestamp, reached: Int64?) -> Ready? {
        var former: State? = state.withLock { state in
            let through: Int64 = state.writer.through
            if through >= reached ?? .max { state.knownAt = time }
            guard !state.writer.isEmpty, state.times != nil else { return nil }
            let writer: LogSegmentWriter = LogSegmentWriter(
                of: cluster, clusterID: clusterID, after: through, stamp: stamp, marks: marks)
            let next: State = State(writer: writer, usedLeases: state.usedLeases, knownAt: state.knownAt)
            return exchange(&state, with: next)
        }
        guard var ended = former.take(), let times = ended.times else { return nil }
        taken.wake()
        let isComplete: Bool = ended.writer.through >= reached ?? .max
        // Readers know the end of a catch-up by a time, in milliseconds, after that of the last change. That change can
        // arrive while the member is asked for its revision.
        let complete: Timestamp = ended.endsCaughtUp ? max(time, times.last + .milliseconds(1)) : time
        let (name, bytes) = ended.writer.finished(at: isComplete ? complete : times.last)
        return Ready(
            name: name, bytes: bytes, first: times.first, covered: ended.knownAt, isComplete: isComplete,
            tail: ended.tail, lacksTimes: ended.lacksTimes)
    }
}
