import Model

/// The fields of kinds in Markdown, generated from the declarations that also parse records.
struct FieldReference {
    let kinds: [RegisteredKind]

    /// The paragraphs: an index, and a section for each kind.
    var paragraphs: [String] {
        let index: [[String]] = kinds.map(\.kind).map { kind in
            [
                "[\(kind.name)](#\(kind.singular))", "`\(kind.apiVersion)`",
                ([kind.plural] + kind.shortNames).map { "`\($0)`" }.joined(separator: ", "),
                kind.isNamespaced ? "yes" : "no",
            ]
        }
        let table: String = Markdown.table(["kind", "apiVersion", "other names", "has a namespace"], index)
        return [table] + kinds.flatMap(Self.section)
    }

    private static func section(of registered: RegisteredKind) -> [String] {
        let fields: [Schema.Property] = registered.schema.innerFields.filter { $0.name != "metadata" }
        var listed: [(path: String, fields: [Schema.Property])] = []
        let rows: [[String]] = Self.rows(fields, below: "", listed: &listed)
        return [
            "## \(registered.kind.name)", Markdown.text(registered.summary),
            Markdown.table(["field", "type", "meaning"], rows),
        ]
    }

    /// Returns a row for each field at every level.
    ///
    /// An object with the same fields as one in `listed` refers to that one.
    private static func rows(
        _ fields: [Schema.Property], below parent: String, listed: inout [(path: String, fields: [Schema.Property])]
    ) -> [[String]] {
        var rows: [[String]] = []
        for field in fields {
            let path: String = parent + field.name
            let inner: [Schema.Property] = field.schema.innerFields
            let same: String? = inner.count > 2 ? listed.first { $0.fields == inner }?.path : nil
            let sentences: [String] =
                [field.description] + (field.isRequired ? ["Required."] : []) + field.schema.notes
                + (same.map { ["It has the fields of `\($0)`."] } ?? [])
            rows.append(["`\(path)`", "`\(field.schema.typeName)`", Markdown.text(sentences.joined(separator: " "))])
            guard same == nil, !inner.isEmpty else { continue }
            listed.append((path, inner))
            let step: String = if case .map = field.schema.shape { ".NAME." } else { "." }
            rows += Self.rows(inner, below: path + step, listed: &listed)
        }
        return rows
    }
}
