package import Etcd
import Kubernetes
import Model

/// Finds in a past state what Kubernetes deletes together with some objects, one generation in each pass.
///
/// These are the objects of a Namespace or a definition, and the objects with a reference to an owner.
package struct DependentSearch: Sendable {
    package private(set) var found: [KeyValue] = []
    /// The keys of encrypted objects, which may be dependents.
    package private(set) var hidden: Set<[UInt8]> = []

    private let registry: String?
    private var known: Set<[UInt8]> = []
    private var registries: Set<String> = []
    private var parents: Set<KubernetesKey> = []
    private var owners: Set<String> = []
    /// The namespaces of the owners that are no parents; an empty name stands for an owner without one.
    private var namespaces: Set<String> = []

    /// Begins a search at some keys.
    package init(from keys: [KeyValue], registry: String?) {
        self.registry = registry
        begin(at: keys)
    }

    /// The ranges of the next pass; empty if the search has ended.
    package var ranges: [KeyRange] { registries.sorted().map { .prefix($0) } }

    /// Whether the next pass needs the value of a key.
    package func reads(_ bytes: [UInt8]) -> Bool {
        guard !known.contains(bytes), let key = KubernetesKey(bytes, registry: registry), !key.isBuiltIn("events")
        else { return false }
        return !parents.isEmpty || isNearOwner(key)
    }

    /// What the next pass keeps of a key; nil if it is no dependent.
    package func kept(of stored: KeyValue) -> KeyValue? {
        guard let key = KubernetesKey(stored.key, registry: registry) else { return nil }
        if [key.namespaceKey, key.definitionKey].contains(where: { $0.map(parents.contains) ?? false }) {
            return stored
        }
        guard KubernetesEncryption(stored.value) == nil else {
            // An object is never empty, so this marks a key whose value is not needed.
            return isNearOwner(key) ? KeyValue(key: stored.key, value: []) : nil
        }
        return StoredOwners.uids(in: stored.value).contains(where: owners.contains) ? stored : nil
    }

    /// Takes the result of a pass.
    package mutating func add(_ keys: [KeyValue]) {
        let dependents = keys.filter { !$0.value.isEmpty }
        hidden.formUnion(keys.filter(\.value.isEmpty).map(\.key))
        hidden.subtract(dependents.map(\.key))
        found += dependents
        begin(at: dependents)
    }

    /// The keys of the dependents and of the encrypted objects.
    package var keys: [[UInt8]] { found.map(\.key) + hidden }

    /// The notes about objects that are missing now and are not restored; `existing` are those of ``keys`` that exist.
    package func notes(existing: Set<[UInt8]>, isRestored: Bool) -> [String] {
        var plan = KeyWritePlan()
        func note(_ keys: [[UInt8]], _ subject: String, _ advice: String) {
            let missing = keys.filter { !existing.contains($0) }.map { EtcdKey($0).description }.sorted()
            plan.note(
                missing.count, subject,
                "they stay missing, such as \(missing.prefix(3).joined(separator: ", ")). \(advice)")
        }
        if !isRestored {
            note(found.map(\.key), "Dependents of the selected objects", "To restore them too, add --cascade.")
        }
        note(
            Array(hidden), "Encrypted objects that may be dependents",
            "Their owners cannot be read; restore those that you need with --key.")
        return plan.notes
    }

    private mutating func begin(at keys: [KeyValue]) {
        let objects = keys.compactMap { [registry] in ObjectTraits($0.key, $0.value, registry: registry) }
            .filter { !$0.uid.isEmpty }
        known.formUnion(keys.map(\.key))
        (registries, owners) = (Set(objects.map(\.key.registry)), Set(objects.map(\.uid)))
        parents = Set(objects.map(\.key).filter(\.isParent))
        namespaces = Set(objects.filter { !$0.key.isParent }.map(\.key.namespace))
    }

    /// An owner with a namespace has its dependents there.
    private func isNearOwner(_ key: KubernetesKey) -> Bool {
        namespaces.contains(key.namespace) || namespaces.contains("")
    }
}
