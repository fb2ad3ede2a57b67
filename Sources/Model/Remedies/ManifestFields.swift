/// The fields that the last applied manifest of a record names.
struct ManifestFields {
    /// What each way to apply has stored: the manifest itself, or its fields in the form FieldsV1 of Kubernetes.
    private var trees: [(root: Value, prefix: String)] = []

    init(of metadata: ObjectMeta) {
        if let manifest = metadata.annotations[ObjectMeta.lastAppliedKey].flatMap({ try? Value(json: $0) }) {
            trees.append((manifest, ""))
        }
        for entry in metadata.managedFields {
            guard let fields = entry["fieldsV1"] else { continue }
            if let note = fields["f:\(ObjectMeta.applyNote)"] { trees.append((note, "f:")) }
            if entry["operation"]?.string == "Apply" {
                trees.append((fields, "f:"))
            } else if entry["manager"]?.string == ObjectMeta.applyManager, let marks = fields["f:metadata"] {
                // In the spec, this manager also owns the defaults.
                trees.append((["f:metadata": marks], "f:"))
            }
        }
    }

    /// Whether the manifest names the field with these names from the root of the record.
    func contains(_ names: some Sequence<String>) -> Bool {
        trees.contains { tree in tree.root.member(at: names.map { tree.prefix + $0 }) != .none }
    }

    /// The names of such a field and of each of its members, as far as the manifest has them.
    func paths(at names: [String]) -> Set<[String]> {
        Set(
            trees.flatMap { (root: Value, prefix: String) -> [[String]] in
                guard let field = root.member(at: names.map { prefix + $0 }) else { return [] }
                let keys: [String] = (field.members?.keys ?? []).filter { $0.hasPrefix(prefix) }
                return [names] + keys.map { names + [String($0.dropFirst(prefix.count))] }
            })
    }
}
