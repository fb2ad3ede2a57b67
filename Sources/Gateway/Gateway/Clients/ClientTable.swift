import Crypto
import Glibc
import HTTP2
import Model
import Synchronization
import Telemetry

/// Accepts the connections of clients, and keeps them.
final class ClientTable {
    private unowned let loop: GatewayLoop
    private let shared: SharedListener
    private var listener: Listener?
    private var connections: [Int32: ClientConnection] = [:]
    private let limit: Int
    private var isRefusing: Bool = false
    /// The failed handshakes that were logged since `loggedSince`; clients retry many times a second.
    private var logged: Set<String> = []
    private var loggedSince: Int64 = 0
    /// When a client last closed its connection; one that connects only briefly is in no count.
    private(set) var lastDeparture: Int64?

    init(loop: GatewayLoop, listener: SharedListener) {
        (self.loop, shared) = (loop, listener)
        self.listener = listener.current.withLock { $0 }
        var files = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files)
        // The rest is for the connections to members, and for the files of the process.
        let open = Int(clamping: files.rlim_cur)
        limit = min(loop.bounds.connections, open - min(open / 4, 2048))
    }

    var count: Int { connections.count }
    var all: [ClientConnection] { Array(connections.values) }

    func listen() {
        if let listener { loop.watch(listener.descriptor, for: (reads: true, writes: false)) }
    }

    func stopListening() {
        guard let listener = listener.take() else { return }
        shared.current.withLock { $0 = nil }
        loop.forget(listener.descriptor)
        listener.close()
    }

    /// Accepts some of the connections that wait; few in one turn, because each costs a handshake.
    func accept() {
        guard let listener else { return }
        for _ in 0..<16 {
            let (descriptor, address) = listener.accept()
            guard descriptor >= 0 else {
                guard [EMFILE, ENFILE, ENOMEM, ENOBUFS].contains(errno) else { return }
                // The listener stays readable, and would keep the loop busy.
                loop.forget(listener.descriptor)
                return loop.at(loop.now + 100 * .millisecond) { [unowned self] in listen() }
            }
            let tls = loop.setup.server.flatMap { try? TLSSession($0) }
            guard count < limit, tls != nil || loop.setup.server == nil else {
                if !isRefusing {
                    loop.logger.warning(
                        "The gateway refuses connections",
                        ["connections": .integer(Int64(count)), "limit": .integer(Int64(limit))])
                }
                isRefusing = true
                _ = close(descriptor)
                continue
            }
            connections[descriptor] = ClientConnection(
                loop: loop, descriptor: descriptor, tls: tls, address: address.host)
        }
    }

    func remove(_ connection: ClientConnection) {
        connections[connection.descriptor] = nil
        if connection.hasGreeted { lastDeparture = loop.now }
    }

    /// Logs a failed handshake: each cause once a minute for each client, and at most 20 in a minute.
    func noteFailure(_ failure: TLSFailure, of address: TrafficAddress) {
        if loop.now - loggedSince > 60 * .second { (logged, loggedSince) = ([], loop.now) }
        guard logged.count < 20, logged.insert("\(address) \(failure.detail)").inserted else { return }
        loop.logger.warning(
            failure.kind == .untrusted
                ? "The gateway refuses the certificate of a client" : "The TLS handshake with a client failed",
            ["client": .text("\(address)"), "reason": .text(failure.sentence)])
    }

    func retire() {
        stopListening()
        for connection in all { connection.shutDown() }
    }

    /// Called once a second.
    func tick() {
        if count < limit * 9 / 10 { isRefusing = false }
        let overdue = loop.now - loop.bounds.greeting.clampedNanoseconds
        for connection in connections.values where !connection.hasGreeted && connection.openedAt < overdue {
            connection.close()
        }
    }

    /// Ends the connections that the present configuration would not accept.
    ///
    /// Their calls under way get a few seconds. All other connections stay, whatever has changed.
    func verifyAgain(after former: GatewayConfiguration) {
        let next = loop.configuration
        guard let tls = next.tls, tls != former.tls || !former.requiresClientCertificate else { return }
        let trusted = Self.certificates(in: tls.authorities)
        let wasStrict = former.tls != nil && former.requiresClientCertificate
        let hasLostAuthority = !Self.certificates(in: former.tls?.authorities ?? "").allSatisfy(trusted.contains)
        let isStricter = next.requiresClientCertificate && (!wasStrict || hasLostAuthority)
        guard former.tls == nil || isStricter else { return }
        var verdicts: [String: Bool] = [:]
        for connection in all {
            if let pem = connection.tls?.peerCertificatePEM {
                if verdicts[pem] == nil, let leaf = try? Certificate(pem: pem) {
                    verdicts[pem] = trusted.contains { (try? leaf.isSigned(by: $0)) == true }
                }
                if verdicts[pem] == true { continue }
            }
            connection.shutDown()
            loop.at(loop.now + 5 * .second) { [weak connection] in connection?.close() }
        }
    }

    private static func certificates(in pem: String) -> [Certificate] {
        let (start, end) = ("-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----")
        return pem.split(separator: end).compactMap { part in
            part.firstRange(of: start).flatMap { try? Certificate(pem: part[$0.lowerBound...] + end + "\n") }
        }
    }
}
