/// A list of names and indexes, because the text of a path is ambiguous if a key contains brackets.
extension FieldPath: FieldValue {
    public static var schema: Schema { [Value].schema }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> FieldPath? {
        guard let steps = [Value].decode(value, &decoding) else { return nil }
        return FieldPath(steps.map { step in step.integer.map { .element(Int($0)) } ?? .member(step.string ?? "") })
    }

    public var encoded: Value {
        .array(
            steps.map { step -> Value in
                switch step {
                case .member(let name): .string(name)
                case .element(let index): .integer(Int64(index))
                }
            })
    }
}

extension ResolvedRecord.KeptField: FieldValue {
    public static var schema: Schema { Value.schema }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Self? {
        guard let path = FieldPath.decode(value["path"] ?? .null, &decoding),
            let lowering = String.decode(value["lowering"] ?? .null, &decoding)
        else { return nil }
        return Self(path: path, lowering: lowering, reason: value["reason"]?.string)
    }

    public var encoded: Value {
        var value: Value = ["path": path.encoded, "lowering": .string(lowering)]
        value["reason"] = reason.map(Value.string)
        return value
    }
}
