import Model

/// What a CustomResourceDefinition allows of its objects.
struct DefinitionTraits: Sendable {
    /// The versions that an API server can read.
    let versions: [String]
    /// The versions in which objects may be stored.
    let storedVersions: [String]
    /// The served version with the highest priority, which the garbage collector watches.
    let preferredVersion: String?
    let isNamespaced: Bool

    /// Reads a definition; nil if it has no versions.
    init?(_ document: Value) {
        let entries = document[path: "spec", "versions"]?.array ?? []
        versions = entries.compactMap { $0["name"]?.string }
        guard !versions.isEmpty else { return nil }
        storedVersions = (document[path: "status", "storedVersions"]?.array ?? []).compactMap(\.string)
        preferredVersion = entries.filter { $0["served"] == true }.compactMap { $0["name"]?.string }.sorted()
            .max { Self.priority(of: $0).lexicographicallyPrecedes(Self.priority(of: $1)) }
        isNamespaced = document[path: "spec", "scope"] != "Cluster"
    }

    /// The order of Kubernetes: stable before beta before alpha before other names, and higher numbers first.
    private static func priority(of version: String) -> [Int] {
        let numbers = version.split { !$0.isNumber }.compactMap { Int($0) }
        let stage = ["valpha", "vbeta", "v"].firstIndex(of: version.filter { !$0.isNumber })
        return stage.map { [$0] + numbers } ?? []
    }
}
