import Model

/// The documents that a pool sends to Kubernetes for one cluster or gateway.
///
/// A Pod meets the restricted Pod Security Standard. Its container has Lodestone's image, so it depends on no library
/// of etcd's image; that one only runs a static shell, which copies the programs to the claim.
struct PoolDocuments {
    private static let home: String = "/var/lib/lodestone-host"
    /// The agent waits 45 s for the controller, and etcd gets the rest to stop.
    private static let gracePeriod: Value = 90

    private let pool: EtcdHostPool
    private let user: PoolUser
    let names: PodNames
    /// A digest of everything for which a Pod must be replaced.
    private(set) var revision: String = ""

    init(for user: PoolUser, in pool: EtcdHostPool) {
        (self.pool, self.user, names) = (pool, user, PodNames(user.owner))
        let metadata = pool.spec.podTemplate?.metadata ?? PodTemplateMetadata()
        revision = PodNames.digest(spec(of: "", copying: []).json + metadata.encoded.json)
    }

    // MARK: The whole pool

    /// The headless Service; members must find each other before any is ready.
    static func domain(of pool: EtcdHostPool) -> Value {
        let spec: Value = [
            "clusterIP": "None", "publishNotReadyAddresses": true,
            "selector": [PodNames.poolLabel: .string(pool.metadata.name)],
            "ports": [["name": "peer", "port": number(PodNames.peerPort)]],
        ]
        return document(.service, PodNames.domain(of: pool), in: pool, revision: PodNames.digest(spec.json))
            .merging(patch: ["spec": spec])
    }

    /// A Pod with the template of the pool, for a dry run.
    static func sample(of pool: EtcdHostPool) -> Value {
        let record = ObjectMeta(name: "template", namespace: "lodestone")
        let documents = PoolDocuments(
            for: PoolUser(HostPod(in: pool.metadata.name, for: .member, of: record)), in: pool)
        let identity = PoolObject(["metadata": ["name": "template", "uid": .string(pool.metadata.uid)]], of: .secret)
        return documents.pod(of: documents.names.base, identity: identity, copying: [])
    }

    private static func document(
        _ kind: PoolObject.Kind, _ name: String, in pool: EtcdHostPool, revision: String
    ) -> Value {
        let labels: Value = [
            "app.kubernetes.io/name": "etcd", "app.kubernetes.io/managed-by": "lodestone",
            PodNames.poolLabel: .string(pool.metadata.name), PodNames.uidLabel: .string(pool.metadata.uid),
        ]
        return [
            "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name),
            "metadata": [
                "name": .string(name), "labels": labels, "annotations": [PodNames.revisionKey: .string(revision)],
            ],
        ]
    }

    private func document(_ kind: PoolObject.Kind, _ name: String, _ spec: Value?, revision: String? = nil) -> Value {
        var document = Self.document(kind, name, in: pool, revision: revision ?? PodNames.digest(spec?.json ?? ""))
            .merging(patch: marks)
        document["spec"] = spec
        return document
    }

    /// The labels and the annotation that tie an object to its pool and its record, as a merge patch.
    var marks: Value {
        let labels = names.selector.merging(patch: [PodNames.poolLabel: .string(pool.metadata.name)])
        return ["metadata": ["labels": labels, "annotations": [PodNames.nameKey: .string(user.owner.name)]]]
    }

    // MARK: One cluster or gateway

    /// The Service for clients; it has the Pods that are ready.
    var service: Value {
        let port: Value = ["name": "client", "port": Self.number(user.port), "targetPort": Self.number(user.port)]
        return document(.service, names.base, ["selector": names.selector, "ports": [port]])
    }

    /// Lets a drain take one Pod that serves, and all that do not.
    ///
    /// Kubernetes computes `maxUnavailable` only for Pods of its own controllers.
    var budget: Value {
        // Two members are a quorum only together.
        let isPair = user.owner.purpose == .member && user.servers == 2
        return document(
            .budget, names.base,
            [
                "minAvailable": Self.number(isPair ? 2 : user.servers - 1), "selector": ["matchLabels": names.selector],
                "unhealthyPodEvictionPolicy": "AlwaysAllow",
            ])
    }

    /// The copy of the client Secret, without the data of the original.
    func clientSecret(ofVersion version: String) -> Value {
        let url = "https://\(PodNames.address(of: names.base, in: pool)):\(user.port)"
        return document(.secret, names.clientSecret, nil, revision: version)
            .merging(patch: ["data": ["service": .string(Base64.encode(Array(url.utf8)))]])
    }

