public import ControllerRuntime
import Crypto
import Members
public import Model
public import Hosts
import Plans
public import Store
public import Telemetry

/// The authority for machines: it issues the certificates of machines that join, and renews them.
///
/// The authority and the invitations are Secrets in a namespace of their own, so that several controllers can share
/// them. The certificate of a machine is valid only for the uid of its record, and ends with the record.
public actor HostAccess: Component {
    /// The namespace of the Secrets.
    public static let namespace = "lodestone-system"
    static let authorityName = "host-authority"

    public nonisolated let name = "certificates of machines"

    let store: RecordStore
    let now: @Sendable () -> Timestamp
    private let hosts: RemoteHosts
    private let logger: Logger
    private let lifetimes = CertificateSchedule.Lifetimes.usual

    /// Creates the authority without reading anything yet.
    ///
    /// - Parameters:
    ///   - store: the records.
    ///   - hosts: the connections to machines, which get the credentials of this controller.
    ///   - logger: receives problems with the renewal.
    ///   - now: the clock.
    public init(
        store: RecordStore, hosts: RemoteHosts, logger: Logger, now: @escaping @Sendable () -> Timestamp = { .now }
    ) {
        (self.store, self.hosts, self.logger, self.now) = (store, hosts, logger, now)
    }

    // MARK: The authority

    /// Reads the credentials of this controller, if there is an authority; call it before the first connection.
    ///
    /// - Throws: `StoreError`; `CryptoError` if the Secret is damaged.
    public func load() async throws {
        if let secret = try await secret(Self.authorityName) { _ = try await authority(in: secret) }
    }

    /// The authority, which is created with the first invitation.
    func authority() async throws -> CertificateAuthority {
        if let secret = try await secret(Self.authorityName) { return try await authority(in: secret) }
        let made = try CertificateAuthority(commonName: "lodestone machines", lifetime: lifetimes.authority)
        let issued = try made.issueClientCertificate(
            commonName: HostCredentials.controllerName, lifetime: lifetimes.certificate)
        // Other controllers may read the Secret at once, and would add what is missing.
        let texts = [
            "ca.crt": made.certificatePEM, "ca.key": made.privateKeyPEM, "tls.crt": issued.certificatePEM,
            "tls.key": issued.privateKeyPEM,
        ]
        return try await authority(in: try await put(Self.authorityName, texts))
    }

    /// Reads the authority and the controller's certificate, and renews what is in its last third.
    private func authority(in secret: Secret) async throws -> CertificateAuthority {
        var texts = secret.data.keys.reduce(into: [:]) { $0[$1] = secret.text($1) }
        var authority = try CertificateAuthority(
            certificatePEM: texts["ca.crt"] ?? "", privateKeyPEM: texts["ca.key"] ?? "")
        if isEnding(authority.certificatePEM, of: lifetimes.authority) {
            // With the same key, all certificates that it signed stay valid.
            authority = try CertificateAuthority(
                commonName: "lodestone machines", validity: .lasting(lifetimes.authority),
                privateKeyPEM: authority.privateKeyPEM)
            texts["ca.crt"] = authority.certificatePEM
        }
        if isEnding(texts["tls.crt"] ?? "", of: lifetimes.certificate) {
            let issued = try authority.issueClientCertificate(
                commonName: HostCredentials.controllerName, lifetime: lifetimes.certificate)
            (texts["tls.crt"], texts["tls.key"]) = (issued.certificatePEM, issued.privateKeyPEM)
        }
        _ = try await put(Self.authorityName, texts)
        hosts.credentials = HostCredentials(
            authority: authority.certificatePEM, certificate: texts["tls.crt"] ?? "", key: texts["tls.key"] ?? "")
        return authority
    }

    /// Whether a certificate is in the last third of its lifetime, or cannot be read.
    private func isEnding(_ pem: String, of lifetime: Duration) -> Bool {
        guard let end = Timestamp(endOf: pem) else { return true }
        return end - now() < lifetime / 3
    }

    func issue(_ request: String, for host: EtcdHost) async throws -> (certificate: String, authority: String) {
        let authority = try await authority()
        let certificate = try authority.issueServerCertificate(
            for: request, commonName: host.metadata.name.prefixText,
            hosts: [HostCredentials.serverName(of: host.metadata)],
            lifetime: lifetimes.certificate)
        return (certificate, authority.certificatePEM)
    }

    /// Creates a key and a certificate for a Pod, which gets both in a Secret and never calls the controller.
    ///
    /// - Throws: `StoreError`, `CryptoError`.
    public func credentials(for host: EtcdHost) async throws -> HostCredentials {
        let request = try CertificateRequest(commonName: host.metadata.name.prefixText)
        let issued = try await issue(request.pem, for: host)
        return HostCredentials(authority: issued.authority, certificate: issued.certificate, key: request.privateKeyPEM)
    }

    // MARK: Renewal

    /// Renews certificates in their last third until the task is cancelled.
    public func run() async {
        let pause = min(max(lifetimes.certificate / 30, .milliseconds(500)), .seconds(3600))
        while !Task.isCancelled {
            do {
                try await load()
                try await removeExpiredInvitations()
                // A Pod gets its certificates from its pool.
                for host in try await store.list(EtcdHost.self) where !host.spec.url.isEmpty && host.spec.pod == nil {
                    await renew(host)
                }
            } catch {
                logger.warning("The certificates of machines cannot be checked: \(error)")
            }
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: pause)
        }
    }

    private func renew(_ host: EtcdHost) async {
        do {
            let remote = try hosts.remote(host)
            // A machine that does not answer is asked again later, long before its certificate ends.
            guard let expires = try? await remote.facts().certificateExpires,
                expires - now() < lifetimes.certificate / 3
            else { return }
            try await remote.renewCertificate { try await self.issue($0, for: host) }
            logger.info("A machine got a new certificate", ["host": .text(host.metadata.name)])
        } catch {
            logger.warning(
                "The certificate of a machine was not renewed: \(error)", ["host": .text(host.metadata.name)])
        }
    }

    // MARK: Secrets

    func secret(_ name: String) async throws(StoreError) -> Secret? {
        try await store.find(Secret.self, named: name, in: Self.namespace)
    }

    /// Creates or replaces a Secret; a Secret that another controller changed meanwhile is a conflict.
    func put(_ name: String, _ texts: [String: String]) async throws(StoreError) -> Secret {
        let existing = try await secret(name)
        var secret = existing ?? Secret()
        secret.data = texts.mapValues { Base64.encode(Array($0.utf8)) }
        if let existing { return secret == existing ? existing : try await store.update(secret) }
        do throws(StoreError) {
            try await store.create(Namespace(name: Self.namespace))
        } catch {
            guard case .alreadyExists = error else { throw error }
        }
        secret.metadata = ObjectMeta(name: name, namespace: Self.namespace)
        return try await store.create(secret)
    }
}

extension String {
    /// The part of a name that fits into a certificate.
    fileprivate var prefixText: String { String(prefix(64)) }
}
