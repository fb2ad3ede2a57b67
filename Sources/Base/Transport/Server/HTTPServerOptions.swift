/// The address and the limits of an HTTP server.
public struct HTTPServerOptions: Sendable {
    /// The certificates and the key for TLS, as PEM texts.
    public struct TLS: Sendable, Equatable {
        /// The certificate of the server, followed by its intermediate authorities if there are any.
        public var certificatePEM: String
        /// The unencrypted private key of the certificate.
        public var privateKeyPEM: String
        /// The trusted authorities for client certificates; nil to request no client certificates.
        ///
        /// A client certificate is optional. If there is one, it is passed to the handler, verified or not.
        public var clientAuthoritiesPEM: String?

        public init(certificatePEM: String, privateKeyPEM: String, clientAuthoritiesPEM: String? = nil) {
            self.certificatePEM = certificatePEM
            self.privateKeyPEM = privateKeyPEM
            self.clientAuthoritiesPEM = clientAuthoritiesPEM
        }
    }

    /// The IP address of the server, IPv4 or IPv6.
    ///
    /// The default is the loopback address.
    public var address = "127.0.0.1"
    /// The TCP port of the server; 0 lets the system select a free port.
    public var port: UInt16 = 0
    /// The options for TLS; nil for plain HTTP.
    public var tls: TLS?
    /// The maximum number of open connections.
    ///
    /// Further connections are closed without an answer.
    public var connectionLimit = 8_192
    /// The maximum number of open connections for each IPv4 address or IPv6 /64 network.
    ///
    /// Further connections are closed.
    public var connectionsPerAddress = 1_024
    /// Whether this limit excludes connections from this machine, because all of its users share an address.
    public var sparesLoopback = true
    /// The memory in bytes for the request line, the header fields and the write buffer of one connection.
    ///
    /// The header of a request must fit, with 64 bytes for each header field and query item and 1.5 KiB for the header
    /// of the answer. Otherwise the answer is 414 or 431. The value is small because each of thousands of watch streams
    /// needs this memory.
    public var connectionMemory = 6_144
    /// The maximum size of a request body in bytes.
    ///
    /// A larger one is answered with 413.
    public var bodyLimit = 4 << 20
    /// The paths that have another limit than ``bodyLimit``.
    public var bodyLimitsByPath: [String: Int] = [:]
    /// How long a connection may make no progress before it is closed, in whole seconds.
    ///
    /// Streams without data and requests that wait for their answer are not affected.
    public var idleTimeout: Duration = .seconds(60)
    /// The time limit for the header of a connection's first request, including the TLS handshake.
    ///
    /// For later requests it is added to ``idleTimeout``.
    public var headTimeout: Duration = .seconds(20)
    /// The time limit for the body of a request.
    public var bodyTimeout: Duration = .seconds(60)
    /// The maximum total size of all request bodies in memory.
    ///
    /// Further requests are answered with 503.
    public var bodyMemory = 256 << 20
    /// The maximum total size of large answers that clients have not received yet.
    ///
    /// Further reads with a large answer are answered with 503 and `Retry-After`.
    public var answerMemory = 128 << 20
    /// How long a client may read nothing of a large answer while this memory is full.
    ///
    /// Then it is disconnected.
    public var answerPause: Duration = .seconds(5)
    /// Creates the answer to a request that is rejected without the handler: it is too large or malformed, or the
    /// server stops.
    public var refusal: @Sendable (_ status: Int, _ reason: String) -> HTTPServerResponse = {
        .text($1, status: $0)
    }
    /// Receives each request that was rejected without the handler.
    ///
    /// It runs on the thread that serves all connections, so it must not block.
    public var refused: @Sendable (HTTPRefusedRequest) -> Void = { _ in }
    /// How often the server checks for clients that left during a stream or an unfinished request.
    public var clientCheckInterval: Duration = .seconds(1)
    /// The number of checks without data after which a stream sends a heartbeat.
    public var checksPerHeartbeat = 10
    /// How long a stopping server waits for unfinished answers.
    public var stopGrace: Duration = .seconds(5)

    /// Creates options for plain HTTP on a free port of the loopback address.
    public init() {}
}
