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
    /// The metadata of each object.
    private var metadata: [Name: Value] = [:]
    /// Why objects could not be read.
    var refusals: [Name: KubernetesReader.Refusal] = [:]

    /// Adds an object as the API server sends it.
    mutating func add(_ document: Value, as name: Name) {
        metadata[name] = document["metadata"]
        let data = document["data"]?.texts ?? [:]
        values[name] =
            name.isSecret
            ? data.compactMapValues { Base64.decode($0).flatMap { String(validating: $0, as: UTF8.self) } } : data
    }

    /// Whether an object was requested, with or without success.
    func knows(_ name: Name) -> Bool { values[name] != nil || refusals[name] != nil }

    /// The keys of an object, in the order of their names.
    func keys(of name: Name) -> [Key] { (values[name] ?? [:]).keys.sorted().map { Key(source: name, key: $0) } }

    /// The annotation for a Secret with these values; nil if none comes from a Secret.
    func origin(of values: [String: Key]) -> SecretOrigin? {
        let followed: [String: Key] = values.filter(\.value.source.isSecret)
        guard let first = followed.min(by: { $0.key < $1.key })?.value.source,
            let namespace = metadata[first]?["namespace"]?.string, let uid = metadata[first]?["uid"]?.string
        else { return nil }
        var origin: SecretOrigin = SecretOrigin()
        (origin.namespace, origin.uid) = (namespace, uid)
        origin.entries = followed.mapValues { "\($0.source.name)/\($0.key)" }
        return origin
    }

    subscript(key: Key) -> String? { values[key.source]?[key.key] }
}
