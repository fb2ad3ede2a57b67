internal import Etcd

/// The destination of a copy.
///
/// Every write has the condition that the checkpoint is unchanged.
struct CopyDestination: GuardedDestination {
    /// The revision of the last change of the checkpoint, as a condition that no other process changed it.
    struct Guard: Sendable, Hashable {
        var revision: Int64
    }

    let endpoints: EtcdEndpoints
    let state: CopyState
    /// The time limit of a request.
    let timeout: Duration
    /// How many times every member is tried before a request fails.
    let rounds = 4

    /// Reads the checkpoint with the revision of its last change; nil if it does not exist.
    func checkpoint() async throws(ReplicationError) -> (value: CopyCheckpoint, guarded: Guard)? {
        try await checkpoint(at: state.checkpoint, CopyCheckpoint.init(decoding:)).map {
            ($0.value, Guard(revision: $0.revision))
        }
    }

    /// Replaces the checkpoint if it is unchanged since `guarded`, or creates it if `guarded` is nil.
    func write(_ checkpoint: CopyCheckpoint, over guarded: Guard?) async throws(ReplicationError) -> Guard {
        switch try await commit(CopyBatch(), guarded ?? Guard(revision: 0), checkpoint) {
        case .applied(let revision): return Guard(revision: revision)
        case .leaseMissing:
            throw ReplicationError(
                .refused, Self.subject, "it reports a missing lease for a request without a lease",
                remedy: "check the log of its members")
        }
    }

    /// Writes a batch and a new checkpoint, if the current checkpoint is unchanged.
    ///
    /// The transaction can be sent several times: after it is applied once, the condition of the others is false.
    func commit(
        _ batch: CopyBatch, _ guarded: Guard, _ checkpoint: CopyCheckpoint? = nil
    ) async throws(ReplicationError) -> GuardedOutcome {
        var request = ProtobufWriter(capacity: batch.byteCount + 512)
        request.message(1) { compare in
            compare.uint64(2, 2)
            compare.bytes(3, state.checkpoint)
            compare.int64(6, guarded.revision, isRequired: true)
        }
        let value = checkpoint?.encoded
        if let value {
            request.message(2) { operation in
                operation.message(2) { put in
                    put.bytes(1, state.checkpoint)
                    put.bytes(2, value)
                }
            }
        }
        request.append(batch.fields)
        let message = request.bytes
        let answer: (header: ResponseHeader, succeeded: Bool)
        do {
            answer = try await endpoints.perform(rounds: rounds) { (client) throws(EtcdError) in
                try await client.commit(encodedTransaction: message, isIdempotent: true, timeout: timeout)
            }
        } catch {
            if error.code == .leaseNotFound { return .leaseMissing }
            if error.code == .requestTooLarge, let single = batch.single {
                return try await commitAlone(single, keepingUpTo: batch.kept, guarded, checkpoint)
            }
            throw ReplicationError(error, Self.subject)
        }
        if answer.succeeded { return .applied(answer.header.revision) }
        // The condition was false: an earlier attempt of this transaction succeeded, or another process wrote the
        // checkpoint.
        if let value, let found = try await get(state.checkpoint), found.value == value {
            return .applied(found.modRevision)
        }
        throw Self.takenOver("copy named \(state.name)")
    }

    /// Makes a write that leaves no space for conditions, then writes the checkpoint.
    ///
    /// It is no transaction, because even that needs more bytes than the largest put.
    private func commitAlone(
        _ write: CopyBatch.Single, keepingUpTo kept: Int64?, _ guarded: Guard, _ checkpoint: CopyCheckpoint?
    ) async throws(ReplicationError) -> GuardedOutcome {
        // The condition is checked first. Between the two requests another process could take over unnoticed.
        _ = try await commit(CopyBatch(), guarded)
        if let kept, let present = try await get(write.key), present.modRevision <= kept {
            return try await commit(CopyBatch(), guarded, checkpoint)
        }
        do {
            try await endpoints.perform(rounds: rounds) { (client) throws(EtcdError) in
                _ = try await write.operation.writeAlone(to: client, if: nil, isIdempotent: true, timeout: timeout)
            }
        } catch {
            if error.code == .leaseNotFound { return .leaseMissing }
            throw ReplicationError(error, Self.subject)
        }
        return try await commit(CopyBatch(), guarded, checkpoint)
    }

    /// The latest revision, by a linearizable read of a key that does not exist.
    func revision() async throws(ReplicationError) -> Int64 {
        try await perform { (client) throws(EtcdError) in
            try await client.range(RangeRequest(.key([0]), content: .countOnly), timeout: timeout).header.revision
        }
    }
}
