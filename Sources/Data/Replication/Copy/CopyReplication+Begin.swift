import Model

internal import Etcd

extension CopyReplication {
    /// The state of one process that runs the copy: the checkpoint, and the condition that it still belongs to this
    /// process.
    struct Turn: Sendable {
        var checkpoint: CopyCheckpoint
        var guarded: CopyDestination.Guard
        /// Whether this copy has not written anything to the destination yet.
        var isFresh: Bool
    }

    /// Reads the checkpoint and takes over the copy, or starts a new copy.
    func begin(
        _ head: ResponseHeader, _ carrier: LeaseCarrier, mustCompare: Bool
    ) async throws(ReplicationError) -> Turn {
        // The last request of a process that has ended can still change the checkpoint after it was read.
        for _ in 0..<4 {
            do {
                return try await takeOver(head, carrier, mustCompare: mustCompare)
            } catch {
                guard error.code == .diverged else { throw error }
            }
        }
        return try await takeOver(head, carrier, mustCompare: mustCompare)
    }

    private func takeOver(
        _ head: ResponseHeader, _ carrier: LeaseCarrier, mustCompare: Bool
    ) async throws(ReplicationError) -> Turn {
        guard let (found, guarded) = try await destination.checkpoint() else { return try await beginNew(head) }
        guard found.sourceID == head.clusterID else {
            throw Self.otherSource(head.clusterID, expected: found.sourceID)
        }
        guard found.selection == selection.digest, found.policy == options.conflictPolicy else {
            throw ReplicationError(
                .diverged, CopyDestination.subject,
                "the copy named \(destination.state.name) was started with another selection or conflict policy",
                remedy: "create another migration")
        }
        var checkpoint = found
        checkpoint.session = CopyCheckpoint.newSession()
        try await carrier.load()
        // A comparison would delete what such a source has lost.
        guard head.revision >= found.revision else {
            throw ReplicationError(
                .replaced, ReadOnlySource.subject,
                "its revision went back from \(found.revision) to \(head.revision), so it lost its data or was replaced",
                remedy: "the destination keeps the data it has: restore the source, or fail over to the destination")
        }
        if mustCompare {
            checkpoint.phase = .copying
        } else if checkpoint.phase == .following, try await carrier.hasLost(selection, upTo: found.revision) {
            checkpoint.phase = .copying
        }
        let taken = try await destination.write(checkpoint, over: guarded)
        return Turn(checkpoint: checkpoint, guarded: taken, isFresh: false)
    }

    private func beginNew(_ head: ResponseHeader) async throws(ReplicationError) -> Turn {
        if options.conflictPolicy == .refuse { try await refuseConflicts() }
        let checkpoint = CopyCheckpoint(
            phase: .copying, sourceID: head.clusterID, base: try await destination.revision(),
            policy: options.conflictPolicy, selection: selection.digest)
        let guarded = try await destination.write(checkpoint, over: nil)
        return Turn(checkpoint: checkpoint, guarded: guarded, isFresh: true)
    }

    /// Throws an error if the destination already has keys in the target ranges.
    private func refuseConflicts() async throws(ReplicationError) {
        var (first, count) = (nil as KeyValue?, Int64(0))
        for part in selection.parts {
            let answer = try await destination.perform { (client) throws(EtcdError) in
                try await client.range(RangeRequest(part.target, selection: .first(1)))
            }
            if first == nil { first = answer.keyValues.first }
            count += answer.count
        }
        guard let first else { return }
        throw ReplicationError(
            .conflict, CopyDestination.subject,
            "it holds \(count) \(count == 1 ? "key" : "keys") in the copied key ranges, the first is \(EtcdKey(first.key).label)",
            remedy: "delete these keys, or create the migration again with --conflict-policy Overwrite or Keep")
    }
}
