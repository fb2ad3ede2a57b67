import Crypto
import Members
import Model
import Plans

/// Brings the certificates of a gateway up to date, without access to records or hosts.
struct GatewayIssuer {
    /// The common name of the certificate that clients see; no user has it.
    private static let serverName: String = "lodestone gateway"

    let gateway: EtcdGateway
    let cluster: EtcdCluster
    let credentials: ClusterCredentials
    var supplied: SuppliedGatewayCertificates = SuppliedGatewayCertificates()
    var lifetimes: CertificateSchedule.Lifetimes = .usual
    let now: Timestamp

    // MARK: Towards the members

    /// The certificates for connections to the members by common name; the book keeps those that had to be issued.
    ///
    /// etcd logs a client in by the name of its certificate, so a name is never used for a client with another one.
    func users(_ book: inout GatewayBook) throws(CryptoError) -> [String: IssuedCertificate] {
        let former = book.users
        book.users = [:]
        guard credentials.verifiesClients || !supplied.users.isEmpty else { return [:] }
        guard let signer = credentials.signer else { return credentials.held.merging(supplied.users) { $1 } }
        // Supplied certificates may come from the authority of a former cluster.
        let names = Set([""] + (gateway.spec.tls?.users ?? []) + supplied.users.keys)
        for name in names where credentials.held[name] == nil {
            book.users[name] = try certificate(for: name, from: signer, keeping: former[name])
        }
        return credentials.held.merging(book.users) { $1 }
    }

    // MARK: Towards the clients

    /// Updates the certificate that clients see, and the authorities that verify them.
    ///
    /// - Throws: `AccessProblem` if they cannot be had, which leaves the book unchanged; `CryptoError`.
    func updateFront(_ stored: inout GatewayBook) throws {
        var book = stored
        if book.cluster != cluster.metadata.name {
            book.isKept = book.server != nil && gateway.route?.cause.reason != .user
            book.cluster = cluster.metadata.name
        }
        let isAccepted = gateway.metadata.annotations[EtcdGateway.acceptedAuthority] == cluster.metadata.name
        if book.isKept, isAccepted || isInherited(book) { book.isKept = false }
        let tls = gateway.spec.tls
        if tls?.secretRef != nil || book.isKept || gateway.followsTLS(of: cluster) {
            if !book.isKept { book.signer = credentials.signer }
            book.server = try server(book)
            book.hosts = tls?.hosts ?? []
            book.clientAuthorities = try clientAuthorities(book)
        } else if tls?.clientCASecretRef != nil {
            throw Self.missing("spec.tls.clientCASecretRef: clients can show certificates only with TLS; set secretRef")
        } else {
            (book.server, book.signer, book.clientAuthorities) = (nil, nil, [])
        }
        book.client = try client(book)
        stored = book
    }

    /// Why clients would reject the certificate that they see; nil if it is valid for all their URLs.
    func objection(to book: GatewayBook) -> AccessProblem? {
        let missing = gateway.clientURLs.compactMap(MemberStatus.host(of:)).filter { host in
            book.server.map { !KnownCertificates.covers($0.certificatePEM, [host]) } ?? false
        }
        guard !missing.isEmpty else { return nil }
        return AccessProblem(
            reason: "CertificateInvalid",
            description: "the gateway's certificate is not valid for \(missing.joined(separator: ", ")); give "
                + "spec.tls.secretRef a certificate with these names, or set spec.advertisedURLs to names that it has")
    }

    /// Whether the gateway accepts clients of a former cluster that the present one rejects.
    func trustsFormerCluster(_ book: GatewayBook) -> Bool {
        guard book.isKept, gateway.spec.tls?.clientCASecretRef == nil else { return false }
        return book.clientAuthorities.isEmpty
            ? credentials.verifiesClients : !book.clientAuthorities.allSatisfy(credentials.accepted.contains)
    }

    /// Whether the cluster gives clients all that the former one gave them.
    private func isInherited(_ book: GatewayBook) -> Bool {
        let hasServer =
            gateway.spec.tls?.secretRef != nil || book.signer != nil && book.signer == credentials.signer
            || credentials.held.values.contains { $0 == book.server }
        let hasClients =
            gateway.spec.tls?.clientCASecretRef != nil
            || book.clientAuthorities.allSatisfy(credentials.accepted.contains)
                && book.clientAuthorities.isEmpty != credentials.verifiesClients
        return hasServer && hasClients
    }