    // MARK: One host

    /// The Secret for the certificate of a host, without its data.
    func identity(of host: String, revision: String) -> Value {
        document(.secret, PodNames.identity(of: host), nil, revision: revision)
    }

    func claim(of host: String, size: ByteCount) -> Value {
        var spec: Value = ["accessModes": ["ReadWriteOnce"], "resources": Self.request(size)]
        if !pool.spec.storageClass.isEmpty { spec["storageClassName"] = .string(pool.spec.storageClass) }
        return document(.claim, host, spec)
    }

    /// The field `resources` of a claim.
    static func request(_ size: ByteCount) -> Value { ["requests": ["storage": .string(size.description)]] }

    /// The Pod of a host.
    ///
    /// `kubectl drain` refuses a Pod without a controlling owner. That is the Secret of the host, which ends with it.
    func pod(of host: String, identity: PoolObject, copying versions: [String]) -> Value {
        let owner: Value = [
            "apiVersion": "v1", "kind": "Secret", "name": .string(identity.key.name), "uid": .string(identity.uid),
            "controller": true,
        ]
        let metadata: Value = [
            "ownerReferences": [owner], "annotations": ["cluster-autoscaler.kubernetes.io/safe-to-evict": "true"],
        ]
        return document(.pod, host, withDefaults(spec(of: host, copying: versions)), revision: revision)
            .merging(patch: ["metadata": metadata.merging(patch: pool.spec.podTemplate?.metadata.encoded ?? [:])])
    }

    /// The name of the container that copies a version; another image gets another container.
    ///
    /// Kubernetes runs no copier twice. So each further attempt gets another one too, and so does each restart of the
    /// agent, whose volume may have been emptied.
    func copierName(of version: String, after restarts: Int64 = 0, attempt: Int = 1) -> String {
        let image = PodNames.digest(pool.spec.etcdImages[version] ?? "").prefix(6)
        return "etcd-\(String(version.map { $0 == "." ? "-" : $0 }))-\(image)\(restarts > 0 ? "-\(restarts)" : "")"
            + (attempt > 1 ? "-try\(attempt)" : "")
    }

    /// Whether a container has the name of a copier; webhooks add containers of their own, and may wrap commands.
    static func isCopier(_ name: String) -> Bool {
        let parts = name.split(separator: "-")
        return parts.count > 4 && parts[0] == "etcd" && parts[1...3].allSatisfy { Int($0) != nil }
    }

    /// The container that copies the programs of a version from its image; the agent sees all of them or none.
    func copier(of version: String, named name: String? = nil) -> Value {
        let (box, next) = ("/tools/busybox", "\(Self.home)/.etcd-\(version)")
        let target = "\(Self.home)/etcd-versions/\(version)"
        let script = [
            "set -e", "if [ -x \(target)/etcd ]; then exit 0; fi", "\(box) rm -rf \(next)",
            "\(box) mkdir -p \(next) \(Self.home)/etcd-versions", "\(box) cp /usr/local/bin/etcd* \(next)/",
            "\(box) sync -f \(next)", "\(box) mv \(next) \(target)",
        ]
        var container: Value = Self.container(
            name ?? copierName(of: version), pool.spec.etcdImages[version] ?? "",
            [box, "sh", "-c", script.joined(separator: "\n")],
            mounts: [("data", Self.home), ("tools", "/tools")])
        container["imagePullPolicy"] = pool.spec.imagePullPolicy?.encoded
        return container
    }

    /// Adds what no running Pod is replaced for, and what ``revision`` therefore leaves out.
    private func withDefaults(_ spec: Value) -> Value {
        var defaults: Value = [:]
        defaults["imagePullPolicy"] = pool.spec.imagePullPolicy?.encoded
        if let requests = pool.spec.requests?.encoded, !requests.isVacant {
            defaults["resources"] = ["requests": requests]
        }
        let peer: [(String, Int)] = user.owner.purpose == .member ? [("peer", PodNames.peerPort)] : []
        let ports: [Value] = ([("client", user.port)] + peer + [("agent", PodNames.agentPort)]).map {
            ["name": .string($0), "containerPort": Self.number($1)]
        }
        var spec: Value = spec
        for (list, own) in [
            ("initContainers", defaults), ("containers", defaults.merging(patch: ["ports": .array(ports)])),
        ] {
            spec[list] = spec[list]?.array.map { .array($0.map { own.merging(patch: $0) }) }
        }
        return spec
    }

