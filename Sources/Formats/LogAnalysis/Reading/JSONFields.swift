import Model

/// Finds the fields of a JSON object one after the other, without decoding their values.
///
/// The parser would allocate for each field of each line, and would reject a line that was cut off.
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
        var scanner: JSONScanner = JSONScanner()
        guard let length = scanner.end(in: rest.buffer) else { return nil }
        defer { rest.start += length }
        return rest.prefix(length)
    }
}
