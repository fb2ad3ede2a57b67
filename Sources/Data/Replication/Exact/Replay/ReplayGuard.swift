import Etcd

/// Computes the conditions that reject the transaction of a revision unless the previous revision has been applied.
///
/// Many transactions are pending at the same time and may arrive in any order. If the previous revision wrote a key,
/// one condition is sufficient: the key must have that revision as its last change. A deletion leaves no such trace: a
/// key is absent after its deletion, but also before its creation. The condition on a deleted key therefore needs a
/// second condition, which proves that the key was created. If there is none, the transaction must wait until the
/// creation is acknowledged (`Guarded.barrier`). Example: revision 5 creates a key and revision 6 deletes it. The
/// states of revisions 4 and 6 are then equal, and no condition can distinguish them.
///
/// All revisions must be added in order. The guard remembers the last `window` revisions, which must be more than the
/// number of pending transactions.
struct ReplayGuard {
    /// The requirements of a revision's transaction.
    struct Guarded: Equatable {
        /// The conditions.
        ///
        /// All of them must be true.
        var conditions: [Compare]
        /// The revision that must be acknowledged before the transaction is sent; 0 if there is none.
        var barrier: Int64 = 0
    }

    /// The last write of a key in the window, if the key was not deleted since.
    private struct LastPut {
        var revision: Int64
        var created: Int64
    }

    private struct Effect {
        var revision: Int64
        /// The keys that it wrote, including those that it then deleted.
        var puts: [[UInt8]] = []
        /// A key that it wrote and that existed after the revision.
        var witness: [UInt8]?
        /// The deleted key with the lowest revision of creation, and that revision; 0 if it is before the window.
        var deleted: (key: [UInt8], created: Int64)?
    }

    private let window: Int
    private var puts: [[UInt8]: LastPut] = [:]
    private var effects: [Effect] = []
    private var head = 0

    /// Creates a guard without history.
    init(window: Int = 512) {
        self.window = window
    }

    /// Returns the conditions for a revision and records it as the previous one for the next call.
    mutating func add(_ changes: RevisionChanges) -> Guarded {
        let revision = changes.revision
        let previous = head < effects.count ? effects[effects.count - 1] : nil
        var guarded = previous.map { after($0) } ?? Guarded(conditions: [], barrier: revision - 1)
        let effect = record(changes)
        // Prevents a late copy of the same request: its effect would already exist.
        if let key = effect.witness {
            guarded.conditions.append(Compare(.key(key), .less, .modRevision(revision)))
        } else if let deleted = effect.deleted, deleted.created < revision {
            guarded.conditions.append(.exists(deleted.key))
        }
        return guarded
    }

    /// Forgets the history.
    ///
    /// The next revision then gets a barrier.
    mutating func reset() { self = ReplayGuard(window: window) }

    /// The conditions that are true only if `effect` is the last applied revision.
    private func after(_ effect: Effect) -> Guarded {
        if let key = effect.witness {
            return Guarded(conditions: [.isUnchanged(key, since: effect.revision)])
        }
        guard let deleted = effect.deleted, deleted.created < effect.revision else {
            return Guarded(conditions: [], barrier: effect.revision)
        }
        let absent = Compare.isAbsent(deleted.key)
        // The key was created before the window, so it existed in every state that the transaction can meet.
        guard deleted.created > effect.revision - Int64(window) else { return Guarded(conditions: [absent]) }
        if let proof = newestPut(since: deleted.created, before: effect.revision) {
            return Guarded(conditions: [absent, .isUnchanged(proof.key, since: proof.revision)])
        }
        return Guarded(conditions: [absent], barrier: deleted.created)
    }

    /// The newest write since `created` that no later change replaced.
    ///
    /// If it exists, `created` was applied.
    private func newestPut(since created: Int64, before revision: Int64) -> (key: [UInt8], revision: Int64)? {
        for effect in effects[head...].reversed() {
            guard effect.revision >= created else { return nil }
            guard effect.revision < revision else { continue }
            if let key = effect.puts.first(where: { puts[$0]?.revision == effect.revision }) {
                return (key, effect.revision)
            }
        }
        return nil
    }

    private mutating func record(_ changes: RevisionChanges) -> Effect {
        var effect = Effect(revision: changes.revision)
        for event in changes.events {
            let pair = event.keyValue
            if event.kind == .put {
                puts[pair.key] = LastPut(revision: changes.revision, created: pair.createRevision)
                effect.puts.append(pair.key)
            } else {
                // A key whose last write is before the window was also created before it.
                let created = puts.removeValue(forKey: pair.key)?.created ?? 0
                if effect.deleted.map({ created < $0.created }) ?? true { effect.deleted = (pair.key, created) }
            }
        }
        effect.witness = effect.puts.first { puts[$0]?.revision == changes.revision }
        effects.append(effect)
        if effects.count - head > window { forgetOldest() }
        return effect
    }

    private mutating func forgetOldest() {
        let oldest = effects[head]
        for key in oldest.puts where puts[key]?.revision == oldest.revision { puts[key] = nil }
        head += 1
        if head >= window {
            effects.removeFirst(head)
            head = 0
        }
    }
}
