import Model

/// A field of a spec that has no fields itself; of a list or a map of objects, the first element stands for all.
struct SpecField {
    /// The path below `spec`, without indexes and keys.
    let path: String
    private let schema: Schema
    /// The schemas of the fields on the path, the last one included.
    private let steps: [Schema.Property]

    /// All fields of a kind's spec, from its lists of fields; a Secret has them beside its metadata.
    static func all(of kind: Kind) -> [SpecField] {
        func fields(_ steps: [Schema.Property]) -> [SpecField] {
            guard let last = steps.last else { return [] }
            // `ResolvedRecordTests` and `OmissionTests` show that a declined part is the same as none.
            if last.name == "enabled", steps.dropLast().last?.schema.isDeclinable == true { return [] }
            guard let inner = last.schema.nested else {
                let path = steps.drop { $0.name == "spec" }.map(\.name).joined(separator: ".")
                return [SpecField(path: path, schema: last.schema, steps: steps)]
            }
            return inner.flatMap { fields(steps + [$0]) }
        }
        let record = RegisteredKind.all.first { $0.kind == kind }?.schema.nested ?? []
        return record.filter { !["apiVersion", "kind", "metadata", "status"].contains($0.name) }.flatMap {
            fields([$0])
        }
    }

    func isBelow(_ prefix: String) -> Bool { prefix.isEmpty || "\(path).".hasPrefix("\(prefix).") }

    /// Values to try if a case names none.
    var samples: [Value] { schema.samples }

    func value(in record: Value) -> Value? {
        steps.reduce(record as Value?) { value, step in
            guard step.schema.nested != nil, let inner = value?[step.name] else { return value?[step.name] }
            if case .map = step.schema.shape { return inner.members?.values.first }
            return inner.array?.first ?? inner
        }
    }

    /// The record with another value; without one, only the missing objects on the path are created.
    func set(_ value: Value?, in record: Value) -> Value { Self.set(value, at: steps[...], in: record) }

    private static func set(_ value: Value?, at steps: ArraySlice<Schema.Property>, in object: Value) -> Value {
        guard let step = steps.first else { return object }
        var object = object
        guard let properties = step.schema.nested else {
            object[step.name] = value ?? object[step.name]
            return object
        }
        func inner(_ present: Value?) -> Value { set(value, at: steps.dropFirst(), in: present ?? least(properties)) }
        let present = object[step.name]
        switch step.schema.shape {
        case .array: object[step.name] = .array([inner(present?.array?.first)] + (present?.array?.dropFirst() ?? []))
        case .map:
            var map = present ?? [:]
            map[present?.members?.keys.first ?? "quota"] = inner(present?.members?.values.first)
            object[step.name] = map
        default: object[step.name] = inner(present)
        }
        return object
    }

    /// The fields that a small part needs unless it is declined.
    private static let needed = ["secretRef", "duration", "name", "storage"]

    /// An object with its required fields.
    private static func least(_ properties: [Schema.Property]) -> Value {
        var object: Value = [:]
        for field in properties where field.isRequired || needed.contains(field.name) && properties.count <= 3 {
            object[field.name] = field.schema.nested.map(least) ?? field.schema.samples.first
        }
        return object
    }
}

extension Schema {
    fileprivate var isDeclinable: Bool {
        if case .array(let element) = shape { element.isDeclinable } else { declining == .bySwitch }
    }

    /// The fields of an object, or of the objects in a list or a map.
    fileprivate var nested: [Property]? {
        switch shape {
        case .object(let fields): fields
        case .array(let element), .map(let element): element.nested
        default: nil
        }
    }

    fileprivate var samples: [Value] {
        switch shape {
        case .string(let choices, _) where !choices.isEmpty: choices.map(Value.string)
        case .string:
            [example].compactMap { $0.map(Value.string) } + [
                "other", "another", "7m", "7s", "3Gi", "1Mi", "2", "10.0.0.0/8", "2027-01-01T00:00:00Z",
            ]
        case .integer, .number: [3, 1, 7, 60]
        case .boolean: [true, false]
        case .array(let element): element.samples.map { [$0] } + [[]]
        case .map(let element): element.samples.map { ["other": $0] }
        case .object, .any: []
        }
    }
}
