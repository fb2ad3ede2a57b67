import Kubernetes
import Model

/// The fields of a message that are copied into a document; unknown fields are ignored, as protobuf requires.
struct ProtobufMessage: Sendable {
    /// The type of a field.
    indirect enum Shape: Sendable {
        /// UTF-8 text; Kubernetes writes empty text for unset fields, so empty text is left out.
        case text
        /// Bytes, written as base64 in documents.
        case bytes
        /// A boolean.
        case flag
        /// An integer.
        case integer
        /// A time: a message with seconds since the epoch and nanoseconds; an empty one means that there is none.
        case time
        /// A nested message.
        case message(ProtobufMessage)
        /// A repeated field.
        case list(Shape)
        /// A map with text keys.
        case map(Shape)
    }

    /// The largest number of fields in a message.
    ///
    /// It is more than any record has, and limits the memory for one message.
    private static let fieldLimit = 100_000

    private let fields: [UInt64: (name: String, shape: Shape)]

    init(_ fields: [(number: UInt64, name: String, shape: Shape)]) {
        self.fields = Dictionary(fields.map { ($0.number, ($0.name, $0.shape)) }) { first, _ in first }
    }

    /// Converts a message to a document.
    ///
    /// The shapes have a fixed depth, so the bytes cannot cause deep recursion.
    ///
    /// - Throws: `.malformed`.
    func document(_ bytes: ArraySlice<UInt8>) throws(ProtobufProblem) -> Value {
        var reader = ProtobufFields(bytes)
        var found: [UInt64: [ProtobufFields.Content]] = [:]
        var count = 0
        while let field = try reader.next() {
            count += 1
            guard count <= Self.fieldLimit else { throw .malformed("a message has more than \(count - 1) fields") }
            if fields[field.number] != nil {
                found[field.number, default: []].append(field.content)
            }
        }
        var members = Value.Members()
        for number in found.keys.sorted() {
            guard let field = fields[number], let contents = found[number] else { continue }
            if let value = try Self.value(contents, field.shape, field.name), !value.isVacant {
                members.append(field.name, value)
            }
        }
        return .object(members)
    }

    /// Converts all occurrences of a field to its value; the last one counts if the field is not repeated.
    private static func value(
        _ contents: [ProtobufFields.Content], _ shape: Shape, _ name: String
    ) throws(ProtobufProblem) -> Value? {
        switch shape {
        case .list(let element):
            var values: [Value] = []
            for content in contents {
                values.append(try single(content, element, name))
            }
            return .array(values)
        case .map(let element):
            let entry = ProtobufMessage([(1, "key", .text)])
            var values: [String: Value] = [:]
            for content in contents {
                guard case .bytes(let bytes) = content else { throw mismatch(name) }
                let key = try entry.document(bytes)["key"]?.string ?? ""
                values[key] = try value(inEntry: bytes, element, name)
            }
            var members = Value.Members()
            for (key, value) in values.sorted(by: { $0.key < $1.key }) {
                members.append(key, value)
            }
            return .object(members)
        default:
            guard let last = contents.last else { return nil }
            return try single(last, shape, name)
        }
    }

    /// Returns the value of a map entry; a missing value is empty.
    private static func value(
        inEntry bytes: ArraySlice<UInt8>, _ shape: Shape, _ name: String
    ) throws(ProtobufProblem) -> Value {
        var reader = ProtobufFields(bytes)
        var value: Value = ""
        while let field = try reader.next() {
            if field.number == 2 {
                value = try single(field.content, shape, name)
            }
        }
        return value
    }

    private static func single(
        _ content: ProtobufFields.Content, _ shape: Shape, _ name: String
    ) throws(ProtobufProblem) -> Value {
        switch (shape, content) {
        case (.text, .bytes(let bytes)):
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw .malformed("\"\(name)\" is not valid UTF-8")
            }
            return .string(text)
        case (.bytes, .bytes(let bytes)): return .string(Base64.encode(Array(bytes)))
        case (.message(let message), .bytes(let bytes)): return try message.document(bytes)
        case (.time, .bytes(let bytes)): return try time(bytes, name)
        case (.flag, .number(let number)): return .bool(number != 0)
        case (.integer, .number(let number)): return .integer(Int64(bitPattern: number))
        default: throw mismatch(name)
        }
    }

    private static let timeParts = ProtobufMessage([(1, "seconds", .integer), (2, "nanoseconds", .integer)])

    private static func time(_ bytes: ArraySlice<UInt8>, _ name: String) throws(ProtobufProblem) -> Value {
        guard !bytes.isEmpty else { return nil }
        let parts = try timeParts.document(bytes)
        let (seconds, nanoseconds) = (parts["seconds"]?.integer ?? 0, parts["nanoseconds"]?.integer ?? 0)
        // The same limits as for a time in JSON.
        guard seconds.magnitude < 9_000_000_000, (0..<1_000_000_000).contains(nanoseconds) else {
            throw .malformed("\"\(name)\" is not a time between 1685 and 2255")
        }
        let moment = Timestamp(nanosecondsSinceEpoch: seconds * 1_000_000_000 + nanoseconds)
        return .string(moment.text(fractionDigits: nanoseconds == 0 ? 0 : 9))
    }

    private static func mismatch(_ name: String) -> ProtobufProblem {
        .malformed("\"\(name)\" has the wrong wire type")
    }
}
