import Etcd
import Model

extension ExactReplay {
    /// Reads recorded revisions, encodes their transactions and grants the required leases.
    func prepare(_ window: inout ReplayWindow, _ reader: SpoolReader, _ guarding: inout ReplayGuard) async throws {
        // Filled after each answer, the window would wait for one new lease after the other.
        guard board.now.leases == 0 || window.ready.count <= window.width / 4 else { return }
        // A revision that goes alone can revoke a lease, which a later one then needs again.
        guard window.ready.last?.alone == nil else { return }
        var fresh: [(changes: RevisionChanges, isAlone: Bool)] = []
        var missing: Set<Int64> = []
        var byteRoom: Int = window.room > 0 ? window.byteRoom : 0
        while fresh.count < window.room, byteRoom > 0, let recorded = try reader.read() {
            guard recorded.revision > window.acknowledged else { continue }
            let changes = try repeatable(recorded)
            missing.formUnion(leases.missing(for: changes))
            let isAlone: Bool = goesAlone(changes)
            fresh.append((changes, isAlone))
            for event in changes.events { byteRoom -= event.keyValue.key.count + event.keyValue.value.count }
            // Limits the memory if many large revisions follow each other.
            if isAlone || changes.events.count > RevisionTransaction.width { break }
        }
        if !missing.isEmpty { try await leases.grant(missing) }
        for (changes, isAlone) in fresh {
            let guarded = guarding.add(changes)
            let transaction: Transaction? =
                isAlone ? nil : RevisionTransaction.make(changes, if: guarded.conditions, limit: operationLimit)
            window.prepare(
                ReplayWindow.Item(
                    revision: changes.revision, seenAt: changes.seenAt, bytes: transaction?.encodedBytes ?? [],
                    barrier: guarded.barrier, alone: isAlone ? changes : nil,
                    isChainable: transaction.map { ReplayChain.admits($0, limit: operationLimit) } ?? false))
        }
    }

    /// The changes as one transaction can repeat them.
    func repeatable(_ changes: RevisionChanges) throws(ReplicationError) -> RevisionChanges {
        guard let key = changes.rewrittenKey else { return changes }
        guard !options.keepsCreationRevisions else { return changes.withoutRewrites }
        throw ReplicationError(
            .unrepeatable, name,
            "revision \(changes.revision) of the source deletes a range and writes the key "
                + "\(EtcdKey(key).label) inside it, which can erase the key at a compaction",
            remedy: "take a new snapshot and start again; correct the client that sends such transactions")
    }
}
