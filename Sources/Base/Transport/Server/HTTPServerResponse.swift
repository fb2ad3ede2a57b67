public struct HTTPServerResponse: Sendable {
    public enum Body: Sendable {
        /// Complete content. The server also sends its length.
        case bytes([UInt8])
        /// Content that is produced while it is sent.
        case stream(HTTPServerStream)
    }

    /// The status code, for example 200.
    public var status: Int
    /// The header fields.
    ///
    /// The server adds `Date`, `Content-Length` or `Transfer-Encoding`, and `Connection`.
    public var headers: [HTTPServerField]
    public var body: Body

    public init(status: Int, headers: [HTTPServerField] = [], body: Body = .bytes([])) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// Creates a response with plain text and a line feed at its end.
    public static func text(_ text: String, status: Int = 200) -> HTTPServerResponse {
        HTTPServerResponse(
            status: status, headers: [HTTPServerField("Content-Type", "text/plain; charset=utf-8")],
            body: .bytes(Array(text.utf8) + [UInt8(ascii: "\n")]))
    }
}
