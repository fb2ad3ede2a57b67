import Etcd

extension ExactReplay {
    /// Reads recorded revisions, encodes their transactions and grants the required leases.
    func prepare(_ window: inout ReplayWindow, _ reader: SpoolReader, _ guarding: inout ReplayGuard) async throws {
        // Filled after each answer, the window would wait for one new lease after the other.
        guard board.now.leases == 0 || window.ready.count <= window.width / 4 else { return }
        var fresh: [RevisionChanges] = []
        var missing: Set<Int64> = []
        while fresh.count < window.room, let recorded = try reader.read() {
            guard recorded.revision > window.acknowledged else { continue }
            let changes = try repeatable(recorded)
            missing.formUnion(leases.missing(for: changes))
            fresh.append(changes)
            // Limits the memory if many large revisions follow each other.
            if changes.events.count > RevisionTransaction.width { break }
        }
        if !missing.isEmpty { try await leases.grant(missing) }
        for changes in fresh {
            let guarded = guarding.add(changes)
            let transaction = RevisionTransaction.make(changes, if: guarded.conditions)
            let isMass =
                changes.events.count >= options.massDeletion && RevisionTransaction.deletedRange(changes) != nil
            window.prepare(
                ReplayWindow.Item(
                    revision: changes.revision, seenAt: changes.seenAt,
                    bytes: try encoded(transaction, changes.revision, mayBeLarge: isMass), barrier: guarded.barrier,
                    mass: isMass ? changes : nil, isChainable: ReplayChain.admits(transaction)))
        }
    }

    /// Replaces a mass deletion with one `DeleteRange`, if the destination has exactly these keys in the range.
    ///
    /// This happens only while no transaction is pending, so the number of keys cannot change.
    func decideMass(_ window: inout ReplayWindow) async throws {
        guard let changes = window.massFirst else { return }
        let transaction = try await transaction(of: changes, if: [])
        window.decideFirst(
            ReplayWindow.Item(
                revision: changes.revision, seenAt: changes.seenAt,
                bytes: try encoded(transaction, changes.revision), barrier: 0))
    }

    /// The transaction of the next revision.
    ///
    /// For a mass deletion it first counts the keys at the destination.
    func transaction(of changes: RevisionChanges, if conditions: [Compare]) async throws -> Transaction {
        var deletesRange = false
        if changes.events.count >= options.massDeletion, let range = RevisionTransaction.deletedRange(changes) {
            let count = try await destination.perform { (client) throws(EtcdError) in try await client.count(range) }
            deletesRange = count == changes.events.count
        }
        return RevisionTransaction.make(changes, if: conditions, deletesRange: deletesRange)
    }

    /// The changes as one transaction can repeat them.
    func repeatable(_ changes: RevisionChanges) throws(ReplicationError) -> RevisionChanges {
        guard let key = changes.rewrittenKey else { return changes }
        guard !options.keepsCreationRevisions else { return changes.withoutRewrites }
        throw ReplicationError(
            .unrepeatable, name,
            "revision \(changes.revision) of the source deletes a range and writes the key "
                + "\(String(decoding: key, as: UTF8.self)) inside it, which can erase the key at a compaction",
            remedy: "take a new snapshot and start again; correct the client that sends such transactions")
    }

    /// The encoded transaction, or an error if it exceeds the request limit.
    private func encoded(
        _ transaction: Transaction, _ revision: Int64, mayBeLarge: Bool = false
    ) throws(ReplicationError) -> [UInt8] {
        let bytes = transaction.encodedBytes
        let limit = destination.preferred.maximumRequestByteCount
        guard mayBeLarge || bytes.count <= limit else {
            throw ReplicationError(
                .refused, name,
                "revision \(revision) needs a request of \(bytes.count) bytes, but the limit is \(limit)",
                remedy: "start its members with a higher --max-request-bytes")
        }
        return bytes
    }
}
