package import Model

/// Selects Kubernetes objects by namespace, kind and name; an empty list allows every value.
package struct KubernetesSelection: Structure {
    /// The namespaces; each includes its Namespace object.
    package var namespaces: [String] = []
    /// The kinds as kubectl takes them.
    package var kinds: [String] = []
    package var names: [String] = []
    /// The `--etcd-prefix` of the API server; empty for the usual ones.
    package var prefix: String = ""

    package init() {}

    package static let fields: [Field<KubernetesSelection>] = [
        Field("namespaces", \.namespaces, "The namespaces; each includes its Namespace object.", .atMost(100)),
        Field("kinds", \.kinds, "The kinds, such as Deployment, deploy or widgets.example.com.", .atMost(100)),
        Field("names", \.names, "The names of the objects.", .atMost(100)),
        Field("prefix", \.prefix, "The --etcd-prefix of the API server, if it is not /registry."),
    ]

    package var isGiven: Bool { !namespaces.isEmpty || !kinds.isEmpty || !names.isEmpty }

    /// The prefix with a slash at both ends, as the API server uses it; nil for the usual ones.
    package var registry: String? {
        guard !prefix.isEmpty else { return nil }
        return "/" + prefix.split(separator: "/").map { $0 + "/" }.joined()
    }

    /// Whether a key belongs to a selected object.
    package func contains(_ key: [UInt8]) -> Bool {
        guard let key = KubernetesKey(key, registry: registry) else { return false }
        let namespace = key.isBuiltIn("namespaces") ? key.name : key.namespace
        return (namespaces.isEmpty || namespaces.contains(namespace)) && (names.isEmpty || names.contains(key.name))
            && (kinds.isEmpty || kinds.contains(where: key.isOf(kind:)))
    }
}
