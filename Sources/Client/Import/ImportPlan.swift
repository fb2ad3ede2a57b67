import Diagnosis
import Etcd
import Inspectors
import Model
import Observers
import Transport

/// Decides which records `import` writes for a cluster, and which existing ones it must not touch.
struct ImportPlan: Sendable {
    /// The label of a Secret that `import` may replace; its value is the name of the cluster.
    static let secretLabel: String = EtcdCluster.importLabel

    /// The name and the namespace of the record.
    let metadata: ObjectMeta
    /// How the controller reaches the members.
    let target: ClusterTarget
    /// The ID of the cluster that answered, in hexadecimal; empty if none did.
    let clusterID: String
    /// The Secrets of Kubernetes from which the credentials come; nil if there are none.
    var origin: SecretOrigin?
    /// The namespace of Kubernetes whose Pods are the members; nil for members on machines.
    var podNamespace: String?

    /// The endpoints for the record.
    ///
    /// They are those of all members, so that the loss of one machine does not hide the others, and so that a
    /// controller elsewhere needs no loopback address. Another address, such as that of a load balancer or a Service,
    /// may outlast those of the members, so then the given endpoints stay as they are.
    static func endpoints(given: [String], members: [String]) -> [String] {
        let (given, members) = (given.compactMap { try? Endpoint(url: $0) }, Endpoint.urls(members))
        let areMembers = given.allSatisfy { $0.isOnLoopback || members.contains($0.url) }
        return areMembers && !members.isEmpty ? members : given.map(\.url).distinct
    }

    /// The Secret with certificates and password; nil if the cluster needs neither.
    var secret: Secret? {
        var secret = Secret()
        secret.metadata = ObjectMeta(name: secretName, namespace: metadata.namespace)
        secret.metadata.labels[Self.secretLabel] = metadata.name
        secret.metadata.annotations[SecretOrigin.key] = origin?.encoded.json
        let values = [
            "ca.crt": target.tls?.certificateAuthority, "tls.crt": target.tls?.clientCertificate,
            "tls.key": target.tls?.clientKey, "username": target.credentials?.user,
            "password": target.credentials?.password,
        ]
        secret.data = values.compactMapValues { $0.map { Base64.encode(Array($0.utf8)) } }
        return secret.data.isEmpty ? nil : secret
    }

    private var secretName: String { metadata.importSecretName }

    /// Writes how the members are reached into a new or an existing record.
    func connect(_ cluster: inout EtcdCluster) {
        let reference = LocalReference(name: secretName)
        cluster.spec.provider = .imported
        if let podNamespace { cluster.metadata.annotations[ImportedPods.key] = podNamespace }
        // Other settings of the record stay, unless the command line replaces them.
        cluster.spec.endpointMap.removeAll { target.endpointMap[$0.advertised] != nil }
        for (advertised, reachable) in target.endpointMap {
            var mapping = EndpointMapping()
            (mapping.advertised, mapping.reachable) = (advertised, reachable)
            cluster.spec.endpointMap.append(mapping)
        }
        if !target.endpointMap.isEmpty { cluster.spec.endpointMap.sort { $0.advertised < $1.advertised } }
        cluster.spec.endpoints =
            target.endpoints.map { url in cluster.spec.endpointMap.first { $0.advertised == url }?.reachable ?? url }
            .distinct
        cluster.spec.metricsURLs = (cluster.spec.metricsURLs + target.metricsURLs).distinct
        // The members have just answered without what the target lacks.
        if cluster.spec.tls != nil { cluster.spec.$tls = .declined }
        if cluster.spec.auth != nil { cluster.spec.$auth = .declined }
        cluster.spec.tls = target.tls.flatMap { options in
            var tls = ClusterTLS()
            if options.certificateAuthority != nil || options.clientCertificate != nil { tls.secretRef = reference }
            (tls.serverName, tls.insecureSkipVerify) = (options.serverName, options.skipsVerification)
            return tls == ClusterTLS() ? nil : tls
        }
        cluster.spec.auth = target.credentials.map { _ in
            var auth = ClusterAuth()
            auth.secretRef = reference
            return auth
        }
    }

    /// Why an existing record must not be changed; nil if it is the record of this cluster.
    func objection(to existing: EtcdCluster) -> String? {
        let (name, other) = (metadata.name, "choose another name")
        let record = "EtcdCluster \"\(name)\""
        guard existing.metadata.deletionTimestamp == nil else {
            return "\(record) is being deleted; run the command again when it is gone"
        }
        guard existing.spec.provider == .imported else { return "\(record) is a Local cluster; \(other)" }
        let known = existing.wantedClusterID
        let own = Self.addresses(
            existing.spec.endpoints + existing.spec.endpointMap.map(\.advertised)
                + existing.status.members.map(\.endpoint))
        let sharesAddress = !own.isDisjoint(with: Self.addresses(target.endpoints + target.endpointMap.keys))
        let places = existing.spec.endpoints.joined(separator: ", ")
        if !known.isEmpty, known != clusterID {
            let restored = "; if it was restored from a backup, run \(metadata.command("recover \(name)"))"
            return "\(record) is for the etcd cluster \(known.inert), but this one has the ID \(clusterID); \(other)"
                + (sharesAddress ? restored : "")
        }
        guard !sharesAddress else { return nil }
        if known.isEmpty {
            return "\(record) has other endpoints (\(places)), and has never reached them; \(other), or run "
                + "\(metadata.command("delete ec \(name)")) first"
        }
        // etcd derives the ID from the peer URLs and the token, so all clusters with the default flags have one ID.
        return "\(record) has other endpoints (\(places)), so it may be for another cluster with the same ID; "
            + "\(other), or change spec.endpoints with \(metadata.command("edit ec \(name)"))"
    }

    /// Why an existing Secret must not be replaced; nil if `import` has made it for this record.
    func objection(to existing: Secret) -> String? {
        guard existing.metadata.labels[Self.secretLabel] != metadata.name else { return nil }
        return "Secret \"\(existing.metadata.name)\" exists and was not made by \"lodestone import\"; choose another "
            + "name for the cluster"
    }

    /// Hosts and ports, which stay when a cluster gets TLS.
    private static func addresses(_ urls: [String]) -> Set<String> {
        Set(urls.compactMap { try? Endpoint(url: $0) }.map { "\($0.isOnLoopback ? "" : $0.host) \($0.port)" })
    }

    /// Why trial restores cannot run; nil if the controller has an etcd that reads the data of this version.
    static func drillObstacle(version: String, installed: [String]) -> String? {
        guard let needed = EtcdVersion(version) else { return nil }
        let line = EtcdVersion(needed.major, needed.minor, 0)
        guard !installed.contains(where: { EtcdVersion($0).map { $0 >= line } ?? false }) else { return nil }
        return "trial restores need etcd \(line.major).\(line.minor) or newer on the controller's machine (installed: "
            + "\(installed.isEmpty ? "none" : installed.joined(separator: ", "))). Backups and change log "
            + "work without it. Add --take-etcd where a member runs, or add a release: \(ReleaseLine.addition(of: version))"
    }
}
