import Model

/// The Secrets and ConfigMaps of one namespace that were read.
struct PodSources: Sendable {
    /// A Secret or a ConfigMap.
    struct Name: Hashable, Sendable, CustomStringConvertible {
        let isSecret: Bool
        let name: String

        static func secret(_ name: String) -> Name { Name(isSecret: true, name: name) }
        static func configMap(_ name: String) -> Name { Name(isSecret: false, name: name) }

        var description: String { "\(isSecret ? "Secret" : "ConfigMap") \"\(name.inert)\"" }
    }

    /// One value of a Secret or a ConfigMap.
    struct Key: Hashable, Sendable, CustomStringConvertible {
        let source: Name
        let key: String

        var description: String { "\(key.inert) of \(source)" }
    }

    private var values: [Name: [String: String]] = [:]
    /// Why objects could not be read.
    var refusals: [Name: KubernetesReader.Refusal] = [:]

    /// Adds an object as the API server sends it.
    mutating func add(_ document: Value, as name: Name) {
        let data = document["data"]?.texts ?? [:]
        values[name] =
            name.isSecret
            ? data.compactMapValues { Base64.decode($0).flatMap { String(validating: $0, as: UTF8.self) } } : data
    }

    /// Whether an object was requested, with or without success.
    func knows(_ name: Name) -> Bool { values[name] != nil || refusals[name] != nil }

    /// The keys of an object, in the order of their names.
    func keys(of name: Name) -> [Key] { (values[name] ?? [:]).keys.sorted().map { Key(source: name, key: $0) } }

    subscript(key: Key) -> String? { values[key.source]?[key.key] }
}
