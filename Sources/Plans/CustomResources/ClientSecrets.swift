import Model

/// Keeps the Secrets for the clients of a cluster in the namespace of its custom resource.
///
/// Their `endpoints` is one Service, whose name stays when members and gateway instances are replaced.
struct ClientSecrets {
    /// The annotation of such a Secret, with the name of its cluster; a Secret without it is never changed.
    static let key: String = "lodestone.dev/client-of"

    let route: ClientRoute
    private let facts: MirrorFacts
    /// Nil unless the resource has a cluster that Lodestone runs.
    private let cluster: EtcdCluster?

    init(_ facts: MirrorFacts) {
        self.facts = facts
        (cluster, route) = (facts.localCluster, ClientRoute(facts))
    }

    /// The Secrets of the manifest's clients and of the record's.
    var names: [String] { facts.specs.flatMap(clients(in:)).map(\.secret) }

    /// The names that Kubernetes has now, or may have.
    var published: [String] {
        let known: [String] = facts.resource?.publishedSecrets ?? []
        return Set(names + known).sorted().filter {
            facts.kubernetesSecrets[$0].map(isOwn) ?? (known.contains($0) && facts.failures[.secret($0)] != nil)
        }
    }

    var effects: [MirrorEffect] {
        guard cluster != nil else { return [] }
        let former: [MirrorEffect] = published.filter { !names.contains($0) }.compactMap { name in
            facts.kubernetesSecrets[name]?[path: "metadata", "uid"]?.string.map { .deleteSecret(name, uid: $0) }
        }
        return wanted.compactMap { write($0.name, $0.data) } + former
    }

    /// The patches that keep the Secrets when Kubernetes removes their owner; the application's Pods still need them.
    var orphanings: [MirrorEffect] {
        published.compactMap { name in
            guard let metadata = facts.kubernetesSecrets[name]?["metadata"], metadata["ownerReferences"] != nil else {
                return nil
            }
            return .patchSecret(name, ["metadata": ["uid": metadata["uid"] ?? "", "ownerReferences": nil]])
        }
    }

    /// Why the clients lack a current Secret; nil if they have all that the store has.
    var problem: String? {
        for (name, user, password) in clients(in: cluster?.spec.encoded ?? [:]) where !user.isEmpty {
            if let cause = password.flatMap(objection(toPassword:)) {
                return "Secret \"\(name)\" is not created: \(cause)"
            }
        }
        for (name, _) in wanted {
            let found: Value? = facts.kubernetesSecrets[name]
            if let failure = facts.failures[.secret(name)] { return "Secret \"\(name)\" is not kept: \(failure)" }
            if let found, !isOwn(found) {
                return "Secret \"\(name)\" exists and is not Lodestone's; delete it, or give the cluster another name"
            }
            if found == nil, let awaitedGateway {
                return "Secret \"\(name)\" waits for the address of EtcdGateway \"\(awaitedGateway)\""
            }
        }
        return nil
    }

    /// The user and the password that a client Secret has from the Secret with this name.
    func publishedPassword(of name: String) -> [String: String]? {
        guard let client = facts.specs.flatMap(clients(in:)).first(where: { $0.password == name }),
            let secret = facts.kubernetesSecrets[client.secret], isOwn(secret)
        else { return nil }
        let data: [String: String] = ([String: String](reading: secret["data"]) ?? [:]).filter {
            $0.key == "username" || $0.key == "password"
        }
        return data["password"] == nil ? nil : data
    }

    /// The general client, whose user is root, and each user; with the Secret of the password if there is one.
    private func clients(in spec: Value) -> [(secret: String, user: String, password: String?)] {
        guard facts.kind == EtcdCluster.kind, spec["provider"] != "Imported" else { return [] }
        var named: EtcdCluster = EtcdCluster()
        named.metadata = facts.metadata
        let auth: ClusterAuth? = ClusterAuth(reading: spec["auth"]).flatMap { $0.enabled ? $0 : nil }
        let users: [(String, String?)] = (auth?.users ?? []).map { ($0.name, $0.secretRef?.name) }
        return ([("", auth?.secretRef.name)] + users).map { (named.clientSecret(of: $0), $0, $1) }.filter {
            ObjectMeta.isSubdomain($0.0)
        }
    }

