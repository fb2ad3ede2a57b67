import Crypto
import Members
import Model

/// What the Secrets of a cluster give to a gateway.
struct ClusterCredentials {
    /// The authority that signs for the cluster; nil if its key is not known.
    var signer: IssuedCertificate?
    /// Whether members and clients trust the signer; a new one takes over only then.
    var isSignerTrusted: Bool = true
    /// The authorities whose client certificates the members accept.
    var accepted: [String] = []
    /// The client certificates that exist already, by common name.
    var held: [String: IssuedCertificate] = [:]
    /// Whether the members ask clients for a certificate.
    var verifiesClients: Bool = false

    /// Creates the credentials of a cluster without TLS.
    init() {}

    /// Reads the certificates of a Local cluster.
    init(_ book: CertificateBook) {
        (signer, accepted, verifiesClients) = (book.authority, book.trusted, true)
        for (_, pair) in book.clients.sorted(by: { $0.key < $1.key }) { held[pair.commonName] = pair }
        guard let signer, let general = book.clients[""] else { return }
        isSignerTrusted = KnownCertificates.isSigned(general.certificatePEM, by: signer.certificatePEM)
    }

    init(imported secret: Secret) {
        if let own = IssuedCertificate(in: secret) {
            let source = SourceCertificates(imported: secret)
            (signer, accepted, held, verifiesClients) = (source.authority, source.accepted, [own.commonName: own], true)
        } else if let key = secret.text("ca.key") {
            signer = PEM.certificates(secret.text("ca.crt") ?? "")
                .first { (try? CertificateAuthority(certificatePEM: $0, privateKeyPEM: key)) != nil }
                .map { IssuedCertificate(certificatePEM: $0, privateKeyPEM: key) }
        }
    }
}

extension IssuedCertificate {
    /// Reads `tls.crt` and `tls.key` of a Secret; nil if one is missing.
    init?(in secret: Secret, named name: String = "tls") {
        guard let certificate = secret.text("\(name).crt"), let key = secret.text("\(name).key") else { return nil }
        self.init(certificatePEM: certificate, privateKeyPEM: key)
    }

    /// The name as which etcd logs the owner in; empty if the certificate has none.
    var commonName: String { KnownCertificates.commonName(of: certificatePEM) }
}
