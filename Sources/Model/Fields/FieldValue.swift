/// A type for fields of records: it can be decoded from a document, encoded, and described by a schema.
public protocol FieldValue: Sendable, Equatable {
    /// The schema of the values that documents may contain.
    static var schema: Schema { get }

    /// Decodes a value; if that fails, notes at least one reason in `decoding` and returns nil.
    static func decode(_ value: Value, _ decoding: inout Decoding) -> Self?

    var encoded: Value { get }
}

extension String: FieldValue {
    public static var schema: Schema { Schema(.string(oneOf: [], format: nil)) }

    /// Decodes text; rejects numbers and Booleans, because a version such as `3.10` would be read as the number 3.1.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> String? {
        if case .string(let text) = value { return text }
        switch value {
        case .integer, .double, .bool:
            decoding.problem(.invalid, "must be a string, not \(value.typeName); put it in quotes")
        default: decoding.mismatch(expected: "a string", found: value)
        }
        return nil
    }

    public var encoded: Value { .string(self) }
}

extension Bool: FieldValue {
    public static var schema: Schema { Schema(.boolean) }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Bool? {
        if case .bool(let flag) = value { return flag }
        decoding.mismatch(expected: "true or false", found: value)
        return nil
    }

    public var encoded: Value { .bool(self) }
}

extension FieldValue where Self: FixedWidthInteger {
    public static var schema: Schema { Schema(.integer) }

    /// Decodes a whole number in the range of the type.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Self? {
        guard case .integer(let number) = value else {
            decoding.mismatch(expected: "a whole number", found: value)
            return nil
        }
        // No field needs a larger number, and with this limit the sum or difference of two numbers cannot overflow.
        let limit: Int64 = 1 << 60
        guard let fitting = Self(exactly: number), (-limit...limit).contains(number) else {
            let (lower, upper) = (Swift.max(Int64(Self.min), -limit), Swift.min(Int64(Self.max), limit))
            decoding.problem(.invalid, "\(number) is out of range; it must be between \(lower) and \(upper)")
            return nil
        }
        return fitting
    }

    public var encoded: Value { .integer(Int64(clamping: self)) }
}

extension Int: FieldValue {}
extension Int64: FieldValue {}

extension Double: FieldValue {
    public static var schema: Schema { Schema(.number) }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Double? {
        switch value {
        case .integer(let number): return Double(number)
        case .double(let number): return number
        default:
            decoding.mismatch(expected: "a number", found: value)
            return nil
        }
    }

    public var encoded: Value { .double(self) }
}

extension Array: FieldValue where Element: FieldValue {
    /// A list of elements with the schema of the element type.
    public static var schema: Schema { Schema(.array(of: Element.schema)) }

    /// Decodes all elements and collects their problems.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> [Element]? {
        guard case .array(let elements) = value else {
            decoding.mismatch(expected: "a list", found: value)
            return nil
        }
        var result: [Element] = []
        result.reserveCapacity(elements.count)
        for (index, element) in elements.enumerated() {
            if let decoded = decoding.within(index, { Element.decode(element, &$0) }) { result.append(decoded) }
        }
        return result.count == elements.count ? result : nil
    }

    public var encoded: Value { .array(map { $0.encoded }) }
}

extension Dictionary: FieldValue where Key == String, Value: FieldValue {
    /// An object with any member names.
    public static var schema: Schema { Schema(.map(of: Value.schema)) }

    /// Decodes all members and collects their problems.
    public static func decode(_ value: Model.Value, _ decoding: inout Decoding) -> [String: Value]? {
        guard case .object(let members) = value else {
            decoding.mismatch(expected: "an object", found: value)
            return nil
        }
        var result: [String: Value] = [:]
        for (key, member) in members {
            if let decoded = decoding.within(key, { Value.decode(member, &$0) }) { result[key] = decoded }
        }
        return result.count == members.count ? result : nil
    }

    /// The object, with its members sorted by name so that equal records have equal bytes.
    public var encoded: Model.Value {
        guard !isEmpty else { return .object(Model.Value.Members()) }
        var pairs: [(key: String, value: Model.Value)] = []
        pairs.reserveCapacity(count)
        for (key, value) in self { pairs.append((key, value.encoded)) }
        pairs.sort { $0.key < $1.key }
        return .object(Model.Value.Members(keys: pairs.map { $0.key }, values: pairs.map { $0.value }))
    }
}

extension Value: FieldValue {
    public static var schema: Schema { Schema(.any) }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Value? { value }

    public var encoded: Value { self }
}

/// A fixed set of words, such as the providers of a cluster.
public protocol Choice: FieldValue, CaseIterable, RawRepresentable<String> {}

extension Choice {
    /// Text that is one of the words.
    public static var schema: Schema { Schema(.string(oneOf: allCases.map(\.rawValue), format: nil)) }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Self? {
        guard case .string(let text) = value else {
            decoding.mismatch(expected: "a string", found: value)
            return nil
        }
        if let choice = Self(rawValue: text) { return choice }
        decoding.reject(word: text, known: allCases.map(\.rawValue))
        return nil
    }

    public var encoded: Value { .string(rawValue) }
}

/// A set of words that may be extended, such as the types of conditions.
public protocol OpenName: FieldValue, RawRepresentable<String>, ExpressibleByStringLiteral, Hashable {
    /// Creates a name from any text.
    init(rawValue: String)
}

extension OpenName {
    public static var schema: Schema { String.schema }

    public init(stringLiteral value: String) { self.init(rawValue: value) }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Self? {
        String.decode(value, &decoding).map { Self(rawValue: $0) }
    }

    public var encoded: Value { .string(rawValue) }
}
