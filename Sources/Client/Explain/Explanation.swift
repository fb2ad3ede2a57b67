import Inspectors
import Model

/// The documentation of a kind or of one of its fields.
///
/// It comes from the declarations that also parse records.
struct Explanation {
    private let kind: Kind
    /// The names of the fields from the kind down to the explained field.
    private let path: [String]
    private let schema: Schema
    private let description: String

    /// Finds the kind or field of a path such as `ec.spec.restore`.
    ///
    /// - Throws: `UsageError` with the existing fields if there is no such field.
    init(_ text: String) throws {
        let steps = text.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        let registered = try RegisteredKind.find(steps[0])
        kind = registered.kind
        path = Array(steps.dropFirst())
        var schema = registered.schema
        var description = registered.summary
        var walked = steps[0]
        for step in path {
            guard let property = schema.innerFields.first(where: { $0.name == step }) else {
                throw Self.unknown(step, below: walked, schema)
            }
            schema = property.schema
            description = property.documentation
            walked += ".\(step)"
        }
        self.schema = schema
        self.description = description
    }

    private static func unknown(_ step: String, below walked: String, _ schema: Schema) -> UsageError {
        let names = schema.innerFields.map(\.name)
        guard !names.isEmpty else {
            return UsageError("\(walked) has no fields, so it has no \"\(step)\"", command: ExplainCommand.name)
        }
        let hint = closestWord(to: step, among: names).map { "did you mean \"\($0)\"?" }
        return UsageError(
            "\(walked) has no field \"\(step)\"; \(hint ?? "its fields are \(names.joined(separator: ", "))")",
            command: ExplainCommand.name)
    }

    /// The lines of the explanation, in the layout of `kubectl explain`.
    func lines(_ paint: Paint, recursive: Bool = false) -> [String] {
        var lines: [String] = []
        if !kind.group.isEmpty { lines.append("GROUP:      \(kind.group)") }
        lines += ["KIND:       \(kind.name)", "VERSION:    \(kind.version)", ""]
        if let name = path.last { lines += ["FIELD: \(paint(.bold, name)) <\(schema.typeName)>", ""] }
        lines += ["DESCRIPTION:"] + Self.wrapped(description, by: 4)
        for note in schema.notes { lines += Self.wrapped(note, by: 4) }
        let fields = schema.innerFields
        guard !fields.isEmpty else { return lines }
        lines += ["", "FIELDS:"]
        guard !recursive else { return lines + Self.tree(fields, depth: 1, paint) }
        for field in fields {
            lines.append(
                "  \(paint(.bold, field.name))\t<\(field.schema.typeName)>\(field.isRequired ? " -required-" : "")")
            lines += Self.wrapped(field.documentation, by: 4)
            for note in field.schema.notes { lines += Self.wrapped(note, by: 4) }
            lines.append("")
        }
        return lines
    }

    func document(recursive: Bool) -> Value {
        [
            "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name),
            "field": .string(path.joined(separator: ".")), "type": .string(schema.typeName),
            "description": .string(description), "notes": .array(schema.notes.map { .string($0) }),
            "fields": Self.fields(of: schema, recursive: recursive),
        ]
    }

    private static func fields(of schema: Schema, recursive: Bool) -> Value {
        .array(
            schema.innerFields.map { (field: Schema.Property) -> Value in
                var document: Value = [
                    "name": .string(field.name), "type": .string(field.schema.typeName),
                    "required": .bool(field.isRequired), "description": .string(field.documentation),
                    "notes": .array(field.schema.notes.map { .string($0) }),
                ]
                if recursive { document["fields"] = fields(of: field.schema, recursive: true) }
                return document
            })
    }

    private static func tree(_ fields: [Schema.Property], depth: Int, _ paint: Paint) -> [String] {
        fields.flatMap { field in
            let line =
                String(repeating: "  ", count: depth) + paint(.bold, field.name) + "\t<\(field.schema.typeName)>"
                + (field.isRequired ? " -required-" : "")
            return [line] + tree(field.schema.innerFields, depth: depth + 1, paint)
        }
    }

    private static func wrapped(_ text: String, by indentation: Int) -> [String] {
        let margin: String = String(repeating: " ", count: indentation)
        return text.split(separator: "\n").flatMap {
            LineWrap(width: 100 + indentation).lines(String($0), after: margin)
        }
    }
}

extension Schema {
    /// The name of the type, as `kubectl explain` shows it.
    var typeName: String {
        switch shape {
        case .string: "string"
        case .integer: "integer"
        case .number: "number"
        case .boolean: "boolean"
        case .array(let element): "[]\(element.typeName)"
        case .map(let element): "map[string]\(element.typeName)"
        case .object, .any: "Object"
        }
    }

    /// Sentences about the values of the field: allowed words, format, limits, an example and the default.
    var notes: [String] {
        var notes: [String] = []
        if case .string(let words, let format) = shape {
            if !words.isEmpty { notes.append("One of: \(words.joined(separator: ", ")).") }
            if format == "date-time" { notes.append("Format: a time such as 2026-11-21T14:00:00Z.") }
        }
        switch (minimum, maximum) {
        case (let low?, let high?): notes.append("Between \(low) and \(high).")
        case (let low?, nil): notes.append("At least \(low).")
        case (nil, let high?): notes.append("At most \(high).")
        case (nil, nil): break
        }
        if let example { notes.append("Example: \(example).") }
        // The default of an object is not shown, because its fields show their own defaults.
        if let defaultValue, defaultValue.members == nil {
            notes.append("Default: \(defaultValue.string ?? defaultValue.json).")
        }
        return notes
    }
}
