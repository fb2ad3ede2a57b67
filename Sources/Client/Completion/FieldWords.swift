import Model

/// Candidates for the field paths of `lodestone explain`, such as `ec.spec.restore`.
enum FieldWords {
    /// The paths at the level of the last step in `typed`.
    ///
    /// The caller keeps those that begin with `typed`.
    static func after(_ typed: String) -> [String] {
        let steps = typed.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        guard steps.count > 1 else {
            return RegisteredKind.all.flatMap { [$0.kind.plural] + $0.kind.shortNames }
        }
        guard let kind = RegisteredKind.called(steps[0]) else { return [] }
        var schema = kind.schema
        for step in steps[1..<(steps.count - 1)] {
            guard let next = schema.innerFields.first(where: { $0.name == step }) else { return [] }
            schema = next.schema
        }
        let lead = steps.dropLast().joined(separator: ".")
        return schema.innerFields.map { "\(lead).\($0.name)" }
    }
}

extension Schema {
    /// The declared fields of an object, or of the objects in a list or map.
    var innerFields: [Property] {
        switch shape {
        case .object(let fields): fields
        case .array(let element), .map(let element): element.innerFields
        case .string, .integer, .number, .boolean, .any: []
        }
    }
}
