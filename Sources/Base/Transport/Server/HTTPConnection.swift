import Glibc
import Synchronization

/// A connection of a client, from its start to its end.
final class HTTPConnection: Sendable {
    /// What the server waits for on a connection.
    private enum Phase {
        /// The header of a request.
        case head(since: ContinuousClock.Instant, isFirst: Bool)
        /// The rest of a request.
        case body(since: ContinuousClock.Instant)
        /// Nothing, because the server is answering.
        case answer
    }

    /// The certificate of the client, stored separately because most clients have none.
    private indirect enum Certificate {
        case unread
        case absent
        case presented(HTTPClientCertificate)
    }

    private struct State {
        var phase: Phase
        var isClosed = false
        var certificate = Certificate.unread
        /// The credentials that the session has used, the current ones last.
        ///
        /// GnuTLS needs them until the session ends.
        var credentials: [MicroHTTPCredentials] = []
        /// The path of a request whose header is not complete yet.
        var path = ""
    }

    let address: String
    let network: String
    private let descriptor: Int32
    private let state: Mutex<State>

    init(address: String, network: String, descriptor: Int32) {
        self.address = address
        self.network = network
        self.descriptor = descriptor
        state = Mutex(State(phase: .head(since: .now, isFirst: true)))
    }

    /// Records the first line of a request.
    func lineReceived(_ target: String) {
        state.withLock { $0.path = String(target.utf8.prefix { $0 != UInt8(ascii: "?") }) ?? "" }
    }

    /// Records the complete header of a request.
    func headReceived() {
        state.withLock { state in
            state.phase = .body(since: .now)
            state.path = ""
        }
    }

    /// Returns and removes the path of a request whose header was never complete.
    func takePath() -> String {
        state.withLock { state in
            defer { state.path = "" }
            return state.path
        }
    }

    /// Records new credentials for the session.
    ///
    /// Returns false if it already uses them.
    func adopts(_ credentials: MicroHTTPCredentials) -> Bool {
        state.withLock { state in
            guard state.credentials.last !== credentials else { return false }
            state.credentials.append(credentials)
            // The certificate of the client must be verified again.
            state.certificate = .unread
            return true
        }
    }

    /// Records the complete body of a request.
    func requestReceived() {
        state.withLock { $0.phase = .answer }
    }

    /// Records the end of a request.
    ///
    /// Another one may follow.
    func requestEnded() {
        state.withLock { $0.phase = .head(since: .now, isFirst: false) }
    }

    /// Records that the file descriptor will be closed and must not be used any more.
    func closed() {
        state.withLock { $0.isClosed = true }
    }

    /// The client for a request.
    ///
    /// Its certificate is read and verified at the first request.
    func client(_ read: () -> HTTPClientCertificate?) -> HTTPServerClient {
        let certificate: HTTPClientCertificate?
        switch state.withLock(\.certificate) {
        case .presented(let known): certificate = known
        case .absent: certificate = nil
        case .unread:
            certificate = read()
            state.withLock { $0.certificate = certificate.map { .presented($0) } ?? .absent }
        }
        return HTTPServerClient(address: address, network: network, certificate: certificate)
    }

    /// Closes the connection of a client that takes too long to send a request.
    ///
    /// libmicrohttpd detects clients that send nothing. This check is for clients that send a byte from time to time.
    func check(_ options: HTTPServerOptions, at now: ContinuousClock.Instant) {
        state.withLock { state in
            guard !state.isClosed else { return }
            let isOverdue =
                switch state.phase {
                case .head(let since, isFirst: true): now - since > options.headTimeout
                case .head(let since, isFirst: false): now - since > options.idleTimeout + options.headTimeout
                case .body(let since): now - since > options.bodyTimeout
                case .answer: false
                }
            if isOverdue {
                shutdown(descriptor, Int32(SHUT_RDWR))
            }
        }
    }
}

final class HTTPConnections: Sendable {
    private struct State {
        var open: [ObjectIdentifier: HTTPConnection] = [:]
        var byNetwork: [String: Int] = [:]
        var credentials: MicroHTTPCredentials?
        /// The certificate authorities for clients after a replacement; nil before the first one.
        var authorities: String??
        var lastClosed: HTTPConnection?
    }

    private let state = Mutex(State())

    /// The current credentials; nil for those with which the server was started.
    var credentials: MicroHTTPCredentials? { state.withLock(\.credentials) }

    /// Replaces the certificate and the trusted authorities.
    ///
    /// Returns how many replacements removed an authority so far.
    func replaceCredentials(
        with tls: HTTPServerOptions.TLS, startedWith first: HTTPServerOptions.TLS?
    ) throws(HTTPServerError) -> Int {
        try state.withLock { (state) throws(HTTPServerError) in
            let former = state.authorities ?? first?.clientAuthoritiesPEM
            let isTrustKept = Self.blocks(former).isSubset(of: Self.blocks(tls.clientAuthoritiesPEM))
            let epoch = (state.credentials?.trustEpoch ?? 0) + (isTrustKept ? 0 : 1)
            guard let made = MicroHTTPCredentials(tls, trustEpoch: epoch) else { throw .unusableCertificate }
            state.credentials = made
            state.authorities = .some(tls.clientAuthoritiesPEM)
            return epoch
        }
    }

    /// The certificates in a PEM text, regardless of its formatting.
    private static func blocks(_ pem: String?) -> Set<String> {
        let parts = (pem ?? "").split(separator: "-----BEGIN CERTIFICATE-----")
        return Set(
            parts.compactMap { part in
                guard let end = part.firstRange(of: "-----END CERTIFICATE-----")?.lowerBound else { return nil }
                return part[..<end].filter { !$0.isWhitespace }
            })
    }

    /// Whether an address may open another connection.
    func accepts(_ address: String, _ network: String, _ options: HTTPServerOptions) -> Bool {
        let isLocal = network.hasPrefix("7f") && network.utf8.count == 8 || address == "::1"
        if isLocal, options.sparesLoopback { return true }
        return state.withLock { $0.byNetwork[network] ?? 0 } < options.connectionsPerAddress
    }

    func add(_ connection: HTTPConnection) {
        state.withLock { state in
            state.open[ObjectIdentifier(connection)] = connection
            state.byNetwork[connection.network, default: 0] += 1
        }
    }

    func remove(_ connection: HTTPConnection) {
        connection.closed()
        state.withLock { state in
            state.open[ObjectIdentifier(connection)] = nil
            let count = (state.byNetwork[connection.network] ?? 1) - 1
            state.byNetwork[connection.network] = count > 0 ? count : nil
            // The TLS session may end after this call, so its credentials are kept until the next connection closes.
            state.lastClosed = connection
        }
    }

    func check(_ options: HTTPServerOptions) {
        let now = ContinuousClock.now
        for connection in state.withLock({ Array($0.open.values) }) {
            connection.check(options, at: now)
        }
    }
}
