import Crypto
import Etcd
public import Model
import Transport

extension ClusterTarget {
    /// The names of the Secrets to which a cluster's record refers.
    public static func secretNames(of cluster: EtcdCluster) -> [String] {
        var names = [cluster.spec.tls?.secretRef, cluster.spec.auth?.secretRef].compactMap { $0?.name }
        if let name = cluster.status.tls?.clientSecret, !name.isEmpty { names.append(name) }
        return names
    }

    /// Creates a target from a cluster's record and its Secrets.
    ///
    /// - Parameters:
    ///   - cluster: The record.
    ///   - secrets: The existing Secrets of the record, by name.
    /// - Throws: `AccessProblem` if a Secret is missing or incomplete.
    public init(of cluster: EtcdCluster, secrets: [String: Secret]) throws(AccessProblem) {
        switch cluster.spec.provider {
        case .local:
            let client = cluster.status.tls.flatMap { secrets[$0.clientSecret] }
            self.init(
                endpoints: [], tls: client.flatMap(Self.tls),
                credentials: try Self.credentials(of: cluster, client, secrets),
                // A planned member that was not added to the cluster yet has no process.
                knownMembers: cluster.status.members.filter { !$0.isJoining || !$0.id.isEmpty }.map {
                    KnownMember(name: $0.name, endpoint: $0.endpoint, peerURL: $0.peerURL)
                },
                quota: cluster.appliedSpec.storage.quota ?? .gibibytes(2))
            bothWays = cluster.status.members.filter { $0.settings?.needsSlowStart ?? false }.map {
                MemberProcess(member: $0.name, pid: $0.pid)
            }
        case .imported:
            let map = cluster.spec.endpointMap.map { ($0.advertised, $0.reachable) }
            self.init(
                endpoints: cluster.spec.endpoints, endpointMap: Dictionary(map) { first, _ in first },
                tls: try Self.tls(of: cluster, secrets), credentials: try Self.credentials(of: cluster, secrets))
            let seen = cluster.status.clusterID.isEmpty ? [] : cluster.status.members
            lastMembers = seen.filter { $0.isVoter && !$0.id.isEmpty && !$0.endpoint.isEmpty }.map {
                KnownMember(name: $0.name, endpoint: $0.endpoint)
            }
            awaitsNodes = cluster.awaitsNodes(beside: cluster.status.members.count)
            isEdited = cluster.status.observedGeneration != cluster.metadata.generation
        }
        learners = cluster.status.learners.map {
            KnownMember(name: $0.name, endpoint: $0.endpoint, peerURL: $0.peerURL)
        }
        metricsURLs = cluster.spec.metricsURLs
        lagLimit = cluster.spec.inspections.consistency.thresholds.lag
        slowLimit = cluster.spec.inspections.health.thresholds.slowProbe
        (holdLimit, name) = (HoldRule(of: cluster).limit, cluster.isDrill ? "" : cluster.displayName)
        expectedClusterID = ClusterID(text: cluster.wantedClusterID)
    }

    /// The certificates in the Secret that the controller makes for clients; nil without TLS.
    private static func tls(of client: Secret) -> TLSOptions? {
        guard let authority = client.text("ca.crt") else { return nil }
        return TLSOptions(
            certificateAuthority: authority, clientCertificate: client.text("tls.crt"),
            clientKey: client.text("tls.key"))
    }

    /// The user of a Local cluster.
    ///
    /// If the controller manages the users, its Secret for clients contains the password that is valid now.
    private static func credentials(
        of cluster: EtcdCluster, _ client: Secret?, _ secrets: [String: Secret]
    ) throws(AccessProblem) -> EtcdCredentials? {
        if let user = client?.text("username"), let password = client?.text("password") {
            return EtcdCredentials(user: user, password: password)
        }
        guard let auth = cluster.spec.auth, auth.enabled else { return try credentials(of: cluster, secrets) }
        // A restored cluster has users before the controller manages them. A new one accepts any password.
        return secrets[auth.secretRef.name]?.line("password").map { EtcdCredentials(user: "root", password: $0) }
    }

    private static func tls(of cluster: EtcdCluster, _ secrets: [String: Secret]) throws(AccessProblem) -> TLSOptions? {
        guard let tls = cluster.spec.tls else { return nil }
        var options = TLSOptions(serverName: tls.serverName, skipsVerification: tls.insecureSkipVerify)
        guard let reference = tls.secretRef else { return options }
        let secret = try find(
            reference, field: "spec.tls.secretRef", texts: ["ca.crt", "tls.crt", "tls.key"], of: cluster, secrets)
        options.certificateAuthority = secret.text("ca.crt")
        options.clientCertificate = secret.text("tls.crt")
        options.clientKey = secret.text("tls.key")
        guard (options.clientCertificate == nil) == (options.clientKey == nil) else {
            throw AccessProblem(
                reason: "SecretIncomplete",
                description:
                    "spec.tls.secretRef: Secret \"\(reference.name)\" has only one of tls.crt and tls.key; add the "
                    + "other one")
        }
        guard options.certificateAuthority != nil || options.clientCertificate != nil else {
            throw AccessProblem(
                reason: "SecretIncomplete",
                description:
                    "spec.tls.secretRef: Secret \"\(reference.name)\" has no certificates; add ca.crt, or tls.crt and "
                    + "tls.key")
        }
        // Members without TLS need no certificates.
        guard cluster.spec.endpoints.contains(where: { $0.hasPrefix("https://") }) else { return options }
        let texts = SuppliedCredentials(
            authority: options.skipsVerification ? nil : options.certificateAuthority.map { ("ca.crt", $0) },
            certificate: options.clientCertificate.map { ("tls.crt", $0) },
            key: options.clientKey.map { ("tls.key", $0) })
        if let problem = texts.problem {
            throw AccessProblem(
                reason: "SecretInvalid",
                description:
                    "spec.tls.secretRef: Secret \"\(reference.name)\" in namespace \"\(cluster.metadata.namespace)\" "
                    + "cannot be used: \(problem)")
        }
        return options
    }

    private static func credentials(
        of cluster: EtcdCluster, _ secrets: [String: Secret]
    ) throws(AccessProblem) -> EtcdCredentials? {
        guard let auth = cluster.spec.auth else { return nil }
        let secret = try find(
            auth.secretRef, field: "spec.auth.secretRef", texts: ["username", "password"], of: cluster, secrets)
        guard let user = secret.line("username"), let password = secret.line("password") else {
            throw AccessProblem(
                reason: "SecretIncomplete",
                description: "spec.auth.secretRef: Secret \"\(auth.secretRef.name)\" needs username and password")
        }
        return EtcdCredentials(user: user, password: password)
    }

    private static func find(
        _ reference: LocalReference, field: String, texts: [String], of cluster: EtcdCluster,
        _ secrets: [String: Secret]
    ) throws(AccessProblem) -> Secret {
        if let secret = secrets[reference.name] {
            guard let problem = secret.encodingProblem(of: texts) else { return secret }
            throw AccessProblem(
                reason: "SecretInvalid", description: "\(field): Secret \"\(reference.name)\" \(problem)")
        }
        throw AccessProblem(
            reason: "SecretMissing",
            description:
                "\(field): Secret \"\(reference.name)\" does not exist in namespace "
                + "\"\(cluster.metadata.namespace)\"; create it")
    }
}
