import Crypto
import Model
import Synchronization
import Transport

/// Reads the certificates that members serve, and remembers them.
///
/// A member whose peer port does not accept the controller's client certificate logs each attempt, and certificates
/// change rarely. So the certificate of a peer port is read once an hour, or in each round if it expires soon.
final class ServedCertificates: Sendable {
    private static let lifetime = Duration.seconds(3600)
    private static let soon = Duration.seconds(60 * 86_400)

    private struct Entry {
        let certificate: ServedCertificate
        let end: ContinuousClock.Instant
    }

    private struct State {
        var entries: [String: Entry] = [:]
        var nextSweep: ContinuousClock.Instant = .now
    }

    private let known: Mutex<State> = Mutex(State())

    /// The certificate of a port; not asked for if the endpoint has no TLS.
    func read(_ endpoint: Endpoint, isPeerPort: Bool = false, timeout: Duration, on engine: HTTPEngine) async
        -> Evidence<ServedCertificate>
    {
        guard endpoint.scheme == .https else { return .notAsked }
        let now = ContinuousClock.now
        let entry: Entry? = known.withLock { known in
            if now >= known.nextSweep {
                known = State(entries: known.entries.filter { $0.value.end > now }, nextSweep: now + Self.lifetime)
            }
            return known.entries[endpoint.url]
        }
        if let entry, entry.end > now { return .answered(entry.certificate) }
        // A handshake that is cut off is an error in the log of the member.
        guard timeout >= .seconds(1) else {
            return .failed(EvidenceFailure(.timeout, "the time limit of the inspection passed before"))
        }
        let chain: [String]
        do {
            chain = try await CertificateProbe.read(endpoint, timeout: timeout, on: engine)
        } catch {
            return .failed(EvidenceFailure(error.kind == .deadlineExceeded ? .timeout : .other, error.message))
        }
        guard let certificate = ServedCertificate(chain: chain) else {
            return .failed(EvidenceFailure(.other, "\(endpoint.url) sent no certificate"))
        }
        let first = min(certificate.expires, certificate.authorityExpires ?? certificate.expires)
        if isPeerPort, first - .now > Self.soon {
            known.withLock { $0.entries[endpoint.url] = Entry(certificate: certificate, end: now + Self.lifetime) }
        }
        return .answered(certificate)
    }
}

extension ServedCertificate {
    /// The times of the PEM texts that a server sent, its own first; nil without a certificate.
    init?(chain texts: [String]) {
        let chain: [Certificate] = texts.compactMap { try? Certificate(pem: $0) }
        guard let own = chain.first else { return nil }
        let authority: ServedCertificate? = chain.dropFirst().min { $0.notAfter < $1.notAfter }.map {
            ServedCertificate($0)
        }
        self.init(own)
        (authorityNotBefore, authorityExpires) = (authority?.notBefore, authority?.expires)
    }

    /// The times of a certificate, without those of its authority.
    init(_ certificate: Certificate) {
        func time(_ moment: Duration) -> Timestamp { Timestamp(secondsSinceEpoch: moment.components.seconds) }
        self.init(notBefore: time(certificate.notBefore), expires: time(certificate.notAfter))
    }
}
