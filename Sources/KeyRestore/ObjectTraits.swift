import Kubernetes
import Model

/// What a restore must know of a Kubernetes object; of an encrypted one, only the key and the encryption are known.
struct ObjectTraits: Sendable {
    /// An entry of `metadata.ownerReferences`.
    struct Owner: Sendable {
        let uid: String
        /// The kind and the name, for people.
        let title: String
        /// The keys that the owner may have; a reference does not show whether it is a custom resource, or has a
        /// namespace.
        let keys: [KubernetesKey]
    }

    let key: KubernetesKey
    /// The provider and the key; nil for plain text.
    private(set) var encryption: String?
    private(set) var uid: String = ""
    /// The `deletionTimestamp`.
    private(set) var deletion: String?
    private(set) var owners: [Owner] = []
    /// The cluster IPs and node ports of a Service.
    private(set) var addresses: [String] = []
    /// The PersistentVolume of a claim.
    private(set) var volume: KubernetesKey?

    /// Reads a value; nil if it is no Kubernetes object.
    init?(_ bytes: [UInt8], _ value: [UInt8], registry: String?) {
        guard let key = KubernetesKey(bytes, registry: registry) else { return nil }
        self.key = key
        if let found = KubernetesEncryption(value) {
            encryption = found.description
            return
        }
        guard let document = StoredObjectValue(value)?.document else { return nil }
        uid = document[path: "metadata", "uid"]?.string ?? ""
        deletion = document[path: "metadata", "deletionTimestamp"]?.string
        owners = (document[path: "metadata", "ownerReferences"]?.array ?? []).map { Self.owner($0, of: key) }
        if key.isBuiltIn("services"), let spec = document["spec"] { addresses = Self.addresses(in: spec) }
        if key.isBuiltIn("persistentvolumeclaims"), let name = document[path: "spec", "volumeName"]?.string {
            volume = KubernetesKey(registry: key.registry, resource: "persistentvolumes", name: name)
        }
    }

    /// The keys of the Namespace and the definition, without which the object cannot exist.
    var parents: [KubernetesKey] { [key.namespaceKey, key.definitionKey].compactMap(\.self) }

    private static func owner(_ reference: Value, of key: KubernetesKey) -> Owner {
        let (kind, name) = (reference["kind"]?.string ?? "", reference["name"]?.string ?? "")
        let group = String(reference["apiVersion"]?.string?.split(separator: "/").first ?? "")
        let keys = (group.contains(".") ? [group, ""] : [""]).flatMap { group in
            [key.namespace, ""].map { namespace in
                KubernetesKey(
                    registry: key.registry, group: group, resource: KubernetesKey.plural(of: kind),
                    namespace: namespace, name: name)
            }
        }
        return Owner(uid: reference["uid"]?.string ?? "", title: "\(kind) \(name)", keys: keys)
    }

    private static func addresses(in spec: Value) -> [String] {
        let addresses = ([spec["clusterIP"] ?? .null] + (spec["clusterIPs"]?.array ?? [])).compactMap(\.string)
        let ports = (spec["ports"]?.array ?? []).map { $0["nodePort"] } + [spec["healthCheckNodePort"]]
        return addresses.filter { !["", "None"].contains($0) }.map { "IP address \($0)" }
            + ports.compactMap { $0?.integer }.filter { $0 > 0 }.map { "node port \($0)" }
    }
}
