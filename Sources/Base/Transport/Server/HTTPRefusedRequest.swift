/// A request that the server rejected without calling its handler.
public struct HTTPRefusedRequest: Sendable {
    /// The method of the request; empty if the server did not receive it.
    public let method: String
    /// The path of the request without the query; empty if the server did not receive it.
    public let rawPath: String
    /// The user agent of the client; empty if the server did not receive it.
    public let agent: String
    /// The client.
    ///
    /// It has no certificate here if the header was not complete.
    public let client: HTTPServerClient
    /// The status code of the answer.
    public let status: Int
    public let reason: String

    /// Creates a rejected request, also for tests.
    public init(
        method: String, rawPath: String, agent: String = "", client: HTTPServerClient, status: Int, reason: String
    ) {
        self.method = method
        self.rawPath = rawPath
        self.agent = agent
        self.client = client
        self.status = status
        self.reason = reason
    }

    /// Creates a rejected request from its header.
    init(_ head: HTTPRequestHead, status: Int, reason: String) {
        method = head.method
        rawPath = head.rawPath
        agent = head.headers.first { $0.isNamed("user-agent") }?.value ?? ""
        client = head.client
        self.status = status
        self.reason = reason
    }

    /// Creates a rejected request without a complete header.
    ///
    /// At most its path is known.
    init(path: String, from connection: HTTPConnection, status: Int) {
        method = ""
        rawPath = path
        agent = ""
        client = HTTPServerClient(address: connection.address, network: connection.network)
        self.status = status
        reason = "the request head is too large or malformed"
    }
}
