/// An error of a gRPC call.
public struct GRPCError: Error, Sendable, Hashable, CustomStringConvertible {
    public let code: GRPCCode
    /// The message of the server, or a description of the connection problem.
    public let message: String
    public let endpoint: String
    /// Whether the request reached the server.
    public let wasSent: Sent
    /// Whether the server sent no status, so that the client created the code and the message.
    public let isTransport: Bool
    /// Whether the TLS verification of the client or the server failed.
    public let isOfTrust: Bool
    /// Whether the request can be sent again, here or to another server, without a second effect.
    ///
    /// This is always possible if the request was not sent. If it was or may have been sent, it must be idempotent and
    /// the error temporary: the server was unavailable or did not answer in time, or the connection broke.
    public let isRetryable: Bool

    /// Creates an error and determines whether the request can be sent again.
    public init(
        code: GRPCCode, message: String, endpoint: String, wasSent: Sent, isTransport: Bool,
        isOfTrust: Bool = false, isIdempotent: Bool
    ) {
        self.code = code
        self.message = message
        self.endpoint = endpoint
        self.wasSent = wasSent
        self.isTransport = isTransport
        self.isOfTrust = isOfTrust
        self.isRetryable =
            switch (wasSent, code) {
            case (_, .cancelled), (_, .invalidArgument): false
            case (.no, _): true
            case (_, .unavailable), (_, .deadlineExceeded): isIdempotent
            case (_, .unknown), (_, .internal): isIdempotent && isTransport
            default: false
            }
    }

    /// A sentence with the endpoint, the message and the code.
    public var description: String {
        let doubt = isTransport && wasSent == .unknown ? "; the request may have taken effect" : ""
        return "\(endpoint): \(message) (\(code)\(doubt))"
    }
}
