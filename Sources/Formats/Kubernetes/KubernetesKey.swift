import Etcd

/// The key of a Kubernetes object, split into resource, namespace and name.
package struct KubernetesKey: Sendable, Hashable {
    /// The prefix of all objects, with a slash at the end.
    package let registry: String
    /// The API group; empty if the key has none.
    package let group: String
    /// The plural of the kind, such as `pods`.
    package let resource: String
    /// The namespace; empty for an object without one.
    package let namespace: String
    package let name: String

    /// The resources whose keys have another name, from `SpecialDefaultResourcePrefixes` of kube-apiserver.
    private static let places: [String: String] = [
        "services": "services/specs", "endpoints": "services/endpoints", "nodes": "minions",
        "replicationcontrollers": "controllers", "ingresses": "ingress", "podsecuritypolicies": "podsecuritypolicy",
    ]
    private static let resources: [String: String] = Dictionary(places.map { ($1, $0) }) { first, _ in first }

    private static let shortNames: [String: String] = [
        "cj": "cronjobs", "cm": "configmaps", "crd": "customresourcedefinitions", "crds": "customresourcedefinitions",
        "deploy": "deployments", "ds": "daemonsets", "ep": "endpoints", "ev": "events",
        "hpa": "horizontalpodautoscalers", "ing": "ingresses", "limits": "limitranges", "netpol": "networkpolicies",
        "no": "nodes", "ns": "namespaces", "pc": "priorityclasses", "pdb": "poddisruptionbudgets", "po": "pods",
        "pv": "persistentvolumes", "pvc": "persistentvolumeclaims", "quota": "resourcequotas",
        "rc": "replicationcontrollers", "rs": "replicasets", "sa": "serviceaccounts", "sc": "storageclasses",
        "sts": "statefulsets", "svc": "services",
    ]

    package init(registry: String, group: String = "", resource: String, namespace: String = "", name: String) {
        (self.registry, self.group, self.resource) = (registry, group, resource)
        (self.namespace, self.name) = (namespace, name)
    }

    /// Splits a key; nil if it is not the key of an object.
    ///
    /// `registry` is the `--etcd-prefix` of the API server with a slash at the end; nil for the usual ones.
    package init?(_ key: [UInt8], registry: String? = nil) {
        let registries: [String] = registry.map { [$0] } ?? KubernetesKeyParts.registries
        guard let registry = registries.first(where: { key.starts(with: $0.utf8) }),
            let parts = key.withUnsafeBytes({ KubernetesKeyParts($0, registryLength: registry.utf8.count) })
        else { return nil }
        let rest: ArraySlice<UInt8> = key.dropFirst(registry.utf8.count)
        let slash: UInt8 = UInt8(ascii: "/")
        guard String(validating: rest, as: UTF8.self) != nil, !key[parts.nameStart...].contains(slash),
            !rest.split(separator: slash, omittingEmptySubsequences: false).contains(where: \.isEmpty)
        else { return nil }
        func text(_ part: Range<Int>?) -> String { part.map { String(decoding: key[$0], as: UTF8.self) } ?? "" }
        let place: String = text(parts.resource)
        self.init(
            registry: registry, group: text(parts.group),
            resource: parts.group == nil ? Self.resources[place] ?? place : place, namespace: text(parts.namespace),
            name: text(parts.nameStart..<key.count))
    }

    package var resourcePrefix: [UInt8] {
        Array((registry + (group.isEmpty ? Self.places[resource] ?? resource : "\(group)/\(resource)") + "/").utf8)
    }

    /// The key in etcd.
    package var bytes: [UInt8] { resourcePrefix + (namespace.isEmpty ? name : "\(namespace)/\(name)").utf8 }

    /// The resource with its group, if the key has one: `pods`, `widgets.example.com`.
    package var qualifiedResource: String { group.isEmpty ? resource : "\(resource).\(group)" }

    /// Whether the object is of a resource without a group in its key.
    package func isBuiltIn(_ resource: String) -> Bool { group.isEmpty && self.resource == resource }

    /// Whether the object is a CustomResourceDefinition.
    package var isDefinition: Bool { group == "apiextensions.k8s.io" && resource == "customresourcedefinitions" }

    /// The key of the object's Namespace; nil if it has none.
    package var namespaceKey: KubernetesKey? {
        namespace.isEmpty ? nil : KubernetesKey(registry: registry, resource: "namespaces", name: namespace)
    }

    /// The key of the object's CustomResourceDefinition; nil if it is no custom resource.
    package var definitionKey: KubernetesKey? {
        guard !["", "apiextensions.k8s.io", "apiregistration.k8s.io"].contains(group) else { return nil }
        return KubernetesKey(
            registry: registry, group: "apiextensions.k8s.io", resource: "customresourcedefinitions",
            name: qualifiedResource)
    }

    /// Whether the object is of a kind as kubectl takes it: `Deployment`, `deployments.apps` or `deploy`.
    package func isOf(kind: String) -> Bool {
        let parts = kind.lowercased().split(separator: ".", maxSplits: 1).map(String.init)
        guard let word = parts.first else { return false }
        if let wanted = parts.dropFirst().first {
            // The keys of built-in kinds do not have their group.
            let isBuiltIn = !wanted.contains(".") || wanted.hasSuffix(".k8s.io")
            guard group.isEmpty ? isBuiltIn : group == wanted else { return false }
        }
        return resource == word || resource == Self.plural(of: word) || resource == Self.shortNames[word]
    }

    /// The usual resource of a kind; a CustomResourceDefinition may name another one.
    package static func plural(of kind: String) -> String {
        let word = kind.lowercased()
        if word == "endpoints" { return word }
        if ["s", "x", "ch", "sh"].contains(where: word.hasSuffix) { return word + "es" }
        if word.hasSuffix("y"), let before = word.dropLast().last, !"aeiou".contains(before) {
            return word.dropLast() + "ies"
        }
        return word + "s"
    }
}
