import Model

/// Merges the small segments in one storage: a state machine that a job follows, and the simulation with a model.
///
/// It first stores merged segments beside their parts, and deletes the parts later. Segments may overlap, so the log is
/// whole after each action. An error ends the merge, and the next one finishes what it finds before it stores more: a
/// storage that refuses deletions does not get its whole log twice.
package struct LogMerge: Sendable {
    package enum Action: Sendable, Equatable {
        case wait(Duration)
        /// Lists the segments (`listed`).
        case list
        /// Asks whether a segment is locked (`lock`).
        case readLock(String)
        /// Stores the first of these segments as one, and reads it back (`merged`).
        case merge([String])
        /// Reads a merged segment, and deletes the parts that it contains; `digest` is that of its proof.
        case release([String], of: String, digest: [UInt8]?)
    }

    package enum Answer: Sendable {
        case done
        case listed([MergeOrder.Object])
        case lock(isHeld: Bool)
        /// How many segments are dealt with, and the merged one that has given exactly these parts.
        case merged(count: Int, proof: (name: String, digest: [UInt8])?)
    }

    /// How long a merged segment exists before its parts are deleted.
    ///
    /// A listing is not atomic. One that has passed the place of the merged segment must still find the parts.
    static let grace: Duration = .seconds(60)
    /// The pause in a bucket that locks new objects by its own rule.
    static let lockPause: Duration = .seconds(6 * 3600)
    /// After so many parts, the rest waits for the next merge, so that a long log delays no other cluster.
    static let mostParts: Int = 10_000

    private let order: MergeOrder
    private var queue: ArraySlice<Action> = [.wait(LogMerge.grace), .list]
    private var proofs: [String: [UInt8]] = [:]
    private var newest: String?

    package init(_ order: MergeOrder) { self.order = order }

    /// The next action; nil at the end.
    package var next: Action? { queue.first }

    /// Takes the answer to the next action.
    package mutating func take(_ answer: Answer) {
        switch (queue.popFirst(), answer) {
        case (.list, .listed(let objects)): queue = (proofs.isEmpty ? opening(objects) : closing(objects))[...]
        case (.readLock(let name), .lock(isHeld: true)):
            queue = name == newest ? [.wait(Self.lockPause)] : queue.dropFirst()
        case (.merge(let parts), .merged(let count, let proof)):
            if let proof {
                if proofs.isEmpty { queue += [.wait(Self.grace), .list] }
                proofs[proof.name] = proof.digest
            }
            let rest: [String] = Array(parts.dropFirst(max(count, 1)))
            // A slice would keep the names of all former actions during the wait.
            queue = ((rest.count > 1 ? [Action.merge(rest)] : []) + Array(queue))[...]
        default: break
        }
    }

    private mutating func opening(_ objects: [MergeOrder.Object]) -> [Action] {
        guard let last = objects.max(by: { $0.revisions.through < $1.revisions.through }) else { return [] }
        newest = last.name
        var actions: [Action] = [.readLock(last.name)]
        for (merged, parts) in order.leftovers(among: objects) where order.unfinished.contains(merged) {
            actions.append(.release(parts, of: merged, digest: nil))
        }
        var count: Int = 0
        for group in order.groups(among: objects) where count < Self.mostParts {
            // Locks end in the order in which their objects were written.
            actions += group.suffix(1).map(Action.readLock) + [.merge(group)]
            count += group.count
        }
        return actions
    }

    private func closing(_ objects: [MergeOrder.Object]) -> [Action] {
        order.leftovers(among: objects).compactMap { merged, parts in
            proofs[merged].map { .release(parts, of: merged, digest: $0) }
        }
    }
}
