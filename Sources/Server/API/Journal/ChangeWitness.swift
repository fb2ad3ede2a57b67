import Model
import Store

/// Adds the writes of one user to the history, in the commit of each write.
struct ChangeWitness: Sendable {
    let requester: Requester
    let admission: Admission

    /// Returns what a write does; `effects` are those that the caller knows already.
    func context(
        _ new: Value?, replacing old: Value?, of kind: Kind, effects: [RecordEffect]? = nil
    ) async -> UserChange.Context {
        var context: UserChange.Context = UserChange.Context()
        context.effectsOnClusters = await admission.effectsOnClusters(new, old, kind)
        context.effects = if let effects { effects } else { await admission.effects(new, old, kind) }
        return context
    }

    /// Makes the writes of records, and notes those that are stored.
    func noting<Output>(
        _ contexts: [RecordID: UserChange.Context], _ write: () async throws(StoreError) -> Output
    ) async throws(StoreError) -> Output {
        let user: String = requester.user
        // The rollout has no name here, because a reader of the cluster may have no right to get it.
        let remark: String? = requester.isAuthorOfRollout ? "made this change through a rollout" : nil
        let note: JournalNote = JournalNote { written, now in
            // A namespace is marked and removed in one write, which is one change.
            let last: [RecordID: WrittenRecord] = Dictionary(written.map { ($0.id, $0) }) { _, later in later }
            var seen: Set<RecordID> = []
            return written.filter { seen.insert($0.id).inserted }.flatMap { first in
                UserChange(
                    id: first.id, before: first.before, after: last[first.id]?.after, context: contexts[first.id]
                )
                .entries(by: user, at: now, remark: remark)
            }
        }
        return try await note.inForce(write)
    }
}

extension JournalNote {
    /// Notes the records of a kind that a service creates for a user.
    static func creations(of kind: Kind, by user: String) -> JournalNote {
        JournalNote { written, now in
            written.filter { $0.id.kind == kind && $0.before == .none }.flatMap { record in
                UserChange(id: record.id, before: .none, after: record.after, context: UserChange.Context())
                    .entries(by: user, at: now)
            }
        }
    }
}

extension Requester {
    fileprivate var isAuthorOfRollout: Bool {
        if case .author = credential { credential != KubernetesOrigins.mirror } else { false }
    }
}
