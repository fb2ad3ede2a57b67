public import Model
import Synchronization
public import Transport

/// A read-only client of etcd's v2 store, which members of etcd 3.4 provide if they run with `--enable-v2`.
///
/// Any member can answer. The member that answered last is tried first, and the next one if it cannot answer. The store
/// has its own users, separate from those of the v3 API. Credentials are sent as HTTP Basic.
///
/// Copies of the value share their connections and the state of the members.
public struct EtcdV2Client: Sendable {
    private final class Preference: Sendable {
        let index = Atomic<Int>(0)
    }

    /// The endpoints of the members in their original order.
    public let endpoints: [Endpoint]
    /// The time limit of a request.
    public let timeout: Duration
    /// The maximum size of a directory listing in bytes.
    ///
    /// etcd returns only whole directories.
    public let maximumListingByteCount: Int
    /// The clock of the members, derived from their answers.
    public let clock = EtcdV2Clock()

    private let clients: [HTTPClient]
    private let authorization: [(name: String, value: String)]
    private let preference = Preference()

    /// Creates a client.
    ///
    /// It sends no request yet.
    public init(
        engine: HTTPEngine, _ first: Endpoint, _ others: [Endpoint] = [], credentials: EtcdCredentials? = nil,
        timeout: Duration = .seconds(8), maximumListingByteCount: Int = 1 << 30, sharesConnection: Bool = false
    ) {
        endpoints = [first] + others
        self.timeout = timeout
        self.maximumListingByteCount = maximumListingByteCount
        clients = endpoints.map { HTTPClient(engine: engine, endpoint: $0, sharesConnection: sharesConnection) }
        authorization =
            credentials.map { credentials in
                let text = Base64.encode([UInt8]("\(credentials.user):\(credentials.password)".utf8))
                return [("Authorization", "Basic \(text)")]
            } ?? []
    }

    /// The URL of the member that is tried first.
    public var preferred: String { clients[current].endpoint.url }

    /// Reads a node.
    ///
    /// A directory contains its children, but not their content.
    ///
    /// - Parameters:
    ///   - path: the path of the node. A hidden node must be requested by its name.
    ///   - isQuorum: whether the member first ensures that it has all changes. This is a proposal in the raft log, so
    ///     do not use it for a whole tree. Otherwise the member may lag behind; `EtcdV2Answer.index` shows its state.
    ///   - isRecursive: whether the answer contains everything below the node. The member then needs several times its
    ///     size in memory.
    /// - Returns: the node, and the index of the member.
    /// - Throws: `EtcdV2Error`, with `keyNotFound` if the node does not exist.
    public func get(
        _ path: EtcdV2Path, isQuorum: Bool = false, isRecursive: Bool = false
    ) async throws(EtcdV2Error) -> EtcdV2Answer {
        let query = [isQuorum ? "quorum=true" : nil, isRecursive ? "recursive=true" : nil].compactMap { $0 }
        let target = path.escaped + (query.isEmpty ? "" : "?" + query.joined(separator: "&"))
        return try await perform { (client) throws(EtcdV2Error) in
            let response = try await send(target, to: client, timeout: timeout)
            guard let head = EtcdV2Head(response.head) else {
                throw malformed("an answer has no valid X-Etcd-Index", client)
            }
            let document = try json(response.body, client)
            guard let node = document["node"].flatMap(EtcdV2Node.init) else {
                throw malformed("an answer has no valid node", client)
            }
            return EtcdV2Answer(index: head.index, clusterID: head.clusterID, node: node)
        }
    }

    /// The index of the store and the ID of its cluster.
    ///
    /// - Throws: `EtcdV2Error`, with `disabled` if the member has no v2 store.
    public func index(isQuorum: Bool = false) async throws(EtcdV2Error) -> (index: UInt64, clusterID: ClusterID) {
        // The node does not exist, so the answer is very small. Its header contains the index.
        let target = "/v2/keys/_lodestone-asks-for-the-index" + (isQuorum ? "?quorum=true" : "")
        return try await perform { (client) throws(EtcdV2Error) in
            let response = try await answer(target, of: client, timeout: timeout)
            guard let head = EtcdV2Head(response.head), response.status == 200 || response.status == 404 else {
                throw EtcdV2Error(status: response.status, body: response.body, endpoint: client.endpoint.url)
            }
            return (head.index, head.clusterID)
        }
    }

    /// Closes idle connections.
    public func close() {
        for client in clients { client.close() }
    }

    private var current: Int { preference.index.load(ordering: .relaxed) % clients.count }

    /// Prefers another member from now on.
    package func turnAway(from url: String) {
        let index = current
        guard clients[index].endpoint.url == url else { return }
        _ = preference.index.compareExchange(
            expected: index, desired: (index + 1) % clients.count, ordering: .relaxed)
    }

    /// Sends a request to one member after the other until one answers.
    func perform<Result: Sendable>(
        _ call: (HTTPClient) async throws(EtcdV2Error) -> Result
    ) async throws(EtcdV2Error) -> Result {
        var attempt = 0
        while true {
            let client = clients[current]
            do {
                return try await call(client)
            } catch {
                attempt += 1
                guard error.isTransient else { throw error }
                turnAway(from: client.endpoint.url)
                guard attempt < clients.count else { throw error }
            }
        }
    }

    /// Creates a request without a body.
    func request(_ target: String, timeout: Duration) -> HTTPClientRequest {
        HTTPClientRequest(
            path: target, headers: authorization, timeout: timeout,
            maximumAnswerByteCount: maximumListingByteCount)
    }

    /// Sends a request and requires a successful answer.
    func send(
        _ target: String, to client: HTTPClient, timeout: Duration
    ) async throws(EtcdV2Error) -> HTTPClientResponse {
        let response = try await answer(target, of: client, timeout: timeout)
        guard response.status == 200 else {
            throw EtcdV2Error(status: response.status, body: response.body, endpoint: client.endpoint.url)
        }
        return response
    }

    /// Sends a request and accepts any answer.
    ///
    /// Also updates the clock of the server.
    private func answer(
        _ target: String, of client: HTTPClient, timeout: Duration
    ) async throws(EtcdV2Error) -> HTTPClientResponse {
        let sent = Timestamp.now
        do {
            let response = try await client.send(request(target, timeout: timeout))
            if let date = response.header("Date").flatMap(EtcdV2Clock.moment(httpDate:)) {
                clock.observe(date, sent: sent, received: Timestamp.now)
            }
            return response
        } catch {
            throw EtcdV2Error(error)
        }
    }

    func json(_ bytes: [UInt8], _ client: HTTPClient) throws(EtcdV2Error) -> Value {
        do {
            return try Value(json: bytes)
        } catch {
            throw malformed("an answer is not JSON: \(error)", client)
        }
    }

    func malformed(_ sentence: String, _ client: HTTPClient) -> EtcdV2Error {
        EtcdV2Error(.malformedResponse, sentence, endpoint: client.endpoint.url)
    }
}
