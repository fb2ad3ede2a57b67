import Crypto
import Members
import Model
import Plans
import Store

/// The certificates of a source, from which a copy gets the trust of the same clients.
struct SourceCertificates: Equatable {
    /// The authorities that sign for the source, if their keys are known.
    var authority: IssuedCertificate?
    var successor: IssuedCertificate?
    /// The authorities whose client certificates the source accepts, each as PEM text.
    var accepted: [String] = []
    /// The certificate in the Secret of an Imported source, if its authority is among the accepted ones.
    var supplied: String?

    /// Reads the certificates of a source, as far as their Secrets exist.
    static func read(
        of record: EtcdCluster?, _ settings: SourceSettings, in namespace: String, _ store: RecordStore
    ) async throws -> SourceCertificates {
        if let name = settings.importedSecret,
            let secret = try await store.find(Secret.self, named: name, in: namespace)
        {
            return SourceCertificates(imported: secret)
        }
        guard let record, record.spec.provider == .local,
            let secret = try await store.find(Secret.self, named: record.authoritySecret, in: namespace),
            secret.metadata.ownerReferences.contains(where: { $0.uid == record.metadata.uid })
        else { return SourceCertificates(accepted: settings.authorities) }
        let book = CertificateBook(secret)
        return SourceCertificates(authority: book.authority, successor: book.successor, accepted: book.trusted)
    }

    /// Whether members at these addresses can use the supplied certificate themselves.
    func servesMembers(at addresses: [String]) -> Bool {
        guard let supplied, (try? Certificate(pem: supplied).servesMembers()) ?? false else { return false }
        return KnownCertificates.covers(supplied, addresses)
    }

    /// Makes a book sign with the authority of the source, and trust all that the source accepts.
    ///
    /// An authority of the book that is replaced stays trusted, because members and clients may use its certificates.
    func pass(to book: inout CertificateBook) {
        var others = book.former + accepted
        if let authority, authority != book.authority {
            others += [book.authority, book.successor].compactMap { $0?.certificatePEM }
            (book.authority, book.successor) = (authority, successor)
        }
        var known = Set([book.authority, book.successor].compactMap { $0?.certificatePEM })
        book.former = others.filter { known.insert($0).inserted }
    }
}

extension SourceCertificates {
    /// Reads the Secret of an Imported cluster.
    ///
    /// Its `ca.crt` verifies the members, and can be a public authority. It is trusted for clients only if it also signed
    /// the client certificate that the source accepts.
    init(imported secret: Secret) {
        let chain = PEM.certificates(secret.text("tls.crt") ?? "")
        let authorities = PEM.certificates(secret.text("ca.crt") ?? "")
        self.init()
        var signed = chain
        // An intermediate authority needs those above it.
        while let next = authorities.first(where: { candidate in
            !accepted.contains(candidate) && signed.contains { KnownCertificates.isSigned($0, by: candidate) }
        }) {
            accepted.append(next)
            signed.append(next)
        }
        supplied = accepted.isEmpty || secret.text("tls.key") == nil ? nil : chain.first
        guard let key = secret.text("ca.key") else { return }
        authority = accepted.first { (try? CertificateAuthority(certificatePEM: $0, privateKeyPEM: key)) != nil }
            .map { IssuedCertificate(certificatePEM: $0, privateKeyPEM: key) }
    }
}
