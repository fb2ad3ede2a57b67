import Kubernetes
import Model

/// What a restore must know of a Kubernetes object; of an encrypted one, only the key and the encryption are known.
///
/// It is a class, because a plan has each object in several lists.
final class ObjectTraits: Sendable {
    /// An entry of `metadata.ownerReferences`.
    struct Owner: Sendable {
        let uid: String
        /// The version of the reference, without the group.
        let version: String
        /// The kind and the name, for people.
        let title: String
        /// The keys that the owner may have; a reference does not show whether it is a custom resource, or has a
        /// namespace.
        let keys: [KubernetesKey]
    }

    /// The claim to which a PersistentVolume is bound.
    struct Claim: Sendable {
        let key: KubernetesKey
        let uid: String
        /// Whether Kubernetes erases the disk when the claim is missing.
        let isErasing: Bool
    }

    /// The resources that a controller creates again from their owner, without a loss.
    private static let derived: Set<String> = ["controllerrevisions", "endpointslices", "jobs", "pods", "replicasets"]

    let key: KubernetesKey
    /// The provider and the key; nil for plain text.
    let encryption: String?
    let uid: String
    /// The `deletionTimestamp`.
    let deletion: String?
    let owners: [Owner]
    /// The cluster IPs and node ports of a Service.
    let addresses: [String]
    /// The PersistentVolume of a claim.
    let volume: KubernetesKey?
    let claim: Claim?
    let definition: DefinitionTraits?
    /// The version in which the object is stored, without the group.
    let version: String
    /// Whether the object is a Job or a Pod that has ended.
    let isFinished: Bool

    /// Reads a value; nil if it is no Kubernetes object.
    init?(_ bytes: [UInt8], _ value: [UInt8], registry: String?) {
        guard let key = KubernetesKey(bytes, registry: registry) else { return nil }
        let encryption: KubernetesEncryption? = KubernetesEncryption(value)
        guard let document: Value = encryption == nil ? StoredObjectValue(value)?.document : [:] else { return nil }
        let (metadata, spec): (Value, Value) = (document["metadata"] ?? [:], document["spec"] ?? [:])
        self.key = key
        self.encryption = encryption?.description
        uid = metadata["uid"]?.string ?? ""
        deletion = metadata["deletionTimestamp"]?.string
        owners = (metadata["ownerReferences"]?.array ?? []).map { Self.owner($0, of: key) }
        addresses = key.isBuiltIn("services") ? Self.addresses(in: spec) : []
        volume = (key.isBuiltIn("persistentvolumeclaims") ? spec["volumeName"]?.string : nil).map {
            KubernetesKey(registry: key.registry, resource: "persistentvolumes", name: $0)
        }
        claim = key.isBuiltIn("persistentvolumes") ? Self.claim(in: spec, of: key) : nil
        definition = key.isDefinition && encryption == nil ? DefinitionTraits(document) : nil
        version = Self.version(in: document)
        isFinished = (key.isBuiltIn("jobs") || key.isBuiltIn("pods")) && document["status"].map(Self.hasEnded) ?? false
    }

    /// Whether controllers create and delete objects of this resource in their usual work.
    var isDerived: Bool { Self.derived.contains(key.qualifiedResource) }

    /// Whether the object is a PersistentVolumeClaim.
    var isClaim: Bool { key.isBuiltIn("persistentvolumeclaims") }

    /// Whether all owners are missing among some uids; the uid of an encrypted one among `objects` is unknown.
    func isOrphan(among uids: Set<String>, _ objects: [[UInt8]: ObjectTraits]) -> Bool {
        !owners.isEmpty
            && !owners.contains { owner in
                uids.contains(owner.uid) || owner.keys.contains { objects[$0.bytes]?.encryption != nil }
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
        return Owner(
            uid: reference["uid"]?.string ?? "", version: version(in: reference), title: "\(kind) \(name)", keys: keys)
    }

    private static func hasEnded(_ status: Value) -> Bool {
        let conditions = (status["conditions"]?.array ?? []).filter { $0["status"] == "True" }.map { $0["type"] }
        return (conditions + [status["phase"]]).contains {
            ["Complete", "Failed", "Succeeded"].contains($0?.string ?? "")
        }
    }

    private static func version(in document: Value) -> String {
        String(document["apiVersion"]?.string?.split(separator: "/").last ?? "")
    }

    /// A reference without a uid only reserves the volume.
    private static func claim(in spec: Value, of key: KubernetesKey) -> Claim? {
        guard let reference = spec["claimRef"], let uid = reference["uid"]?.string, !uid.isEmpty else { return nil }
        return Claim(
            key: KubernetesKey(
                registry: key.registry, resource: "persistentvolumeclaims",
                namespace: reference["namespace"]?.string ?? "", name: reference["name"]?.string ?? ""), uid: uid,
            isErasing: ["Delete", "Recycle"].contains(spec["persistentVolumeReclaimPolicy"]?.string ?? ""))
    }

    private static func addresses(in spec: Value) -> [String] {
        let addresses = ([spec["clusterIP"] ?? .null] + (spec["clusterIPs"]?.array ?? [])).compactMap(\.string)
        let ports = (spec["ports"]?.array ?? []).map { $0["nodePort"] } + [spec["healthCheckNodePort"]]
        return addresses.filter { !["", "None"].contains($0) }.map { "IP address \($0)" }
            + ports.compactMap { $0?.integer }.filter { $0 > 0 }.map { "node port \($0)" }
    }
}
