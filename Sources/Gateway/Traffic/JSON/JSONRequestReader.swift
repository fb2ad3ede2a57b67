import Etcd
import Model

/// Translates the body of a JSON request, which is a sequence of objects, into gRPC messages.
///
/// As in etcd, unknown fields are ignored, names may be in camel case, and numbers may be in quotes.
package struct JSONRequestReader {
    /// The most bytes of one object.
    package static let longestObject: Int = 16 << 20
    /// The most values in one object; this bounds the time and memory of its parser.
    private static let mostValues: Int = 65536

    private let layout: Int
    private var text: [UInt8] = []
    private var scanner: JSONScanner = JSONScanner()

    package init(_ route: JSONRoute) { layout = route.request }

    /// The bytes of an object that has begun but not ended.
    package var bufferedBytes: Int { text.count }

    /// Reads from `input` up to the end of the next object, and returns its message with gRPC's prefix.
    ///
    /// - Returns: nil if the input is used up before.
    /// - Throws: `WebRefusal` if the text is not a request of the route.
    package mutating func next(from input: inout UnsafeRawBufferPointer) throws(WebRefusal) -> [UInt8]? {
        if text.isEmpty {
            input = UnsafeRawBufferPointer(
                rebasing: input.drop { $0 == 0x20 || $0 == 0x09 || $0 == 0x0a || $0 == 0x0d })
            guard let first = input.first else { return nil }
            guard first == UInt8(ascii: "{") else { throw WebRefusal(400, "the request is not a JSON object") }
        }
        let end = scanner.end(in: input)
        let length = end ?? input.count
        guard text.count + length <= Self.longestObject, scanner.valueCount <= Self.mostValues else {
            throw WebRefusal(400, "etcdserver: request is too large")
        }
        text += input[..<length]
        input = UnsafeRawBufferPointer(rebasing: input[length...])
        guard end != nil else { return nil }
        defer { (text, scanner) = ([], JSONScanner()) }
        let object: Value
        do {
            object = try Value(exactJSON: text)
        } catch {
            throw WebRefusal(400, "the request is not valid JSON: \(error.description.prefix(200))")
        }
        let message = try Self.encode(object, as: layout, name: "the request")
        return [0] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: message.count >> $0) } + message
    }

    private static func encode(_ value: Value, as layout: Int, name: String) throws(WebRefusal) -> [UInt8] {
        guard let members = value.members else { throw WebRefusal(400, "\(name) must be an object") }
        var writer = ProtobufWriter()
        for field in MessageLayout.all[layout].fields {
            guard let value = members[field.otherName] ?? members[field.name], value != .null else { continue }
            guard let elements = field.isRepeated ? value.array : [value] else {
                throw WebRefusal(400, "\(field.name) must be a list")
            }
            for element in elements { try write(element, as: field, to: &writer) }
        }
        return writer.bytes
    }

    /// Also writes zero values, because they select the case of a `oneof`.
    ///
    /// Empty bytes are left out, as in etcd's own translation. A member that reads an empty `range_end` checks the
    /// permission for one key, and returns all later keys.
    private static func write(
        _ value: Value, as field: MessageLayout.Field, to writer: inout ProtobufWriter
    ) throws(WebRefusal) {
        func mismatch(_ expected: String) -> WebRefusal { WebRefusal(400, "\(field.name) must be \(expected)") }
        let digits = digits(of: value)
        switch field.content {
        case .int64:
            guard let number = digits.flatMap({ Int64($0) }) else { throw mismatch("a whole number") }
            writer.int64(field.number, number, isRequired: true)
        case .uint64, .uint32:
            guard let number = digits.flatMap({ UInt64($0) }) else { throw mismatch("a whole number from 0 on") }
            writer.uint64(field.number, number, isRequired: true)
        case .bool:
            guard let flag = value.bool else { throw mismatch("true or false") }
            writer.bool(field.number, flag)
        case .string:
            guard let text = value.string else { throw mismatch("a string") }
            writer.bytes(field.number, [UInt8](text.utf8), isRequired: true)
        case .bytes:
            guard let bytes = value.string.flatMap(decode) else { throw mismatch("a string in base64") }
            writer.bytes(field.number, bytes)
        case .choice(let names):
            let named = value.string.flatMap { names.firstIndex(of: $0) }.map { Int64($0) }
            guard let number = named ?? value.integer else { throw mismatch("one of " + names.joined(separator: ", ")) }
            writer.int64(field.number, number, isRequired: true)
        case .message(let layout):
            writer.bytes(field.number, try encode(value, as: layout, name: field.name), isRequired: true)
        }
    }

    /// The text of a number, which may be in quotes or have a fraction of zero.
    private static func digits(of value: Value) -> String? {
        guard case .numeral(let text) = value else { return value.string ?? value.integer.map { String($0) } }
        return UInt64(text) != nil ? text : Double(text).flatMap { Int64(exactly: $0) }.map { String($0) }
    }

    /// Newer versions of etcd also accept the alphabet for URLs, and no padding.
    private static func decode(base64 text: String) -> [UInt8]? {
        Base64.decode(text) ?? EtcdKey(encoded: text)?.bytes
            ?? Base64.decode(text + String(repeating: "=", count: (4 - text.utf8.count % 4) % 4))
    }
}
