package import Etcd
import Kubernetes
package import Model

/// Kubernetes objects of the past as manifests, with the keys that are left out.
///
/// An object is either complete or left out.
package struct KeyManifests: Sendable {
    /// The manifests, in the order in which they should be applied.
    package private(set) var objects: [Value] = []
    /// The keys without a manifest.
    package private(set) var omitted: [KeyRestoreEntry] = []
    /// What the user should know before applying them.
    package private(set) var notes: [String] = []

    /// Converts keys; `isHidden` says which values the user may not see.
    package init(of keys: [KeyValue], registry: String?, isHidden: (KeyValue) -> Bool) {
        let traits = keys.map { ObjectTraits($0.key, $0.value, registry: registry) }
        var plan = KeyWritePlan()
        var covered: Set<String> = []
        var unowned = 0
        var finished = 0
        // An operator that sees an owner before its claims and Secrets creates empty ones.
        for position in RestoreOrder.positions(of: traits, followsOwners: \.isDerived) {
            let stored = keys[position]
            func omit(_ reason: KeyRestoreEntry.Reason, _ detail: String) {
                plan.left.append(KeyRestoreEntry(stored.key, traits[position]?.key, .leave, reason, detail))
            }
            guard let object = traits[position] else {
                omit(.undecodable, "it is no Kubernetes object in protobuf or JSON")
                continue
            }
            if object.key.isBuiltIn("events") {
                omit(.event, "it is an Event")
            } else if object.key.isBuiltIn("ranges") || object.key.isBuiltIn("masterleases") {
                omit(.bookkeeping, "the API server maintains it")
            } else if let encryption = object.encryption {
                omit(.undecodable, "it is encrypted (\(encryption))")
            } else if isHidden(stored) {
                omit(.secret, "it is a Secret")
            } else if object.isFinished {
                omit(.owned, "it has finished, and would run again")
                covered.insert(object.uid)
                finished += 1
            } else if object.isDerived,
                let owner = object.owners.first(where: { covered.contains($0.uid) })
            {
                omit(.owned, "\(owner.title) creates it again")
                covered.insert(object.uid)
            } else if let decoded = StoredObjectValue(stored.value) {
                let manifest = KubernetesManifest(decoded)
                if let document = manifest.document {
                    objects.append(document)
                    covered.insert(object.uid)
                    if !object.owners.isEmpty { unowned += 1 }
                } else {
                    let fields = Set(manifest.unknownFields).sorted().prefix(5).joined(separator: ", ")
                    omit(.undecodable, "this \(decoded.kind) (\(decoded.apiVersion)) has unknown fields: \(fields)")
                }
            }
        }
        plan.note(.event, "Events", "they are left out, because they describe the past.")
        plan.note(
            plan.left.count { $0.reason == .owned } - finished, "Objects that their owners create again",
            "they are left out.")
        plan.note(
            finished, "Finished Jobs and Pods",
            "they are left out, because they would run again. Without -o yaml, the command restores them as finished.")
        plan.note(.secret, "Secrets", "they are left out. To print them, add --reveal.")
        plan.note(
            .undecodable, "Values that cannot be decoded completely",
            "they are left out. Without -o yaml, the command restores them as they were stored.")
        plan.note(unowned, "Objects with owners", "their references are removed, because an owner gets a new uid.")
        plan.note(
            objects.count { $0["kind"] == "CustomResourceDefinition" }, "CustomResourceDefinitions",
            "if kubectl does not know their kinds yet, apply the manifests a second time.")
        (omitted, notes) = (plan.left, plan.notes)
    }
}
