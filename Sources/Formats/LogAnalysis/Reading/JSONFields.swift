/// Finds the fields of a JSON object one after the other, without decoding their values.
struct JSONFields {
    private var rest: Bytes
    /// Whether the closing brace was reached.
    private(set) var isComplete: Bool = false

    /// Starts at the opening brace.
    init(_ object: Bytes) { rest = object.dropFirst() }

    /// The next field; a string is without its quotes, but with its escapes.
    ///
    /// - Returns: nil at the end of the object, and where it is damaged.
    mutating func next() -> (name: Bytes, value: Bytes)? {
        rest.take { $0.isAscii(",") || $0 == .space }
        guard let name = rest.takeString() else {
            isComplete = rest[0].isAscii("}")
            return nil
        }
        rest.take { $0 == .space }
        guard rest[0] == .colon else { return nil }
        rest.start += 1
        rest.take { $0 == .space }
        let value =
            switch rest[0] {
            case .quote: rest.takeString()
            case UInt8(ascii: "["), UInt8(ascii: "{"): takeNested()
            default: rest.take { !$0.isAscii(",") && !$0.isAscii("}") && $0 != .space }
            }
        return value.map { (name, $0) }
    }

    private mutating func takeNested() -> Bytes? {
        let first = rest.start
        var depth = 0
        while !rest.isEmpty {
            let byte = rest[0]
            if byte == .quote {
                guard rest.takeString() != nil else { return nil }
                continue
            }
            rest.start += 1
            if byte.isAscii("[") || byte.isAscii("{") { depth += 1 }
            if byte.isAscii("]") || byte.isAscii("}") { depth -= 1 }
            if depth == 0 { return Bytes(first, rest.start) }
        }
        return nil
    }
}
