import Model
import Plans
import Pods
import Store

/// The custom resources of one pool's Kubernetes: one watch for each kind, over all namespaces.
///
/// A right in one namespace would end with that namespace, before the finalizers of its resources are removed.
final class ResourceWatch: Sendable {
    /// What is known about one resource.
    enum Sighting {
        case unknown
        case found(CustomResource?)
    }

    let connection: PoolConnection
    private let mirrors: [Kind: ObjectMirror<CustomResource>]

    /// `changed` gets the resources that have changed, and none if only the state of a watch has.
    init(through connection: PoolConnection, changed: @escaping @Sendable ([RecordID]) -> Void) {
        self.connection = connection
        mirrors = Dictionary(
            uniqueKeysWithValues: CustomKind.all.map(\.kind).map { kind in
                let path: String = KubernetesAPI.path(of: kind.plural, apiVersion: kind.apiVersion, in: nil)
                let mirror = ObjectMirror(path, selector: nil, on: connection.api, read: CustomResource.init) { keys in
                    changed(keys.map { Self.id(of: $0, kind) })
                }
                return (kind, mirror)
            })
    }

    private static func id(of key: String, _ kind: Kind) -> RecordID {
        let namespace: Substring = key.prefix { $0 != "/" }
        return RecordID(kind, namespace: String(namespace), name: String(key.dropFirst(namespace.count + 1)))
    }

    /// Watches until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for mirror in mirrors.values { group.addTask { await mirror.run() } }
        }
    }

    func sighting(of id: RecordID) -> Sighting {
        switch mirrors[id.kind]?.content {
        case .current(let items): .found(items["\(id.namespace)/\(id.name)"])
        // The kind has no definition.
        case .failed(let error) where error.status == 404: .found(nil)
        case .failed, .awaited, nil: .unknown
        }
    }

    /// The known resources of some kinds, in one namespace or in all.
    func resources(of kinds: [Kind] = CustomKind.all.map(\.kind), in namespace: String? = nil) -> [RecordID:
        CustomResource]
    {
        var found: [RecordID: CustomResource] = [:]
        let prefix: String = namespace.map { "\($0)/" } ?? ""
        for kind in kinds {
            guard case .current(let items) = mirrors[kind]?.content else { continue }
            for (key, item) in items where key.hasPrefix(prefix) { found[Self.id(of: key, kind)] = item }
        }
        return found
    }

    /// The kinds whose resources are known.
    var knownKinds: Set<Kind> {
        Set(mirrors.filter { if case .current = $0.value.content { true } else { false } }.keys)
    }

    /// The number of known resources.
    var count: Int {
        mirrors.values.reduce(0) { sum, mirror in
            if case .current(let items) = mirror.content { sum + items.count } else { sum }
        }
    }

    /// The finding of a pool whose Kubernetes answers, but not with the resources; `PoolProblem` reports silence.
    func finding(of pool: String) -> Finding? {
        for kind in CustomKind.all.map(\.kind) {
            guard case .failed(let error) = mirrors[kind]?.content, error.status != nil else { continue }
            return Finding(
                .notFollowed, .warning,
                "pool \"\(pool)\" cannot read \(kind.qualifiedPlural), so their changes do not arrive: "
                    + (error.status == 404 ? "Kubernetes has no such kind" : error.description.withoutFullStop),
                remedy: error.status == 404
                    ? "Upgrade the Helm release, or give the output of `lodestone crd print` to kubectl apply."
                    : "Give the controller the ClusterRole of the Helm chart.")
        }
        return nil
    }
}
