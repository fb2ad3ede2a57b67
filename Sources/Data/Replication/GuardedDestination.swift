internal import Etcd

/// A cluster to which only one process writes, protected by a checkpoint key.
///
/// Every transaction has the condition that the checkpoint is unchanged since this process wrote it. Requests of a
/// killed process, late copies of a request and a second process are therefore rejected.
protocol GuardedDestination: Sendable {
    /// The members of the cluster.
    var endpoints: EtcdEndpoints { get }
    /// The time limit of a request.
    var timeout: Duration { get }
    /// How many times every member is tried before a request fails.
    var rounds: Int { get }
}

/// The result of a guarded transaction.
enum GuardedOutcome: Sendable, Hashable {
    /// The transaction was applied at this revision.
    case applied(Int64)
    /// The transaction uses a lease that does not exist. Nothing was applied.
    case leaseMissing
}

extension GuardedDestination {
    /// The name of the destination in messages.
    static var subject: String { "the destination" }

    /// Sends a request that can be safely repeated.
    func perform<Result: Sendable>(
        _ call: (EtcdClient) async throws(EtcdError) -> Result
    ) async throws(ReplicationError) -> Result {
        do {
            return try await endpoints.perform(rounds: rounds, call)
        } catch {
            throw ReplicationError(error, Self.subject)
        }
    }

    func get(_ key: [UInt8]) async throws(ReplicationError) -> KeyValue? {
        try await perform { (client) throws(EtcdError) in try await client.get(key, timeout: timeout) }
    }

    /// Reads a checkpoint with the revision of its last change; nil if it does not exist.
    func checkpoint<Checkpoint>(
        at key: [UInt8], _ decode: ([UInt8]) -> Checkpoint?
    ) async throws(ReplicationError) -> (value: Checkpoint, revision: Int64)? {
        guard let found = try await get(key) else { return nil }
        guard let value = decode(found.value) else {
            throw ReplicationError(
                .diverged, Self.subject, "the key \(found.keyText) does not contain a checkpoint of this release",
                remedy: "delete the key if no migration with this name is running")
        }
        return (value, found.modRevision)
    }

    /// The error for a checkpoint that another process changed.
    static func takenOver(_ what: String) -> ReplicationError {
        ReplicationError(
            .diverged, subject, "another process has taken over the \(what)", remedy: "stop one of the two processes")
    }
}
