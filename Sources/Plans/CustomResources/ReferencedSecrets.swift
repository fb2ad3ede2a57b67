package import Model

/// Copies the Secrets that a spec names from Kubernetes into the store.
///
/// A copy stays when its original is deleted, because backups may need its keys. A Secret that only the store has is used
/// as it is.
struct ReferencedSecrets {
    private let facts: MirrorFacts

    init(_ facts: MirrorFacts) { self.facts = facts }

    /// Each name once, with a field that has it.
    var references: [(field: FieldPath, name: String)] { Self.references(in: facts.specs) }

    static func references(in specs: [Value]) -> [(field: FieldPath, name: String)] {
        var seen: Set<String> = []
        return specs.flatMap { Self.references(in: $0, at: "spec", isReference: false) }.filter {
            ObjectMeta.isSubdomain($0.name) && seen.insert($0.name).inserted
        }
    }

    private static func references(in value: Value, at path: FieldPath, isReference: Bool)
        -> [(field: FieldPath, name: String)]
    {
        if let elements = value.array {
            return elements.enumerated().flatMap {
                references(in: $1, at: path.appending($0), isReference: isReference)
            }
        }
        if isReference { return value["name"]?.string.map { [(path, $0)] } ?? [] }
        return (value.members ?? [:]).flatMap { key, member in
            let isNamed: Bool = ["secretref", "secretrefs"].contains(where: key.lowercased().hasSuffix)
            return references(in: member, at: path.appending(key), isReference: isNamed)
        }
    }

    /// The writes of the copies that differ from their originals.
    var copies: [MirrorEffect] {
        references.compactMap { _, name in
            let stored: Secret? = facts.secrets[name]
            guard let data = original(name), data != stored?.data, stored?.isOpenToKubernetes ?? true else {
                return nil
            }
            var origin: RecordOrigin = RecordOrigin()
            origin.uid = facts.kubernetesSecrets[name]?[path: "metadata", "uid"]?.string ?? ""
            origin.digest = facts.kubernetesSecrets[name]?[path: "metadata", "resourceVersion"]?.string ?? ""
            var metadata: Value = [
                "name": .string(name), "namespace": .string(facts.namespace),
                "annotations": [
                    RecordOrigin.key: .string(origin.uid.isEmpty ? RecordOrigin.open : origin.encoded.json)
                ],
            ]
            metadata["resourceVersion"] = stored.map { .string($0.metadata.resourceVersion) }
            let document: Value = [
                "apiVersion": "v1", "kind": "Secret", "metadata": metadata,
                "data": Self.patch(from: stored?.data ?? [:], to: data),
            ]
            return .write(MirroredWrite(.apply(document), of: Secret.kind, named: name, in: facts.namespace))
        }
    }

    /// The condition Accepted if a Secret of the manifest cannot be copied; nil if all can.
    var refusal: Condition? {
        for (field, name) in Self.references(in: [facts.resource?.spec ?? [:]]) {
            var problem: String? = facts.failures[.secret(name)] ?? facts.failures[.copy(name)]
            if let stored = facts.secrets[name], !stored.isOpenToKubernetes, let data = original(name),
                data != stored.data
            {
                let command: ShellCommand = facts.handOver("secret/\(name)")
                problem =
                    "Lodestone has other values under this name; use another name, or replace them with \(command)"
            }
            guard let problem else { continue }
            return Condition(
                CustomKind.accepted, .false, reason: "SecretNotCopied",
                message: "\(field): Secret \"\(name)\": \(problem)")
        }
        return nil
    }

    /// The condition Accepted while a Secret of the manifest is nowhere yet, as before cert-manager has issued it.
    ///
    /// The controller creates the passwords of the users that it manages, and a restore needs its Secrets only once.
    var absence: Condition? {
        var spec: Value = facts.resource?.spec ?? [:]
        if spec[path: "auth", "enabled"] == true { spec["auth"] = .none }
        spec["destination"] = .none
        if facts.record != nil { spec["restore"] = .none }
        return Self.references(in: [spec]).first { facts.secrets[$0.name] == nil }.map { field, name in
            Condition(
                CustomKind.accepted, .false, reason: ResourceStatus.waiting,
                message: "\(field): Secret \"\(name)\" does not exist in namespace \"\(facts.namespace)\"; create it")
        }
    }

    /// The data of a Secret as a merge patch.
    static func patch(from old: [String: String], to new: [String: String]) -> Value {
        var patch: Value = new.encoded
        for key in old.keys.sorted() where new[key] == nil { patch[key] = .some(.null) }
        return patch
    }

    /// The values that the store should have; nil if Kubernetes has none for it.
    private func original(_ name: String) -> [String: String]? {
        guard let secret = facts.kubernetesSecrets[name] else {
            // After a loss of the records, a client Secret has the only copy of a password that the controller made.
            return facts.secrets[name] == nil && facts.failures[.secret(name)] == nil && facts.record == nil
                ? ClientSecrets(facts).publishedPassword(of: name) : nil
        }
        // The Secrets of a pool belong to the clusters of all namespaces, and the store has each client Secret.
        guard secret[path: "metadata", "labels", PodNames.poolLabel] == nil,
            secret[path: "metadata", "annotations", ClientSecrets.key] == nil
        else { return nil }
        return [String: String](reading: secret["data"]) ?? [:]
    }
}

extension Secret {
    /// Whether it is a copy, or a password that was made for a custom resource.
    var isOpenToKubernetes: Bool { metadata.annotations[RecordOrigin.key] != nil }
}

extension Value {
    /// The names of the Secrets that a spec refers to, each once.
    package var referencedSecrets: [String] { ReferencedSecrets.references(in: [self]).map(\.name) }
}