    private func server(_ book: GatewayBook) throws -> IssuedCertificate {
        if gateway.spec.tls?.secretRef != nil {
            guard let server = supplied.server else { throw supplied.problem ?? Self.missing("spec.tls.secretRef") }
            return server
        }
        let own = gateway.certificateHosts
        let hosts = own + (own.allSatisfy(HostName.isLoopback) && !own.contains("localhost") ? ["localhost"] : [])
        guard let signer = book.signer else {
            if book.isKept, let server = book.server { return server }
            // Members and clients may share one certificate, which then serves the gateway too.
            let shared = credentials.held.values.first {
                (try? Certificate(pem: $0.certificatePEM).servesMembers()) ?? false
            }
            if let shared { return shared }
            throw Self.missing(
                "spec.tls.secretRef: Lodestone does not have the key of the authority of \(cluster.metadata.name); "
                    + "name a Secret with the gateway's tls.crt and tls.key, or add ca.key to the cluster's Secret")
        }
        if let old = book.server, isCurrent(old, signer), KnownCertificates.covers(old.certificatePEM, hosts),
            book.hosts.allSatisfy(hosts.contains), old.commonName == Self.serverName
        {
            return old
        }
        let made = try authority(signer).issueServerCertificate(
            commonName: Self.serverName, hosts: hosts, validity: validity(under: signer))
        // Clients may know only the root above an intermediate authority.
        let isRoot = KnownCertificates.isSigned(signer.certificatePEM, by: signer.certificatePEM)
        return IssuedCertificate(
            certificatePEM: made.certificatePEM + (isRoot ? "" : signer.certificatePEM),
            privateKeyPEM: made.privateKeyPEM)
    }

    /// The former cluster may be deleted with its Secrets, and new clients must still be able to connect.
    private func client(_ book: GatewayBook) throws(CryptoError) -> IssuedCertificate? {
        guard book.isKept, !cluster.offersTLS, gateway.spec.tls?.clientCASecretRef == nil, let signer = book.signer
        else { return nil }
        return try certificate(for: "", from: signer, keeping: book.client)
    }

    private func clientAuthorities(_ book: GatewayBook) throws(AccessProblem) -> [String] {
        if gateway.spec.tls?.clientCASecretRef != nil {
            guard let authorities = supplied.clientAuthorities else {
                throw supplied.problem ?? Self.missing("spec.tls.clientCASecretRef")
            }
            return authorities
        }
        if book.isKept {
            let known = book.clientAuthorities
            return known.isEmpty ? [] : known + credentials.accepted.filter { !known.contains($0) }
        }
        guard credentials.verifiesClients, credentials.accepted.isEmpty else { return credentials.accepted }
        throw Self.missing(
            "spec.tls.clientCASecretRef: ca.crt of \(cluster.metadata.name) has not signed its client certificate; "
                + "name a Secret whose ca.crt verifies clients")
    }

    // MARK: Issuing

    private static func missing(_ description: String) -> AccessProblem {
        AccessProblem(reason: "CertificateMissing", description: description)
    }

    private func certificate(
        for user: String, from signer: IssuedCertificate, keeping old: IssuedCertificate?
    ) throws(CryptoError) -> IssuedCertificate {
        if let old, isCurrent(old, signer) { return old }
        return try authority(signer).issueClientCertificate(
            commonName: user, organizations: [Self.serverName], validity: validity(under: signer))
    }

    /// Whether a certificate can stay: it is not due, and comes from the signer, or the signer is too new.
    private func isCurrent(_ pair: IssuedCertificate, _ signer: IssuedCertificate) -> Bool {
        var schedule = CertificateSchedule(lifetimes: lifetimes, now: now)
        schedule.authority = signer.expires
        let signers = [signer.certificatePEM] + (credentials.isSignerTrusted ? [] : credentials.accepted)
        return pair.expires.map { !schedule.isDue($0) } ?? false
            && signers.contains { KnownCertificates.isSigned(pair.certificatePEM, by: $0) }
    }

    private func authority(_ signer: IssuedCertificate) throws(CryptoError) -> CertificateAuthority {
        try CertificateAuthority(certificatePEM: signer.certificatePEM, privateKeyPEM: signer.privateKeyPEM)
    }

    /// The period from a short time ago, because clocks of clients may be slow.
    private func validity(under signer: IssuedCertificate) -> Validity {
        let start = Duration.nanoseconds(now.nanosecondsSinceEpoch)
        let lifetime = min(lifetimes.certificate, signer.expires.map { $0 - now } ?? lifetimes.certificate)
        return Validity(start: start - .seconds(300), end: start + lifetime)
    }
}
