package import Model

/// An object of Kubernetes with the label of a pool, as far as decisions need it.
package struct PoolObject: Equatable, Sendable {
    /// The kinds that a pool creates, by their names in paths.
    package enum Kind: String, CaseIterable, Sendable {
        case pod = "pods"
        case claim = "persistentvolumeclaims"
        case service = "services"
        case secret = "secrets"
        case budget = "poddisruptionbudgets"

        package var apiVersion: String { self == .budget ? "policy/v1" : "v1" }

        /// The name in documents and messages.
        package var name: String {
            switch self {
            case .pod: "Pod"
            case .claim: "PersistentVolumeClaim"
            case .service: "Service"
            case .secret: "Secret"
            case .budget: "PodDisruptionBudget"
            }
        }
    }

    /// The kind and the name of an object.
    package struct Key: Hashable, Sendable, CustomStringConvertible {
        package let kind: Kind
        package let name: String

        package init(_ kind: Kind, _ name: String) { (self.kind, self.name) = (kind, name) }

        package var description: String { "\(kind.name) \(name)" }
    }

    package let key: Key
    package let uid: String
    /// The resource version of a claim in quarantine, which is deleted only if it has not changed.
    package let version: String?
    package let poolUID: String
    /// The record for which it was created; nil for the Service of the whole pool.
    package let owner: HostPod?
    /// A digest of what it was made from.
    package let revision: String
    /// The revision of a Pod's successor that a trial Pod has proved.
    let provedRevision: String?
    package let isDeleting: Bool
    package let pod: PodState?
    /// The size that a claim requests, once it has a volume.
    let boundSize: ByteCount?
    /// Whether a claim has a volume that was created for the node of a Pod.
    let isPlaced: Bool
    /// Since when a claim is in quarantine.
    let quarantineTime: Timestamp?
    /// The keys that the pool has written into a Secret.
    package let keys: [String]
    /// Whether the values of these keys have changed since.
    let isAltered: Bool
    /// The labels by which Services, budgets and watches select it.
    private let labels: [String?]
    /// The spec of a Service or a budget; empty for other kinds.
    let spec: Value

    /// Reads a document of Kubernetes.
    package init(_ document: Value, of kind: Kind) {
        let metadata = document["metadata"] ?? [:]
        func label(_ name: String) -> String? { metadata[path: "labels", name]?.string }
        key = Key(kind, metadata["name"]?.string ?? "")
        uid = metadata["uid"]?.string ?? ""
        poolUID = label(PodNames.uidLabel) ?? ""
        revision = metadata[path: "annotations", PodNames.revisionKey]?.string ?? ""
        provedRevision = metadata[path: "annotations", TrialPod.proofKey]?.string
        isDeleting = metadata["deletionTimestamp"]?.string != nil
        if let purpose = label(PodNames.purposeLabel).flatMap(HostPod.Purpose.init(rawValue:)),
            let namespace = label(PodNames.namespaceLabel),
            let name = metadata[path: "annotations", PodNames.nameKey]?.string
        {
            let record = ObjectMeta(name: name, namespace: namespace)
            owner = HostPod(in: label(PodNames.poolLabel) ?? "", for: purpose, of: record)
        } else {
            owner = nil
        }
        pod = kind == .pod ? PodState(document) : nil
        let isBound = document[path: "status", "phase"] == "Bound"
        let size = document[path: "spec", "resources", "requests", "storage"]?.string
        boundSize = isBound ? size.flatMap { ByteCount($0) } : nil
        isPlaced = isBound && metadata[path: "annotations", "volume.kubernetes.io/selected-node"] != nil
        // A time that a person has mistyped keeps the claim for ever.
        quarantineTime = label(PodNames.quarantineLabel).map { text in
            Timestamp(secondsSinceEpoch: Int64(text).flatMap { $0 > 1_000_000_000 ? $0 : nil } ?? .max)
        }
        version = quarantineTime == nil ? nil : metadata["resourceVersion"]?.string
        (keys, isAltered) = kind == .secret ? SecretNote.read(document) : ([], false)
        labels = [PodNames.poolLabel, PodNames.namespaceLabel, PodNames.purposeLabel, PodNames.ownerLabel].map(label)
        spec = kind == .service || kind == .budget ? document["spec"] ?? [:] : [:]
    }

    /// Whether it is selected like another object, and names the same record.
    func hasLabels(of other: PoolObject) -> Bool { labels == other.labels && owner == other.owner }
}

