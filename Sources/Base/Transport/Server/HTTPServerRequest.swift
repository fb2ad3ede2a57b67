/// An HTTP request with its complete body.
public struct HTTPServerRequest: Sendable {
    /// The original method, for example `GET`.
    ///
    /// Methods are case-sensitive.
    public let method: String
    /// The segments of the path, each percent-decoded.
    ///
    /// `/a/b%2Fc/` becomes `["a", "b/c"]`: an escaped slash is not a separator. Empty segments from doubled or trailing
    /// slashes are left out.
    public let path: [String]
    /// The original path, still escaped and without the query, for logs.
    public let rawPath: String
    /// The query items in order, percent-decoded.
    ///
    /// An item without `=` has an empty value.
    public let query: [HTTPServerField]
    /// The header fields in their original order.
    public let headers: [HTTPServerField]
    /// The body; empty if there is none.
    public let body: [UInt8]
    public let client: HTTPServerClient

    /// Creates a request, also for tests of handlers.
    ///
    /// - Parameters:
    ///   - method: The method, for example `GET`.
    ///   - path: The decoded segments.
    ///   - rawPath: The original path; the default is built from the segments.
    ///   - query: The decoded query items.
    ///   - headers: The header fields.
    ///   - body: The complete body.
    ///   - client: The client.
    public init(
        method: String, path: [String], rawPath: String? = nil, query: [HTTPServerField] = [],
        headers: [HTTPServerField] = [], body: [UInt8] = [], client: HTTPServerClient = HTTPServerClient()
    ) {
        self.method = method
        self.path = path
        self.rawPath = rawPath ?? "/" + path.joined(separator: "/")
        self.query = query
        self.headers = headers
        self.body = body
        self.client = client
    }

    /// The first query item with exactly this name; nil if there is none.
    public func query(_ name: String) -> String? {
        query.first { $0.name == name }?.value
    }

    /// The first header with this name, ignoring the case; nil if there is none.
    public func header(_ name: String) -> String? {
        headers.first { $0.isNamed(name) }?.value
    }

    /// All headers with this name in order, ignoring the case.
    public func headers(_ name: String) -> [String] {
        headers.filter { $0.isNamed(name) }.map(\.value)
    }
}
