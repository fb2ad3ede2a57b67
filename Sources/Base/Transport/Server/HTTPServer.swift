import Glibc

/// An HTTP/1.1 server on one address, with or without TLS, that passes every request to one async handler.
///
/// It accepts requests as soon as it is created. ``run()`` does the regular work: it detects clients that left, sends
/// heartbeats on silent streams, and stops the server when its task is cancelled. Without ``run()`` a server never
/// stops.
///
/// libmicrohttpd handles the connections on one epoll thread. Handlers run as Swift tasks and need no thread while they
/// wait.
/// no thread.
public final class HTTPServer: Sendable {
    public let address: String
    /// The port of the server.
    ///
    /// If 0 was requested, the system selected it.
    public let port: UInt16
    private let daemon: MicroHTTPDaemon
    private let exchanges: HTTPExchanges

    /// Binds the address and starts the server.
    ///
    /// - Parameters:
    ///   - options: The address, the limits and the other options.
    ///   - handler: Answers a request. Its task is cancelled if the client leaves before the answer.
    /// - Throws: ``HTTPServerError``, for example if the port is in use.
    public init(
        options: HTTPServerOptions, handler: @escaping @Sendable (HTTPServerRequest) async -> HTTPServerResponse
    ) throws(HTTPServerError) {
        let socket = try ListeningSocket.open(address: options.address, port: options.port)
        address = options.address
        port = socket.port
        exchanges = HTTPExchanges(options: options, handler: handler)
        daemon = try MicroHTTPDaemon(listeningOn: socket.descriptor, port: socket.port, exchanges: exchanges)
    }

    /// The number of requests that are being received, answered or streamed.
    public var openRequests: Int { exchanges.count }

    /// Replaces the certificate and the trusted authorities of a running server.
    ///
    /// Open connections continue. A client certificate is verified again at the next request of its connection.
    ///
    /// - Parameter tls: The new certificates. They have no effect on a server without TLS.
    /// - Returns: How many replacements removed a client authority so far. Certificates that were verified earlier have
    ///   a lower ``HTTPClientCertificate/trustEpoch``.
    /// - Throws: ``HTTPServerError/unusableCertificate``. The old certificates then stay in use.
    public func replaceCertificates(_ tls: HTTPServerOptions.TLS) throws(HTTPServerError) -> Int {
        try exchanges.connections.replaceCredentials(with: tls, startedWith: exchanges.options.tls)
    }

    /// Checks the clients regularly until the task is cancelled, then stops the server.
    ///
    /// Stopping ends all streams immediately, waits up to ``HTTPServerOptions/stopGrace`` for unfinished answers, and
    /// closes every connection. Call it once.
    public func run() async {
        while !Task.isCancelled {
            // The sleep throws only if the task is cancelled, which the loop checks.
            try? await Task.sleep(for: exchanges.options.clientCheckInterval)
            exchanges.check()
        }
        let listener = daemon.refuseConnections()
        await exchanges.windDown()
        daemon.stop()
        if listener >= 0 {
            close(listener)
        }
    }
}
