/// Combines the messages of one watch into batches of whole revisions.
///
/// A large message is split, even within a revision, and each part except the last is marked as a fragment. Only the
/// last revision of a fragment can be incomplete, so only that revision is kept back.
struct WatchAssembler: Sendable {
    /// The first revision that was not delivered yet, where the watch continues after a broken stream.
    private(set) var nextRevision: Int64
    /// The parts of an incomplete revision.
    private var held: [WatchSegment] = []

    init(startingAt revision: Int64) {
        nextRevision = revision
    }

    /// Adds the events of a message and returns the complete revisions.
    mutating func add(_ message: WatchMessage) -> WatchBatch? {
        // Some releases send events before the start revision after a reconnect (etcd PR 20286). They are skipped.
        let fresh = message.events?.split(atRevision: nextRevision).from
        guard message.isFragment else { return deliver(held + (fresh.map { [$0] } ?? []), message) }
        guard let fresh else { return nil }
        let (complete, tail) = fresh.split(atRevision: fresh.lastRevision)
        let heldRevision = held.last?.lastRevision
        defer { if let tail { held.append(tail) } }
        if complete == nil, heldRevision == nil || heldRevision == fresh.lastRevision { return nil }
        return deliver(held + (complete.map { [$0] } ?? []), message)
    }

    /// Records that there was no change up to `revision`.
    ///
    /// Returns whether this was unknown before.
    mutating func skip(to revision: Int64) -> Bool {
        guard held.isEmpty, revision >= nextRevision else { return false }
        nextRevision = revision + 1
        return true
    }

    /// Deletes incomplete revisions, because the watch starts again at `nextRevision`.
    mutating func restart() {
        held = []
    }

    private mutating func deliver(_ segments: [WatchSegment], _ message: WatchMessage) -> WatchBatch? {
        held = []
        guard let last = segments.last?.lastRevision else { return nil }
        nextRevision = last + 1
        return WatchBatch(header: message.header, revision: last, segments: segments)
    }
}
