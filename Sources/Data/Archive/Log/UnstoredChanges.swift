import Model
import Synchronization

/// The changes that a recorder has received and not stored.
///
/// They outlive a recorder that is replaced, because etcd may have compacted them.
public final class UnstoredChanges: Sendable {
    private struct State {
        var pending: PendingSegment?
        /// The segment that was taken from the pending changes, and is on its way to the storage.
        var taken: PendingSegment.Ready?
        /// The last stored revision.
        var stored: Int64 = 0
    }

    private let state: Mutex<State> = Mutex(State())

    public init() {}

    func follow(_ pending: PendingSegment) { state.withLock { $0 = State(pending: pending, stored: pending.through) } }

    func note(taken segment: PendingSegment.Ready) { state.withLock { $0.taken = segment } }

    func note(stored segment: PendingSegment.Ready) {
        state.withLock { ($0.taken, $0.stored) = (nil, segment.name.through) }
    }

    /// The last revision that a recorder has received; nil before the first one has begun.
    public var through: Int64? { state.withLock { $0.pending }?.through }

    /// Whether all received changes are stored.
    public var isEmpty: Bool {
        state.withLock { ($0.pending?.through ?? 0) <= $0.stored && $0.pending?.isHolding != true }
    }

    /// Forgets the recorder, whose changes must be stored.
    public func reset() { state.withLock { $0 = State() } }

    /// Stores the changes of a recorder that has ended.
    ///
    /// - Throws: `ArchiveError`; the call can then be repeated.
    public func store(in log: ChangeLog) async throws {
        while let segment = next() {
            try await log.store(segment.name, segment.bytes)
            note(stored: segment)
        }
    }

    private func next() -> PendingSegment.Ready? {
        state.withLock { state in
            state.taken = state.taken ?? state.pending?.take(at: .now, reached: nil)
            return state.taken
        }
    }
}
