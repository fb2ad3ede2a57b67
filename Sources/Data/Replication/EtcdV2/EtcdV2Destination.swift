internal import Etcd

/// The destination of a replication of a v2 store.
///
/// Every write has the condition that the checkpoint is unchanged.
struct EtcdV2Destination: GuardedDestination {
    let endpoints: EtcdEndpoints
    let key: [UInt8]
    let name: String
    let timeout: Duration
    /// How many times every member is tried before a request fails.
    ///
    /// With the pauses this takes about a minute.
    let rounds = 36

    /// The condition that the checkpoint is unchanged since a revision; 0 if it must not exist.
    func condition(_ revision: Int64) -> Compare { .isUnchanged(key, since: revision) }

    /// Reads the checkpoint with the revision of its last change; nil if it does not exist.
    func checkpoint() async throws(ReplicationError) -> (value: EtcdV2Checkpoint, revision: Int64)? {
        try await checkpoint(at: key, EtcdV2Checkpoint.init(decoding:))
    }

    /// Applies operations together with a new checkpoint, if the current one is unchanged since `revision`.
    ///
    /// The transaction can be sent several times: after it is applied once, the condition of the others is false.
    func commit(
        _ operations: [Transaction.Operation], _ checkpoint: EtcdV2Checkpoint, over revision: Int64
    ) async throws(ReplicationError) -> GuardedOutcome {
        let value = checkpoint.encoded
        let transaction = Transaction(if: [condition(revision)], then: operations + [.put(PutRequest(key, value))])
        let answer: TransactionResponse
        do {
            answer = try await endpoints.perform(rounds: rounds) { (client) throws(EtcdError) in
                try await client.commit(transaction, isIdempotent: true, timeout: timeout)
            }
        } catch {
            if error.code == .leaseNotFound { return .leaseMissing }
            guard error.code == .requestTooLarge, let first = operations.first else {
                throw ReplicationError(error, Self.subject)
            }
            guard try await writeAlone(first, over: revision) else { return .leaseMissing }
            return try await commit(Array(operations.dropFirst()), checkpoint, over: revision)
        }
        if answer.succeeded { return .applied(answer.header.revision) }
        // The condition was false: an earlier attempt of this transaction succeeded, or another process wrote the
        // checkpoint.
        if let found = try await get(key), found.value == value, found.modRevision > revision {
            return .applied(found.modRevision)
        }
        throw Self.takenOver("migration named \(name)")
    }

    /// Writes a value that leaves no space for a transaction around it; false if its lease is missing.
    private func writeAlone(
        _ operation: Transaction.Operation, over revision: Int64
    ) async throws(ReplicationError) -> Bool {
        let written: Int64?
        do {
            written = try await endpoints.perform(rounds: rounds) { (client) throws(EtcdError) in
                try await operation.writeAlone(
                    to: client, if: condition(revision), isIdempotent: true, timeout: timeout)
            }
        } catch {
            guard error.code == .leaseNotFound else { throw ReplicationError(error, Self.subject) }
            return false
        }
        guard written != nil else { throw Self.takenOver("migration named \(name)") }
        return true
    }

    /// Creates a lease.
    ///
    /// etcd sets its time to live to at least two seconds.
    func grant(_ timeToLive: Duration) async throws(ReplicationError) -> Int64 {
        // With a random ID the request can be repeated: a second attempt finds the existing lease.
        let id = Int64.random(in: 1...Int64.max)
        do {
            try await endpoints.perform(rounds: rounds) { (client) throws(EtcdError) in
                try await grant(id, timeToLive, client)
            }
        } catch {
            throw ReplicationError(error, Self.subject)
        }
        return id
    }

    private func grant(_ id: Int64, _ timeToLive: Duration, _ client: EtcdClient) async throws(EtcdError) {
        do throws(EtcdError) {
            _ = try await client.leaseGrant(timeToLive: timeToLive, id: id, timeout: timeout)
        } catch {
            if error.code == .leaseExists { return }
            throw EtcdError(
                error.code, error.message, endpoint: error.endpoint, wasSent: error.wasSent, isIdempotent: true)
        }
    }
}
