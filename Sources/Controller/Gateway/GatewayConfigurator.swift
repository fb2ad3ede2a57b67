import Admission
import Crypto
import Etcd
import Members
import Model
import Observers
import Plans
import Store
import Transport

/// Makes the configuration of a gateway from its cluster's record and from Secrets.
struct GatewayConfigurator: Sendable {
    /// What all instances of a gateway share.
    struct Material {
        /// The configuration, without the name and the address of an instance.
        var configuration: GatewayConfiguration
        var front: GatewayFront
        /// When the first certificate expires.
        var expires: Timestamp?
        /// What is wrong although the instances can be configured; they keep the certificates that they had.
        var problem: AccessProblem?
        /// Whether the certificate that clients see was replaced.
        var isRenewed: Bool
    }

    let store: RecordStore
    let access: ClusterAccess

    /// Any cluster as a gateway would reach it, with the epoch 0; nothing is stored.
    ///
    /// - Throws: `AccessProblem` if a Secret of the cluster cannot be used; `CryptoError`, `StoreError`.
    func upstream(_ cluster: EtcdCluster, for gateway: EtcdGateway) async throws -> GatewayCluster {
        var book = try await book(of: gateway)
        let target = try await access.target(for: cluster)
        return try upstream(try await issuer(gateway, cluster, at: .now), target, &book)
    }

    /// The configuration for the cluster of the route; certificates that are due are issued and stored.
    ///
    /// - Throws: `AccessProblem` if the gateway cannot have certificates; `CryptoError`, `StoreError`.
    func material(of gateway: EtcdGateway, for cluster: EtcdCluster, at now: Timestamp) async throws -> Material {
        try await access.reach.require(gateway)
        let (stored, target) = (try await book(of: gateway), try await access.target(for: cluster))
        let issuer = try await issuer(gateway, cluster, at: now)
        var (book, configuration, problem) = (stored, GatewayConfiguration(), issuer.supplied.problem)
        configuration.cluster = try upstream(issuer, target, &book)
        do {
            try issuer.updateFront(&book)
        } catch let error as AccessProblem where stored.server != nil {
            // A switch and new members must reach the instances all the same.
            problem = error
        }
        if book != stored { try await put(book, for: gateway) }
        configuration.gateway = gateway.displayName
        (configuration.routing, configuration.hold) = (gateway.spec.routing, gateway.spec.hold)
        configuration.cluster.epoch = gateway.route?.epoch ?? 0
        configuration.cluster.continuesHistory = gateway.route?.continuesHistory ?? false
        configuration.tls = book.server.map { GatewayCertificate($0, trusting: book.clientAuthorities.joined()) }
        configuration.requiresClientCertificate = !book.clientAuthorities.isEmpty
        let upstream = configuration.cluster
        let isLimited = issuer.credentials.verifiesClients && upstream.tls?.certificate.isEmpty ?? false
        let own = [configuration.tls, upstream.tls].compactMap(\.self) + upstream.users.values
        var front = GatewayFront(
            hasTLS: book.server != nil, verifiesClients: configuration.requiresClientCertificate,
            onlyUsers: isLimited ? upstream.users.keys.sorted() : nil)
        front.trustsFormerCluster = issuer.trustsFormerCluster(book)
        return Material(
            configuration: configuration, front: front,
            expires: own.compactMap { Timestamp(endOf: $0.certificate) }.min(),
            problem: problem ?? issuer.objection(to: book),
            isRenewed: !gateway.status.endpoints.isEmpty && stored.server != nil && book.server != stored.server)
    }

    private func upstream(
        _ issuer: GatewayIssuer, _ target: ClusterTarget, _ book: inout GatewayBook
    ) throws -> GatewayCluster {
        let cluster = issuer.cluster
        var upstream = GatewayCluster()
        (upstream.name, upstream.clusterID) = (cluster.metadata.name, cluster.status.clusterID)
        // An Imported cluster can advertise any URL, also that of another namespace or of this gateway.
        let own = issuer.gateway.status.instances.map(\.endpoint)
        upstream.members = cluster.routedMembers
            .filter { !target.barred.contains($0.endpoint) && !own.contains($0.endpoint) }
            .map { GatewayMember(name: $0.name, endpoint: $0.endpoint) }
        upstream.quota = target.quota
        upstream.hasUsers = cluster.spec.auth != nil || cluster.status.restore?.authEnabled ?? false
        upstream.probeUser = target.credentials?.user ?? ""
        upstream.probePassword = target.credentials?.password ?? ""
        guard cluster.offersTLS else {
            book.users = [:]
            return upstream
        }
        let authorities = target.tls?.certificateAuthority ?? ""
        upstream.users = try issuer.users(&book).mapValues { GatewayCertificate($0, trusting: authorities) }
        upstream.tls = upstream.users.removeValue(forKey: "") ?? GatewayCertificate(nil, trusting: authorities)
        upstream.serverName = target.tls?.serverName ?? ""
        upstream.skipsVerification = target.tls?.skipsVerification ?? false
        if let certificate = target.tls?.clientCertificate, let key = target.tls?.clientKey {
            let pair = IssuedCertificate(certificatePEM: certificate, privateKeyPEM: key)
            upstream.probe = GatewayCertificate(pair, trusting: authorities)
        }
        return upstream
    }

