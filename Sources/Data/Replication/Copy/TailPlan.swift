/// Combines changes of the source into transactions for the destination.
///
/// It makes no requests.
///
/// Several revisions of the source become one transaction, which contains only the last write of each key. A revision
/// is normally not split, so that the destination never shows a state that the source did not have. A revision that is
/// too large for one transaction is split; then all except its last transaction keep the checkpoint before it.
struct TailPlan: Sendable {
    /// A transaction for the destination.
    struct Step: Sendable, Hashable {
        /// The writes, one for each key, in the order of the keys' first changes.
        var writes: [Write] = []
        /// The revision of the source up to which all changes are written after this transaction.
        var revision: Int64
        /// The number of changes that the transaction replaces.
        var changes = 0
        /// Whether it contains a part of the revision after `revision`.
        var isPartial = false
    }

    /// The new state of a key.
    struct Write: Sendable, Hashable {
        /// The key at the destination.
        var key: [UInt8]
        /// The value; nil if the key is deleted.
        var value: [UInt8]?
        /// The lease of the key at the source.
        var lease: Int64 = 0

        var byteCount: Int { key.count + (value?.count ?? 0) + CopyBatch.overhead }
    }

    /// Writes to different keys.
    private struct Merged {
        var writes: [Write] = []
        var places: [[UInt8]: Int] = [:]
        var bytes = 0
        var changes = 0

        mutating func add(_ write: Write) {
            bytes += write.byteCount
            if let place = places[write.key] {
                bytes -= writes[place].byteCount
                writes[place] = write
            } else {
                places[write.key] = writes.count
                writes.append(write)
            }
        }
    }

    private let limits: CopyBatch.Limits
    /// Complete revisions, up to `revision`.
    private var ready = Merged()
    /// The revision that is not complete yet.
    private var coming = Merged()
    private var steps: [Step] = []
    /// The revision up to which all changes were received.
    private(set) var revision: Int64
    private var comingRevision: Int64

    /// Starts after a revision that is already written.
    init(after revision: Int64, limits: CopyBatch.Limits) {
        self.revision = revision
        self.limits = limits
        comingRevision = revision
    }

    /// Whether a transaction is full, so that it should be sent before more changes are added.
    var isFull: Bool { !steps.isEmpty }

    /// Adds one change, in the order of the source.
    ///
    /// `write` is nil if the key is not selected.
    ///
    /// - Returns: false if a revision before this one is missing, which etcd never causes.
    mutating func add(revision: Int64, _ write: @autoclosure () -> Write?) -> Bool {
        // After a change of the member, the watch may repeat earlier changes. They are already written.
        if revision <= self.revision { return true }
        if revision != comingRevision {
            closeRevision()
            guard revision == self.revision + 1 else { return false }
            comingRevision = revision
        }
        if let write = write() {
            coming.changes += 1
            coming.add(write)
        }
        return true
    }

    /// Records that all changes up to a revision were received.
    mutating func finish(upTo revision: Int64) {
        closeRevision()
        self.revision = max(self.revision, revision)
        comingRevision = self.revision
    }

    /// Returns the received changes as transactions.
    ///
    /// The last one has the latest revision, even if it writes nothing.
    mutating func takeSteps() -> [Step] {
        closeRevision()
        var taken = steps
        steps = []
        taken.append(step(ready, revision))
        ready = Merged()
        return taken
    }

    private mutating func closeRevision() {
        guard comingRevision > revision else { return }
        defer {
            revision = comingRevision
            coming = Merged()
        }
        let shared = coming.writes.reduce(0) { $0 + (ready.places[$1.key] == nil ? 0 : 1) }
        if ready.writes.count + coming.writes.count - shared <= limits.operations,
            ready.bytes + coming.bytes <= limits.bytes || ready.writes.isEmpty && coming.writes.count == 1
        {
            for write in coming.writes { ready.add(write) }
            ready.changes += coming.changes
            return
        }
        if !ready.writes.isEmpty {
            steps.append(step(ready, revision))
            ready = Merged()
        }
        // The revision is too large for one transaction. Its last part is combined with later changes.
        for write in coming.writes {
            if ready.writes.count == limits.operations || ready.bytes + write.byteCount > limits.bytes,
                !ready.writes.isEmpty
            {
                var part = step(ready, revision)
                part.isPartial = true
                steps.append(part)
                ready = Merged()
            }
            ready.add(write)
        }
        ready.changes += coming.changes
    }

    private func step(_ merged: Merged, _ revision: Int64) -> Step {
        Step(writes: merged.writes, revision: revision, changes: merged.changes)
    }
}
