package import Model

/// What is known in one pass over a pool.
package struct PoolFacts: Sendable {
    /// The objects with the label of the pool; they may be a moment old, and a broken API server may leave some out.
    package var objects: [PoolObject.Key: PoolObject] = [:]
    /// The names of hosts for which Kubernetes has an object with another owner, such as the claim of another pool.
    package var foreignNames: Set<String> = []
    /// The names of the Pods whose successor Kubernetes has refused in the last pass.
    package var irreplaceable: Set<String> = []
    /// The versions of the releases that were added, which need no image.
    package var releases: Set<String> = []
    /// All hosts, also those of other pools.
    package var hosts: [EtcdHost] = []
    package var clusters: [EtcdCluster] = []
    package var gateways: [EtcdGateway] = []
    /// The resource version of each cluster's client Secret, by `NAMESPACE/CLUSTER`.
    package var clientSecrets: [String: String] = [:]
    /// How long the claims of removed members are kept.
    package var quarantineAge: Duration = .seconds(7 * 86400)
    /// After which time a host gets a new certificate.
    package var identityAge: Duration = .seconds(30 * 86400)
    /// The limit of the budget of disruption for the whole fleet.
    package var disruptions: Int?

    package init() {}
}

/// One write to the records of hosts or to Kubernetes; each can be repeated.
package indirect enum PoolEffect: Equatable, Sendable {
    /// What the executor adds to a Secret, because no step sees keys or passwords.
    package enum Content: Equatable, Sendable {
        /// A new key and certificate for this host.
        case identity(EtcdHost)
        /// The data of this Secret.
        case copy(namespace: String, name: String)
    }

    case createHost(EtcdHost)
    /// Stores a host's record, unless it has changed.
    case updateHost(EtcdHost)
    /// Marks the record of a host as deleted; its finalizer keeps it until the Pod is gone.
    case deleteHost(EtcdHost)
    /// Creates an object, unless one has its name; Kubernetes refuses a field that it does not know.
    case create(PoolObject.Kind, Value, adding: Content? = nil)
    /// Creates the Pod of a member or instance again, which must return even if Kubernetes drops a field.
    case recreate(Value)
    /// Changes an object by a JSON merge patch.
    case patch(PoolObject, Value, adding: Content? = nil)
    /// Adds ephemeral containers to a Pod.
    case extend(PoolObject, containers: [Value])
    /// Asks whether Kubernetes would admit a Pod, and changes nothing.
    case check(PodDryRun)
    /// Creates a trial Pod if Kubernetes would admit the successor of a Pod.
    ///
    /// If a quota or a policy refuses only the trial Pod, the dry run is all the proof that the Pod gets.
    case startTrial(for: PoolObject, Value, after: PodDryRun, proof: Value)
    /// Asks for the end of a Pod if Kubernetes would admit its successor; its budget may refuse.
    case evict(PoolObject, after: PodDryRun)
    /// Deletes exactly this object, and never by force: a Pod on a silent node may still run.
    case delete(PoolObject)

    /// The object of Kubernetes that the effect concerns; for a record, the Pod of the host.
    package var key: PoolObject.Key {
        switch self {
        case .createHost(let host), .updateHost(let host), .deleteHost(let host): .init(.pod, host.metadata.name)
        case .create(let kind, let document, _): .init(kind, document[path: "metadata", "name"]?.string ?? "")
        case .recreate(let document): .init(.pod, document[path: "metadata", "name"]?.string ?? "")
        case .check(let dryRun): .init(.pod, dryRun.document[path: "metadata", "name"]?.string ?? "")
        case .startTrial(let pod, _, _, _): pod.key
        case .patch(let object, _, _), .extend(let object, _), .evict(let object, _), .delete(let object): object.key
        }
    }
}