    // MARK: Secrets

    private func issuer(_ gateway: EtcdGateway, _ cluster: EtcdCluster, at now: Timestamp) async throws -> GatewayIssuer
    {
        var credentials = ClusterCredentials()
        if cluster.offersTLS {
            if cluster.spec.provider == .local {
                guard let book = try await CertificateReader(store: store, access: access).book(of: cluster) else {
                    throw AccessProblem(
                        reason: "CertificateMissing", description: "\(cluster.metadata.name) has no certificates yet")
                }
                credentials = ClusterCredentials(book)
            } else if let name = cluster.spec.tls?.secretRef?.name,
                let secret = try await access.secrets(of: gateway).find(name)
            {
                credentials = ClusterCredentials(imported: secret)
            }
        }
        return GatewayIssuer(
            gateway: gateway, cluster: cluster, credentials: credentials, supplied: try await supplied(to: gateway),
            now: now)
    }

    private func supplied(to gateway: EtcdGateway) async throws -> SuppliedGatewayCertificates {
        var supplied = SuppliedGatewayCertificates()
        func read(_ field: String, _ reference: LocalReference, _ keys: [String]) async throws -> Secret? {
            let secret = try await access.secrets(of: gateway).find(reference.name)
            func text(_ key: String) -> SuppliedCredentials.Text? {
                keys.contains(key) ? secret?.text(key).map { (key, $0) } : nil
            }
            let texts = SuppliedCredentials(
                authority: text("ca.crt"), certificate: text("tls.crt"), key: text("tls.key"))
            let trouble: (reason: String, text: String)? =
                secret == nil
                ? ("SecretMissing", "does not exist; create it")
                : keys.contains { text($0) == nil }
                    ? (
                        "SecretIncomplete",
                        secret?.encodingProblem(of: keys) ?? "needs \(keys.joined(separator: " and "))"
                    )
                    : texts.problem.map { ("SecretInvalid", "cannot be used: \($0)") }
            guard let trouble else { return secret }
            let description = "spec.tls.\(field): Secret \"\(reference.name)\" \(trouble.text)"
            supplied.problem = supplied.problem ?? AccessProblem(reason: trouble.reason, description: description)
            return nil
        }
        let (tls, pair) = (gateway.spec.tls, ["tls.crt", "tls.key"])
        if let reference = tls?.secretRef, let secret = try await read("secretRef", reference, pair) {
            supplied.server = IssuedCertificate(in: secret)
        }
        if let reference = tls?.clientCASecretRef,
            let secret = try await read("clientCASecretRef", reference, ["ca.crt"])
        {
            // Without an authority, the gateway would verify no client.
            let authorities = PEM.certificates(secret.text("ca.crt") ?? "")
            supplied.clientAuthorities = authorities.isEmpty ? nil : authorities
        }
        for reference in tls?.clientSecretRefs ?? [] {
            guard let secret = try await read("clientSecretRefs", reference, pair),
                let own = IssuedCertificate(in: secret)
            else { continue }
            supplied.users[own.commonName] = own
        }
        return supplied
    }

    private func book(of gateway: EtcdGateway) async throws -> GatewayBook {
        try await OwnedSecrets(store: store, gateway: gateway).find(gateway.certificateSecret).map(GatewayBook.init)
            ?? GatewayBook()
    }

    private func put(_ book: GatewayBook, for gateway: EtcdGateway) async throws {
        let secrets = OwnedSecrets(store: store, gateway: gateway)
        guard !book.isEmpty else { return try await secrets.remove(gateway.certificateSecret) }
        try await secrets.put(gateway.certificateSecret, book.texts)
    }
}

extension GatewayCertificate {
    /// Joins an own certificate, if there is one, with the authorities of the other side.
    fileprivate init(_ pair: IssuedCertificate?, trusting authorities: String) {
        self.init()
        (self.authorities, certificate, key) = (authorities, pair?.certificatePEM ?? "", pair?.privateKeyPEM ?? "")
    }
}
