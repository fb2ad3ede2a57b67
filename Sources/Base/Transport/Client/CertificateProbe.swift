/// Reads the certificates that a server sends.
public enum CertificateProbe {
    /// Opens a TLS connection, closes it, and returns the certificates of the server as PEM texts, its own first.
    ///
    /// The certificates are not verified. A server that requires a client certificate logs a rejected connection if the
    /// endpoint has none.
    ///
    /// - Parameters:
    ///   - endpoint: the endpoint, with https.
    ///   - timeout: the time limit, including the name resolution.
    ///   - engine: the engine that runs the probe, so that no thread is blocked.
    /// - Returns: the chain; empty if the connection is not encrypted.
    /// - Throws: `HTTPClientError` if the server cannot be reached or ends the handshake.
    public static func read(
        _ endpoint: Endpoint, timeout: Duration, on engine: HTTPEngine
    ) async throws(HTTPClientError) -> [String] {
        try await TCPProbe.open(endpoint.withoutVerification, timeout: timeout, on: engine).certificates
    }
}
