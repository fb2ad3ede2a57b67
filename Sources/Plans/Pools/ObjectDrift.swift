package import Model

/// Compares an object with the document from which it is made, in the fields that a pool sets and in no others.
///
/// Kubernetes, webhooks and people add labels, annotations, ports and defaults, which stay.
struct ObjectDrift {
    let found: PoolObject
    let document: Value

    /// The merge patch that gives the object the fields of the document; nil if it has them.
    var patch: Value? {
        let wanted = PoolObject(document, of: found.key.kind)
        var spec: Value = [:]
        for (name, value) in wanted.spec.members ?? [:] {
            let present = found.spec[name] ?? .null
            let restored = name == "ports" ? Self.ports(value.array ?? [], among: present.array ?? []) : value
            if restored != present { spec[name] = Self.replacing(present, by: restored) }
        }
        // Kubernetes accepts only one of the two limits.
        if spec["minAvailable"] != nil, found.spec["maxUnavailable"] != nil { spec["maxUnavailable"] = .some(.null) }
        let isSpecIntact = spec == [:]
        if isSpecIntact, found.revision == wanted.revision, found.hasLabels(of: wanted), !found.isAltered { return nil }
        var patch = document
        patch["spec"] = .none
        if !isSpecIntact { patch["spec"] = spec }
        return patch
    }

    /// The ports of a Service with the wanted ones restored; a merge patch replaces the whole list.
    private static func ports(_ wanted: [Value], among present: [Value]) -> Value {
        let kept = present.compactMap { port -> Value? in
            if let own = wanted.first(where: { $0["name"] == port["name"] }) { return port.merging(patch: own) }
            return wanted.contains { $0["port"] == port["port"] } ? Value?.none : port
        }
        return .array(kept + wanted.filter { own in !present.contains { $0["name"] == own["name"] } })
    }

    /// The merge patch that replaces a value as a whole: one more key in a selector selects other Pods.
    private static func replacing(_ old: Value, by new: Value) -> Value {
        guard let former = old.members, new.members != nil else { return new }
        var patch = new
        for (name, value) in former { patch[name] = .some(new[name].map { replacing(value, by: $0) } ?? Value.null) }
        return patch
    }
}

/// The annotation that names the keys which a pool has written into a Secret, with a digest of their values.
///
/// It shows a change of the data to steps, which never see keys or passwords.
package enum SecretNote {
    private static let key: String = "lodestone.dev/content"

    /// The document of a Secret with the annotation for its data.
    package static func added(to secret: Value) -> Value {
        let note = text(for: secret["data"]?.members?.keys.sorted() ?? [], of: secret)
        return secret.merging(patch: ["metadata": ["annotations": [key: .string(note)]]])
    }

    /// The keys that the pool has written, and whether one has changed since; all keys if it has left no annotation.
    static func read(_ secret: Value) -> (keys: [String], isAltered: Bool) {
        guard let note = secret[path: "metadata", "annotations", key]?.string else {
            return (secret["data"]?.members?.keys.sorted() ?? [], false)
        }
        let keys = note.split(separator: " ").dropFirst().map(String.init)
        return (keys, note != text(for: keys, of: secret))
    }

    private static func text(for keys: [String], of secret: Value) -> String {
        // Kubernetes encodes the values again.
        let values = keys.map { Base64.encode(Base64.decode(secret[path: "data", $0]?.string ?? "") ?? []) }
        return ([PodNames.digest(values.joined(separator: " "))] + keys).joined(separator: " ")
    }
}
