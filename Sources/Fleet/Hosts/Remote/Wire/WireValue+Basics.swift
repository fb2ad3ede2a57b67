import Archive
import Model

extension String: WireValue {
    static func read(_ value: Value?) throws(WireError) -> String {
        guard let text = value?.string else { throw WireError(expected: "a string", found: value) }
        return text
    }

    var written: Value { .string(self) }
}

extension Bool: WireValue {
    static func read(_ value: Value?) throws(WireError) -> Bool {
        guard let flag = value?.bool else { throw WireError(expected: "true or false", found: value) }
        return flag
    }

    var written: Value { .bool(self) }
}

extension WireValue where Self: FixedWidthInteger {
    static func read(_ value: Value?) throws(WireError) -> Self {
        guard let number = value?.integer.flatMap({ Self(exactly: $0) }) else {
            throw WireError(expected: "a whole number", found: value)
        }
        return number
    }

    var written: Value { .integer(Int64(self)) }
}

extension WireValue where Self: RawRepresentable<String> {
    static func read(_ value: Value?) throws(WireError) -> Self {
        let text = try String.read(value)
        guard let known = Self(rawValue: text) else { throw WireError("\"\(text)\" is unknown") }
        return known
    }

    var written: Value { .string(rawValue) }
}

extension Int: WireValue {}
extension Int32: WireValue {}
extension Int64: WireValue {}

extension UInt64: WireValue {
    /// Reads the bits of a signed number, because JSON numbers end at 63 bits here.
    static func read(_ value: Value?) throws(WireError) -> UInt64 {
        UInt64(bitPattern: try Int64.read(value))
    }

    var written: Value { .integer(Int64(bitPattern: self)) }
}

extension WireValue where Self: EtcdID {
    static func read(_ value: Value?) throws(WireError) -> Self { Self(try UInt64.read(value)) }

    var written: Value { rawValue.written }
}

extension MemberID: WireValue {}
extension ClusterID: WireValue {}

extension Double: WireValue {
    static func read(_ value: Value?) throws(WireError) -> Double {
        switch value {
        case .integer(let number): return Double(number)
        case .double(let number): return number
        default: throw WireError(expected: "a number", found: value)
        }
    }

    var written: Value { .double(self) }
}

extension Optional: WireValue where Wrapped: WireValue {
    static func read(_ value: Value?) throws(WireError) -> Wrapped? {
        guard let value, value != .null else { return nil }
        return .some(try Wrapped.read(value))
    }

    var written: Value { map(\.written) ?? .null }
}

extension Array: WireValue where Element: WireValue {
    static func read(_ value: Value?) throws(WireError) -> [Element] {
        guard let elements = value?.array else { throw WireError(expected: "a list", found: value) }
        var result: [Element] = []
        for element in elements { result.append(try Element.read(element == .null ? nil : element)) }
        return result
    }

    var written: Value { .array(map(\.written)) }
}

extension Dictionary: WireValue where Key == String, Value: WireValue {
    static func read(_ value: Model.Value?) throws(WireError) -> [String: Value] {
        guard let members = value?.members else { throw WireError(expected: "an object", found: value) }
        var result: [String: Value] = [:]
        for (key, member) in members { result[key] = try Value.read(member) }
        return result
    }

    var written: Model.Value {
        var members = Model.Value.Members()
        for (key, value) in sorted(by: { $0.key < $1.key }) { members.append(key, value.written) }
        return .object(members)
    }
}

extension Timestamp: WireValue {
    /// Reads nanoseconds since 1970, so that a time is the same on both sides.
    static func read(_ value: Value?) throws(WireError) -> Timestamp {
        Timestamp(nanosecondsSinceEpoch: try Int64.read(value))
    }

    var written: Value { .integer(nanosecondsSinceEpoch) }
}

extension Duration: WireValue {
    /// Reads nanoseconds.
    static func read(_ value: Value?) throws(WireError) -> Duration { .nanoseconds(try Int64.read(value)) }

    var written: Value { .integer(nanoseconds) }
}

extension Value: WireValue {
    static func read(_ value: Value?) -> Value { value ?? .null }

    var written: Value { self }
}

/// Any bytes, as base64.
struct WireBytes: WireValue {
    var bytes: [UInt8]

    static func read(_ value: Value?) throws(WireError) -> WireBytes {
        guard let bytes = Base64.decode(try String.read(value)) else { throw WireError("the text is not base64") }
        return WireBytes(bytes: bytes)
    }

    var written: Value { .string(Base64.encode(bytes)) }
}

extension [UInt8] {
    /// The bytes as the content of a field.
    var sent: WireBytes {
        get { WireBytes(bytes: self) }
        set { self = newValue.bytes }
    }
}

/// The answer of a call without a result.
struct WireNothing: WireValue {
    static func read(_ value: Value?) -> WireNothing { WireNothing() }

    var written: Value { .object([:]) }
}

/// A structure of `Model`, whose unknown fields are ignored.
protocol WireStructure: WireValue, Structure {}

extension WireStructure {
    static func read(_ value: Value?) throws(WireError) -> Self {
        guard let value else { throw WireError(expected: "an object", found: nil) }
        var decoding = Decoding.ignoringUnknownFields
        guard let result = decode(value, &decoding) else {
            throw WireError(decoding.problems.first?.description ?? "the object cannot be read")
        }
        return result
    }

    var written: Value { encoded }
}

extension EtcdHostStatus: WireStructure {}
extension EtcdReleaseSpec: WireStructure {}
extension MemberConnections: WireStructure {}
extension BackupManifest: WireStructure {}
extension BackupManifest.Content: WireStructure {}
extension GatewayConfiguration: WireStructure {}
extension GatewayOrder: WireStructure {}
extension GatewayReport: WireStructure {}
