import Crypto
import Etcd
import Members
import Model
import Observers
import Plans
import Store

/// Reads the certificates of a cluster from its Secrets, and issues those that are due; it stores nothing.
struct CertificateReader {
    let store: RecordStore
    let access: ClusterAccess

    /// The certificates that the cluster needs now.
    ///
    /// - Throws: `AccessProblem` if a Secret cannot be used; `CryptoError`.
    func facts(of cluster: EtcdCluster, at now: Timestamp) async throws -> CertificateFacts {
        var (book, facts) = (try await book(of: cluster) ?? CertificateBook(), CertificateFacts())
        let peers = await peerSources(of: cluster)
        let issuer: CertificateIssuer = Self.issuer(from: try await source(of: cluster), for: cluster, peers, at: now)
        if case .supplied(_, let own) = issuer.source {
            facts.objection =
                peers.objection(of: cluster.plannedMembers) { KnownCertificates.covers(own.certificatePEM, [$0]) } ?? ""
        }
        // The first certificates of a restored cluster are issued before its data shows that it needs a user.
        if issuer.source == .own, issuer.clients[""] == "root", let general = book.clients[""],
            try !Certificate(pem: general.certificatePEM).subject.contains("CN=root")
        {
            book.clients[""] = nil
        }
        let former = Set(book.clients.keys)
        facts.news = try issuer.update(&book)
        facts.formerUsers = former.subtracting(book.clients.keys).sorted()
        (facts.book, facts.trusted, facts.trust) = (book.texts, book.trusted.joined(), book.trust)
        (facts.members, facts.clients) = (
            book.members, book.clients.mapValues { ($0.certificatePEM, $0.privateKeyPEM) }
        )
        facts.authorityExpires = book.authority?.expires
        facts.expires = (Array(book.members.values) + book.clients.values.map(\.certificatePEM))
            .compactMap { Timestamp(endOf: $0) }.min()
        return facts
    }

    /// The stored certificates; nil if there are none.
    func book(of cluster: EtcdCluster) async throws -> CertificateBook? {
        let secrets = OwnedSecrets(store: store, cluster: cluster)
        if let secret = try await secrets.find(cluster.authoritySecret) { return CertificateBook(secret) }
        guard let client = try await secrets.find(cluster.clientSecret), let trusted = client.text("ca.crt") else {
            return nil
        }
        // A person deleted the Secret: a new authority replaces the old one, which stays trusted meanwhile.
        var book = CertificateBook()
        book.trusted = PEM.certificates(trusted)
        if let certificate = client.text("tls.crt"), let key = client.text("tls.key") {
            book.clients[""] = IssuedCertificate(certificatePEM: certificate, privateKeyPEM: key)
        }
        return book
    }

    /// The stored certificates with those of new members, without the source that the spec names.
    func completed(_ stored: CertificateBook, for cluster: EtcdCluster, at now: Timestamp) async throws(CryptoError)
        -> CertificateBook
    {
        var book: CertificateBook = stored
        _ = try Self.issuer(from: .unchanged, for: cluster, await peerSources(of: cluster), at: now).update(&book)
        return book
    }

    private static func issuer(
        from source: CertificateIssuer.Source, for cluster: EtcdCluster, _ peers: PeerSources, at now: Timestamp
    ) -> CertificateIssuer {
        CertificateIssuer(
            source: source, members: CertificateStep.subjects(of: cluster, peers),
            clients: CertificateStep.clients(of: cluster), organization: String(cluster.metadata.name.prefix(64)),
            lifetimes: CertificateSchedule.Lifetimes.usual, now: now)
    }

    private func peerSources(of cluster: EtcdCluster) async -> PeerSources {
        var sources: [String: [String]] = [:]
        for host in Set(cluster.hostedMembers.map(\.hostName)) {
            // A record that cannot be read must not stop the renewal of certificates.
            sources[host] = (try? await store.find(EtcdHost.self, named: host))?.status.sourceAddresses
        }
        return PeerSources(byHost: sources)
    }

    private func source(of cluster: EtcdCluster) async throws -> CertificateIssuer.Source {
        guard let tls = cluster.spec.tls else { return .unchanged }
        guard let reference = tls.secretRef else { return .own }
        func problem(_ reason: String, _ text: String) -> AccessProblem {
            AccessProblem(
                reason: reason,
                description: "spec.tls.secretRef: Secret \"\(reference.name)\" in namespace "
                    + "\"\(cluster.metadata.namespace)\" \(text)")
        }
        guard let secret = try await access.secrets(of: cluster).find(reference.name) else {
            throw problem("SecretMissing", "does not exist; create it")
        }
        if let text = secret.encodingProblem(of: ["ca.crt", "tls.crt", "tls.key"]) {
            throw problem("SecretInvalid", text)
        }
        guard let authorities = secret.text("ca.crt"), let own = secret.text("tls.crt"),
            let key = secret.text("tls.key")
        else { throw problem("SecretIncomplete", "needs ca.crt, tls.crt and tls.key, because members use them") }
        let texts = SuppliedCredentials(
            authority: ("ca.crt", authorities), certificate: ("tls.crt", own), key: ("tls.key", key))
        if let reason = texts.problem { throw problem("SecretInvalid", "cannot be used: \(reason)") }
        let certificate = try Certificate(pem: own)
        let all = Set(CertificateStep.subjects(of: cluster).flatMap(\.hosts))
        // The Secret for clients has the full name of a Service, and many authorities refuse the short ones.
        let hosts = all.subtracting(["localhost"] + all.flatMap { PodNames.serviceHosts(ofPodAt: $0).dropLast() })
        for host in hosts.sorted() where try !certificate.covers(host: host) {
            throw problem(
                "SecretInvalid",
                "cannot be used: tls.crt is not valid for \(host); issue it with this subject alternative name")
        }
        guard try certificate.servesMembers() else {
            throw problem(
                "SecretInvalid",
                "cannot be used: tls.crt must allow serverAuth and clientAuth, because members also connect to each "
                    + "other with it")
        }
        return .supplied(
            authorities: PEM.certificates(authorities), IssuedCertificate(certificatePEM: own, privateKeyPEM: key))
    }
}
