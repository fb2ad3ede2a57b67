/// An HTTP/1.1 request; gRPC calls use `GRPCChannel`.
public struct HTTPClientRequest: Sendable {
    /// The method in capital letters.
    public var method: String
    /// The path and the query, percent-encoded, starting with `/`.
    public var path: String
    /// Additional header fields.
    ///
    /// `Host`, `Content-Length` and `User-Agent` are added automatically.
    public var headers: [(name: String, value: String)]
    /// The body; nil if there is none.
    public var body: [UInt8]?
    /// The time limit of the request, including the wait for a free connection.
    ///
    /// For a stream it applies until the header of the answer arrives. For a call with `idleTimeout` it applies until
    /// the request is sent.
    public var timeout: Duration
    /// The longest time without progress in either direction.
    ///
    /// If it is nil, a stream has no limit and a call has its `timeout`.
    public var idleTimeout: Duration?
    /// Whether the body is sent only after the server accepted the header (RFC 9110 section 10.1.1).
    ///
    /// Use it for bodies of megabytes: the client then receives an error answer instead of a broken connection. If the
    /// server does not react, the body is sent after one second.
    public var awaitsPermission: Bool
    /// Whether the request can be sent twice without harm.
    ///
    /// The initial value depends on the method (RFC 9110 section 9.2.2): it is false only for POST, PATCH and CONNECT.
    public var isIdempotent: Bool
    /// The maximum size of the answer's body in bytes.
    ///
    /// Streams have no limit.
    public var maximumAnswerByteCount: Int
    /// Whether the response has the `certificates` of the server.
    public var readsCertificates: Bool = false
    /// Whether a connection of HTTP/1.1 ends after the answer.
    public var endsConnection: Bool = false

    public init(
        method: String = "GET", path: String, headers: [(name: String, value: String)] = [], body: [UInt8]? = nil,
        timeout: Duration = .seconds(10), idleTimeout: Duration? = nil, awaitsPermission: Bool = false,
        maximumAnswerByteCount: Int = 64 << 20
    ) {
        self.method = method
        self.path = path
        self.headers = headers
        self.body = body
        self.timeout = timeout
        self.idleTimeout = idleTimeout
        self.awaitsPermission = awaitsPermission
        self.isIdempotent = ["GET", "HEAD", "PUT", "DELETE", "OPTIONS", "TRACE"].contains(method)
        self.maximumAnswerByteCount = maximumAnswerByteCount
    }

    /// The request in the form of the engine.
    func transferRequest(_ kind: TransferRequest.Kind) throws(HTTPClientError.Invalid) -> TransferRequest {
        guard !method.isEmpty, method.utf8.allSatisfy({ UInt8(ascii: "A")...UInt8(ascii: "Z") ~= $0 }) else {
            throw .init(sentence: "the method \"\(method)\" must consist of capital letters")
        }
        guard path.first == "/", path.utf8.allSatisfy({ 0x21...0x7e ~= $0 && $0 != UInt8(ascii: "#") }) else {
            throw .init(sentence: "the path \"\(path)\" must begin with / and be percent-encoded")
        }
        // Empty fields prevent libcurl from sending its own.
        var lines = [awaitsPermission && body != nil ? "Expect: 100-continue" : "Expect:"]
        if !headers.contains(where: { $0.name.lowercased() == "content-type" }) {
            lines.append("Content-Type:")
        }
        if endsConnection { lines.append("Connection: close") }
        for (name, value) in headers {
            guard let line = HeaderLine.make(name, value) else {
                throw .init(sentence: "the header \"\(name)\" has characters that are not allowed")
            }
            lines.append(line)
        }
        // Servers expect a length with these methods, even if it is 0.
        let content = body ?? (["POST", "PUT", "PATCH"].contains(method) ? [] : nil)
        // Only a body that the observer supplies in parts shows the progress of an upload.
        let isSupplied = kind == .call && idleTimeout != nil && content?.isEmpty == false
        return TransferRequest(
            kind: kind, method: method, path: path, headers: lines,
            body: content.map { isSupplied ? .streamed(byteCount: $0.count) : .bytes(PinnedBody($0)) } ?? .none,
            deadline: .after(timeout),
            idleTimeout: idleTimeout?.limited, isIdempotent: isIdempotent, readsCertificates: readsCertificates)
    }
}
