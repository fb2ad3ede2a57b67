import HTTP2

/// Creates the headers of a gRPC request (gRPC over HTTP/2, "Requests").
enum GRPCRequestHeaders {
    private static let common: HTTP2Headers = HTTP2Headers([
        ("content-type", "application/grpc+proto"), ("te", "trailers"), ("user-agent", "lodestone"),
    ])

    /// Creates the headers.
    ///
    /// - Throws: `GRPCError` if metadata is not a valid header. It does not contain the value, which may be a secret.
    static func make(
        _ endpoint: Endpoint, method: String, metadata: [(name: String, value: String)]
    ) throws(GRPCError) -> HTTP2Headers {
        var headers: HTTP2Headers = HTTP2Headers("POST", method, at: endpoint)
        headers.append(contentsOf: common)
        for (name, value) in metadata {
            guard HeaderLine.isValid(name, value) else {
                throw GRPCError(
                    code: .invalidArgument,
                    message:
                        "metadata \"\(name)\" is not a valid header: use letters in the name and no control characters",
                    endpoint: endpoint.url, wasSent: .no, isTransport: true, isIdempotent: false)
            }
            headers.append(name, value)
        }
        return headers
    }
}

extension HTTP2Headers {
    /// The fields with which each request begins.
    init(_ method: String, _ path: String, at endpoint: Endpoint) {
        self.init()
        append(":method", method)
        append(":scheme", endpoint.scheme.rawValue)
        append(":authority", endpoint.requestAuthority)
        append(":path", path)
    }
}