    private func spec(of host: String, copying versions: [String]) -> Value {
        let isMember = user.owner.purpose == .member
        var agent = Self.container(
            PodState.container, pool.spec.image,
            ["lodestone", "host", "--data-dir", Self.home, "--pod", "/run/lodestone/identity.json"],
            mounts: [("data", Self.home), ("identity", "/run/lodestone"), ("tmp", "/tmp")])
        agent["readinessProbe"] = [
            "httpGet": ["path": "/ready", "port": Self.number(PodNames.probePort)], "periodSeconds": 3,
            "timeoutSeconds": 3, "failureThreshold": 2,
        ]
        let tools = Self.container(
            "tools", pool.spec.image, ["/bin/busybox", "cp", "/bin/busybox", "/tools/busybox"],
            mounts: [("tools", "/tools")])
        let data: Value = isMember ? ["persistentVolumeClaim": ["claimName": .string(host)]] : ["emptyDir": [:]]
        let secret: Value = ["secretName": .string(PodNames.identity(of: host)), "defaultMode": 0o440]
        let apart: Value = ["weight": 100, "podAffinityTerm": ["topologyKey": "kubernetes.io/hostname"]]
        let zones: Value = [
            "maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "ScheduleAnyway",
        ]
        var spec: Value = [
            "hostname": .string(host), "subdomain": .string(PodNames.domain(of: pool)), "restartPolicy": "Always",
            "terminationGracePeriodSeconds": Self.gracePeriod, "automountServiceAccountToken": false,
            "enableServiceLinks": false,
        ]
        spec["securityContext"] = [
            "runAsNonRoot": true, "runAsUser": 65532, "runAsGroup": 65532, "fsGroup": 65532,
            "fsGroupChangePolicy": "OnRootMismatch", "seccompProfile": ["type": "RuntimeDefault"],
        ]
        if pool.spec.platformAssignsUser == true {
            spec = spec.merging(patch: ["securityContext": ["runAsUser": nil, "runAsGroup": nil, "fsGroup": nil]])
        }
        spec["affinity"] = ["podAntiAffinity": ["preferredDuringSchedulingIgnoredDuringExecution": [apart]]]
        spec["topologySpreadConstraints"] = [zones]
        spec["containers"] = [limited(agent)]
        if isMember { spec["initContainers"] = .array(([tools] + versions.map { copier(of: $0) }).map(limited)) }
        spec["volumes"] = [
            data.merging(patch: ["name": "data"]), ["name": "identity", "secret": secret],
            ["name": "tools", "emptyDir": [:]], ["name": "tmp", "emptyDir": [:]],
        ]
        return selectingOwnPods(spec.merging(patch: pool.spec.podTemplate?.spec.encoded ?? [:]))
    }

    private func limited(_ container: Value) -> Value { Self.container(container, with: user.limits) }

    /// Gives a container the limits as requests too, so that the Pod has the class Guaranteed.
    static func container(_ container: Value, with limits: ClusterResources) -> Value {
        guard !limits.isEmpty else { return container }
        var amounts: Value = [:]
        amounts["cpu"] = limits.cpu.map { .string("\($0.millicores)m") }
        amounts["memory"] = limits.memory.map { .string($0.description) }
        return container.merging(patch: ["resources": ["requests": amounts, "limits": amounts]])
    }

    /// Gives each term with a `topologyKey` the selector of the record, unless it has one.
    private func selectingOwnPods(_ value: Value) -> Value {
        if let elements = value.array { return .array(elements.map(selectingOwnPods)) }
        guard let members = value.members else { return value }
        var result = value
        for (key, member) in members { result[key] = selectingOwnPods(member) }
        if result["topologyKey"] != nil, result["labelSelector"] == nil {
            result["labelSelector"] = ["matchLabels": names.selector]
        }
        return result
    }

    private static func container(
        _ name: String, _ image: String, _ command: [String], mounts: [(volume: String, path: String)]
    ) -> Value {
        let security: Value = [
            "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": ["drop": ["ALL"]],
        ]
        return [
            "name": .string(name), "image": .string(image), "command": .array(command.map(Value.string)),
            "volumeMounts": .array(mounts.map { ["name": .string($0.volume), "mountPath": .string($0.path)] }),
            "securityContext": security, "terminationMessagePolicy": "FallbackToLogsOnError",
        ]
    }

    private static func number(_ number: Int) -> Value { .integer(Int64(number)) }
}
