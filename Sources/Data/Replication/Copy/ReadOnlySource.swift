import Archive
internal import Etcd

/// The source of a copy, which is only read.
struct ReadOnlySource: Sendable {
    /// The name of the source in messages.
    static let subject = "the source"

    let endpoints: EtcdEndpoints
    /// The time limit of a request.
    let timeout: Duration
    let care: MemberCare

    /// The cluster ID and the latest revision, by a linearizable read of a key that does not exist.
    func head() async throws(ReplicationError) -> ResponseHeader {
        try await perform { (client) throws(EtcdError) in
            try await client.range(RangeRequest(.key([0]), content: .countOnly), timeout: timeout).header
        }
    }

    /// Whether a revision can no longer be read.
    func hasCompacted(_ revision: Int64) async throws(ReplicationError) -> Bool {
        try await perform { (client) throws(EtcdError) in
            do throws(EtcdError) {
                _ = try await client.range(RangeRequest(.key([0]), revision: revision), timeout: timeout)
                return false
            } catch {
                guard error.code == .compacted else { throw error }
                return true
            }
        }
    }

    /// The IDs of all current leases.
    func leases() async throws(ReplicationError) -> [Int64] {
        try await perform { (client) throws(EtcdError) in try await client.leases(timeout: timeout) }
    }

    /// Sends a request that can be safely repeated.
    func perform<Result: Sendable>(
        _ call: (EtcdClient) async throws(EtcdError) -> Result
    ) async throws(ReplicationError) -> Result {
        do {
            return try await endpoints.perform(rounds: 4, call)
        } catch {
            throw ReplicationError(error, Self.subject)
        }
    }
}
