import Model
import Synchronization
import Transport

/// Several members of one cluster, of which any can answer a call.
///
/// The member that answered last is tried first. Another member is tried only if this does no harm; see
/// `EtcdError.mayRetryElsewhere`. For calls that concern one member (status, hash, defragmentation) use the client of
/// that member.
public struct EtcdEndpoints: Sendable {
    /// The index of the member that answered last, shared by all copies.
    private final class Preference: Sendable {
        let index = Atomic<Int>(0)
    }

    /// The clients of the members in their original order.
    public let clients: [EtcdClient]
    private let preference = Preference()

    /// Creates a list of members, starting with the preferred one.
    public init(_ first: EtcdClient, _ others: [EtcdClient] = []) {
        clients = [first] + others
    }

    /// The member that is tried first.
    public var preferred: EtcdClient {
        clients[preference.index.load(ordering: .relaxed) % clients.count]
    }

    /// Sends one call.
    ///
    /// If a member cannot answer, the next one is tried.
    ///
    /// - Throws: the error of the last member.
    @discardableResult
    public func perform<Result: Sendable>(
        _ call: (EtcdClient) async throws(EtcdError) -> Result
    ) async throws(EtcdError) -> Result {
        try await perform(rounds: 1, call)
    }

    /// Sends one call and tries each member up to `rounds` times, with increasing pauses between the rounds.
    ///
    /// - Throws: the error of the last member, or `cancelled`.
    @discardableResult
    public func perform<Result: Sendable>(
        rounds: Int, _ call: (EtcdClient) async throws(EtcdError) -> Result
    ) async throws(EtcdError) -> Result {
        let backoff = Backoff(first: .milliseconds(50), cap: .seconds(2))
        var attempt = 0
        while true {
            let index = preference.index.load(ordering: .relaxed) % clients.count
            let client = clients[index]
            do {
                return try await call(client)
            } catch {
                attempt += 1
                guard error.mayRetryElsewhere, attempt < clients.count * max(rounds, 1) else { throw error }
            }
            // The next call starts with another member, unless another task has already changed the preference.
            _ = preference.index.compareExchange(
                expected: index, desired: (index + 1) % clients.count, ordering: .relaxed)
            if attempt % clients.count == 0 {
                do {
                    try await Task.sleep(for: backoff.delay(afterFailures: attempt / clients.count))
                } catch {
                    throw EtcdError(
                        .cancelled, "the caller cancelled the request", endpoint: client.endpoint.url, wasSent: .no)
                }
            }
        }
    }

    /// Closes idle connections to all members.
    public func close() {
        for client in clients { client.close() }
    }
}