/// What the status of a Pod says.
package struct PodState: Equatable, Sendable {
    /// The name of the container with the agent.
    static let container: String = "host"

    let node: String
    let ip: String
    /// Whether the container of the agent runs, as far as its node has reported.
    package let isRunning: Bool
    let isReady: Bool
    /// How often the container of the agent has started again.
    let restarts: Int64
    /// Whether its containers have ended permanently, as after an eviction by the kubelet.
    let hasEnded: Bool
    /// Why the agent does not run or cannot be reached; empty if Kubernetes knows no reason.
    let problem: String
    /// Whether no node takes it, or a container cannot start.
    let isStuck: Bool
    let limits: ClusterResources
    let usage: PodUsage
    /// When the container was killed for its memory, if that is how it last ended.
    let memoryKillTime: Timestamp?
    /// The names of the init containers.
    let preparations: [String]
    /// The ephemeral containers by name, each with the reason why it has failed, or an empty one.
    let additions: [String: String]
    /// Those of them that ran and failed; Kubernetes does not start them again.
    let failedAdditions: Set<String>

    init(_ document: Value) {
        let (spec, status) = (document["spec"] ?? [:], document["status"] ?? [:])
        func entry(_ name: String, in list: Value?, by key: String = "name") -> Value? {
            list?.array?.first { $0[key]?.string == name }
        }
        func names(_ list: Value?) -> [String] { (list?.array ?? []).compactMap { $0["name"]?.string } }
        let own = entry(Self.container, in: status["containerStatuses"])
        let ready = entry("Ready", in: status["conditions"], by: "type")
        node = spec["nodeName"]?.string ?? ""
        ip = status["podIP"]?.string ?? ""
        isRunning = own?[path: "state", "running"] != nil
        restarts = own?["restartCount"]?.integer ?? 0
        isReady = ready?["status"] == "True"
        hasEnded = status["phase"] == "Failed" || status["phase"] == "Succeeded"
        let given = entry(Self.container, in: spec["containers"])?[path: "resources", "limits"]
        limits = ClusterResources(
            cpu: given?["cpu"]?.string.flatMap { CPUCount($0) },
            memory: given?["memory"]?.string.flatMap { ByteCount($0) })
        usage = PodUsage(spec)
        let end = own?[path: "state", "terminated"] ?? own?[path: "lastState", "terminated"]
        memoryKillTime = end?["reason"] == "OOMKilled" ? end?["finishedAt"]?.string.flatMap { Timestamp($0) } : nil
        preparations = names(spec["initContainers"])
        let added = names(spec["ephemeralContainers"]).map { name in
            (name, entry(name, in: status["ephemeralContainerStatuses"]).flatMap(Self.failure) ?? "")
        }
        additions = Dictionary(added) { first, _ in first }
        failedAdditions = Set(
            additions.keys.filter { name in
                let ended = entry(name, in: status["ephemeralContainerStatuses"])?[path: "state", "terminated"]
                return ended != nil && ended?["exitCode"] != 0
            })

        let scheduled = entry("PodScheduled", in: status["conditions"], by: "type")
        let containers = (status["initContainerStatuses"]?.array ?? []) + [own].compactMap(\.self)
        isStuck = scheduled?["status"] == "False" || containers.contains { Self.failure(of: $0) != nil }
        if document[path: "metadata", "deletionTimestamp"]?.string != nil {
            problem = node.isEmpty ? "its Pod is being deleted" : "its Pod is being deleted on node \(node)"
        } else if hasEnded {
            problem = "its Pod has ended: \(Self.words(status))"
        } else if let scheduled, scheduled["status"] == "False" {
            problem = "its Pod is not scheduled: \(Self.words(scheduled))"
        } else if let failure = containers.lazy.compactMap(Self.failure).first {
            problem = "its Pod does not start: \(failure)"
        } else {
            problem = isRunning ? "" : node.isEmpty ? "its Pod waits for a node" : "its Pod starts on node \(node)"
        }
    }

    /// Why a container does not run although it should; nil if it runs, starts or has done its work.
    private static func failure(of container: Value) -> String? {
        let name = container["name"]?.string ?? ""
        let last = container[path: "state", "terminated"] ?? container[path: "lastState", "terminated"]
        if let waiting = container[path: "state", "waiting"] {
            let reason = waiting["reason"]?.string ?? ""
            guard !["", "ContainerCreating", "PodInitializing"].contains(reason) else { return nil }
            return "container \(name): \(words(reason == "CrashLoopBackOff" ? last ?? waiting : waiting))"
        }
        guard let ended = container[path: "state", "terminated"], ended["exitCode"] != 0 else { return nil }
        return "container \(name): \(words(ended))"
    }

    /// The reason and the last line of the message, which can be the log of a container.
    private static func words(_ state: Value) -> String {
        let line = state["message"]?.string?.split(separator: "\n").last.map { String($0.prefix(400)) }
        return [state["reason"]?.string, line].compactMap(\.self).joined(separator: ": ").withoutFullStop
    }
}
