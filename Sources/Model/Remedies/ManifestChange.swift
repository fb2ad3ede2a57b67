/// What a person must write into the manifest of a record, so that the next apply does not undo a change.
///
/// There is none for a record without a manifest, and none for a change that an apply keeps.
package struct ManifestChange: Sendable {
    private struct Setting {
        /// The names from the root of the record.
        let names: [String]
        /// Null removes the field.
        let value: Value

        var path: FieldPath { FieldPath(names.map(FieldPath.Step.member)) }
    }

    private typealias Sides = (former: Value?, written: Value?)

    /// The most bytes of a description with values; a header of the API has room for 256, with its other words.
    private static let lengthLimit: Int = 140

    private let settings: [Setting]
    private let isConfidential: Bool

    /// The change of a JSON merge patch.
    package init?(patch: Value, of kind: RegisteredKind, _ metadata: ObjectMeta) {
        self.init(Self.settings(in: patch), of: kind, metadata)
    }

    /// The change of a write, without the defaults that the API has added to `written` in `stored`.
    package init?(from former: Value, written: Value, stored: Value, of kind: RegisteredKind) {
        var decoding: Decoding = .ignoringUnknownFields
        guard let metadata = ObjectMeta.decode(former["metadata"] ?? [:], &decoding), metadata.isApplied else {
            return nil
        }
        // The API moves the texts of a Secret to another field.
        let sides: Sides? = kind.kind.isConfidential ? nil : (former, written)
        self.init(Self.settings(in: .mergePatch(from: former, to: stored), differing: sides), of: kind, metadata)
    }

    private init?(_ all: [Setting], of kind: RegisteredKind, _ metadata: ObjectMeta) {
        guard metadata.isApplied, !metadata.isFromCustomResource else { return nil }
        let manifest: ManifestFields = ManifestFields(of: metadata)
        // An apply leaves the labels and annotations of others alone.
        let marks: Set<[String]> =
            manifest.paths(at: ["metadata", "labels"]).union(manifest.paths(at: ["metadata", "annotations"]))
        settings = all.filter { $0.names.first == "metadata" ? marks.contains($0.names) : $0.names.first != "status" }
        isConfidential = kind.kind.isConfidential
        // The fields of one change can depend on each other, so all are named if one is undone.
        guard settings.contains(where: { !Self.isKept($0.names, kind.schema, beside: manifest) }) else { return nil }
    }

    /// The step, such as `set spec.size: 5`; it has no values that are long or secret.
    package var step: String {
        let whole: String = step(settings, withValues: !isConfidential)
        guard whole.utf8.count > Self.lengthLimit else { return whole }
        let rest: String = settings.count > 3 ? ", and \(settings.count - 3) more" : ""
        return step(Array(settings.prefix(3)), withValues: false) + rest
    }

    private func step(_ settings: [Setting], withValues: Bool) -> String {
        let given: [String] = settings.filter { !$0.value.isNull }.map {
            withValues ? "\($0.path): \($0.value.json)" : "\($0.path)"
        }
        let removed: [String] = settings.filter(\.value.isNull).map(\.path.description)
        return [(withValues ? "set" : "change", given), ("remove", removed)].filter { !$0.1.isEmpty }
            .map { "\($0.0) \($0.1.joined(separator: ", "))" }.joined(separator: " and ").inert
    }

    /// The fields of a patch; with `sides`, only those in which these two documents differ.
    private static func settings(in patch: Value, differing sides: Sides? = nil, below names: [String] = [])
        -> [Setting]
    {
        guard let members = patch.members, !members.isEmpty || names.isEmpty else {
            return sides.map { $0.former != $0.written } ?? true ? [Setting(names: names, value: patch)] : []
        }
        let former: (String) -> Value? = (sides?.former?.members ?? [:]).finder
        let written: (String) -> Value? = (sides?.written?.members ?? [:]).finder
        return members.flatMap { key, value in
            settings(in: value, differing: sides.map { _ in (former(key), written(key)) }, below: names + [key])
        }
    }

    /// Whether the manifest omits a field, and ``ResolvedRecord`` then keeps its value.
    private static func isKept(_ names: [String], _ root: Schema, beside manifest: ManifestFields) -> Bool {
        guard let omitted = names.indices.first(where: { !manifest.contains(names[...$0]) }) else { return false }
        var schemas: [Schema] = []
        for name in names {
            guard let field = (schemas.last ?? root).properties.first(where: { $0.name == name }) else { break }
            schemas.append(field.schema)
        }
        guard omitted < schemas.count, !schemas.contains(where: \.grantsAccess) else { return false }
        return schemas[omitted].protection != nil || schemas.contains(where: \.isDecision)
    }
}