    private var wanted: [(name: String, data: [String: String])] {
        guard let cluster, let general = issued(cluster.clientSecret) else { return [] }
        return clients(in: cluster.spec.encoded).compactMap { name, user, password in
            var data: [String: String]
            if let password, !user.isEmpty {
                guard objection(toPassword: password) == nil, let secret = facts.secrets[password],
                    let word = secret.line("password")
                else { return nil }
                data = general.data
                (data["username"], data["password"]) = (Self.encoded(user), Self.encoded(word))
            } else {
                guard let own = issued(name) else { return nil }
                data = own.data
            }
            if let url = address(of: cluster) {
                data["memberEndpoints"] = data["memberEndpoints"] ?? data["endpoints"]
                data["endpoints"] = Self.encoded(url)
            }
            return (name, data)
        }
    }

    /// Why the user with the password of this Secret gets no client Secret; nil if nothing forbids it.
    private func objection(toPassword name: String) -> String? {
        // The general certificate opens the connection, and must give no right.
        guard !facts.isCertificateOfRoot else {
            return
                "the cluster's client certificate is that of root; remove the user's secretRef, which gives it its own"
        }
        guard let secret = facts.secrets[name], !secret.isOpenToKubernetes,
            [String: String](reading: facts.kubernetesSecrets[name]?["data"]) != secret.data
        else { return nil }
        return "its password is a person's Secret in Lodestone; hand it over with \(facts.handOver("secret/\(name)"))"
    }

    private func issued(_ name: String) -> Secret? {
        facts.secrets[name].flatMap {
            $0.metadata.ownerReferences.contains { $0.uid == cluster?.metadata.uid } ? $0 : nil
        }
    }

    /// The URL of the Service of the gateway, or else of the members; nil for those on machines.
    private func address(of cluster: EtcdCluster) -> String? {
        func service(_ purpose: HostPod.Purpose, _ record: ObjectMeta, _ name: String, port: Int?) -> String? {
            facts.pools.first { $0.metadata.name == name }.map { pool in
                let base: String = PodNames(HostPod(in: name, for: purpose, of: record)).base
                return "https://\(PodNames.address(of: base, in: pool)):\(port ?? PodNames.clientPort)"
            }
        }
        guard let gateway = route.gateway else {
            // The store's Secret can name a gateway that the clients are to leave.
            return service(.member, cluster.metadata, cluster.spec.pool, port: nil)
                ?? issued(cluster.clientSecret)?.text("memberEndpoints")
        }
        guard gateway.spec.advertisedURLs.isEmpty,
            let url = service(.gateway, gateway.metadata, gateway.spec.placement?.pool ?? "", port: gateway.spec.port)
        else { return gateway.status.endpoints.joined(separator: ",") }
        return url
    }

    /// A gateway without an address; an application that started before it had one would keep that of the members.
    private var awaitedGateway: String? {
        guard cluster != nil, route.gateway == nil else { return nil }
        if let lost = route.move?.gateway { return lost }
        return facts.declaredGateways.first { name in
            facts.gateways.first { $0.metadata.name == name }?.status.endpoints.isEmpty ?? true
        }
    }

    private func write(_ name: String, _ data: [String: String]) -> MirrorEffect? {
        let owner: Value = [
            "apiVersion": .string(facts.kind.apiVersion), "kind": .string(facts.kind.name), "name": .string(facts.name),
            "uid": .string(facts.resource?.uid ?? ""), "controller": true,
        ]
        guard let found = facts.kubernetesSecrets[name] else {
            let metadata: Value = [
                "name": .string(name), "labels": ["app.kubernetes.io/managed-by": "lodestone"],
                "annotations": [Self.key: .string(facts.name)], "ownerReferences": [owner],
            ]
            let document: Value = ["apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data.encoded]
            return awaitedGateway == nil ? .createSecret(name, document) : nil
        }
        let present: [String: String] = [String: String](reading: found["data"]) ?? [:]
        var data: [String: String] = data
        // While a gateway's record is created again, its clients keep their address.
        if awaitedGateway != nil { data["endpoints"] = present["endpoints"] ?? data["endpoints"] }
        let owners: [Value] = found[path: "metadata", "ownerReferences"]?.array ?? []
        guard isOwn(found), present != data || !owners.contains(where: { $0["uid"] == owner["uid"] }) else {
            return nil
        }
        let metadata: Value = [
            "resourceVersion": found[path: "metadata", "resourceVersion"] ?? "",
            "ownerReferences": .array(owners.filter { $0["kind"] != owner["kind"] } + [owner]),
        ]
        return .patchSecret(name, ["metadata": metadata, "data": ReferencedSecrets.patch(from: present, to: data)])
    }

    private func isOwn(_ secret: Value) -> Bool {
        secret[path: "metadata", "annotations", Self.key]?.string == facts.name
    }

    private static func encoded(_ text: String) -> String { Base64.encode(Array(text.utf8)) }
}
