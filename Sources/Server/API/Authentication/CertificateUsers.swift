import Crypto
import Model
import Synchronization
import Transport

/// Identifies users by their client certificate, as Kubernetes does: the common name is the user, the organizations are
/// the groups.
final class CertificateUsers: Sendable {
    /// The largest number of cached certificates.
    private static let limit = 1_024

    /// The server's own authority; nil if its certificates are not accepted.
    private let authority: Certificate?
    /// Whether the server's authority signed a certificate, by fingerprint; cached because the check is expensive.
    private let known = Mutex<[String: Bool]>([:])
    private let epoch = Atomic(0)

    /// Creates the lookup with the server's own authority.
    init(authority: Certificate?) {
        self.authority = authority
    }

    /// The number of times that a client authority was removed; users who authenticated before must authenticate again.
    var trustEpoch: Int {
        get { epoch.load(ordering: .acquiring) }
        set { epoch.store(newValue, ordering: .releasing) }
    }

    /// Returns the user that a certificate identifies.
    ///
    /// - Throws: `.unauthorized` for a certificate that was not verified, is not for clients, or has no valid user
    ///   name.
    func requester(of certificate: HTTPClientCertificate, at now: Timestamp) throws(APIStatus) -> Requester {
        if let problem = certificate.problem {
            throw Authenticator.refusal("the client certificate is not accepted: \(problem)")
        }
        let expires = Timestamp(secondsSinceEpoch: certificate.notAfter)
        guard expires > now else { throw Authenticator.refusal("the client certificate has expired") }
        guard certificate.isForClients else {
            throw Authenticator.refusal("the certificate is not a client certificate (extended key usage clientAuth)")
        }
        guard let user = certificate.commonNames.first, certificate.commonNames.count == 1 else {
            throw Authenticator.refusal("the client certificate must have exactly one common name, the user name")
        }
        for name in [user] + certificate.organizations where !Self.isPossible(name) {
            throw Authenticator.refusal("a name in the client certificate is empty, too long or not printable")
        }
        // Another authority may name its own users, but must not create administrators of this server.
        let isOwn = isOwn(certificate)
        let isReserved = { (name: String) in
            name.hasPrefix("system:") || !isOwn && name.hasPrefix("lodestone:")
        }
        guard !isReserved(user) else {
            throw Authenticator.refusal(
                "the authority of this client certificate cannot authenticate the user \"\(user)\"")
        }
        return Requester(
            user: user, groups: certificate.organizations.filter { !isReserved($0) },
            credential: .certificate(
                fingerprint: certificate.fingerprint, trustEpoch: isOwn ? .max : certificate.trustEpoch),
            expires: expires)
    }

    private func isOwn(_ certificate: HTTPClientCertificate) -> Bool {
        if let found = known.withLock({ $0[certificate.fingerprint] }) { return found }
        let found = authority.map { (try? Certificate(pem: certificate.pem).isSigned(by: $0)) == true } ?? false
        known.withLock { known in
            if known.count >= Self.limit { known = [:] }
            known[certificate.fingerprint] = found
        }
        return found
    }

    private static func isPossible(_ name: String) -> Bool {
        (1...256).contains(name.utf8.count)
            && !name.unicodeScalars.contains { $0.properties.generalCategory == .control }
    }
}
