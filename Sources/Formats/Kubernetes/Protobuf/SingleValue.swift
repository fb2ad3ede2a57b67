import Model

/// A message that Kubernetes shows as a single value, such as a time.
struct SingleValue {
    let value: Value

    /// Decodes a message; nil if it is an ordinary one.
    init?(
        _ message: String, _ bytes: ArraySlice<UInt8>, named name: String, _ reading: ObjectReading
    ) throws(ProtobufProblem) {
        switch message {
        case "Time", "MicroTime": value = try Self.time(bytes, isPrecise: message == "MicroTime", named: name, reading)
        case "Quantity": value = .string(try Self.texts(in: bytes).first ?? "0")
        case "List": value = .array(try Self.texts(in: bytes).map { .string($0) })
        case "IntOrString": value = try Self.numberOrText(bytes)
        case "Raw": value = try Self.raw(bytes)
        default: return nil
        }
    }

    /// The texts of field 1.
    private static func texts(in bytes: ArraySlice<UInt8>) throws(ProtobufProblem) -> [String] {
        var texts: [String] = []
        var reader = ProtobufFields(bytes)
        while let field = try reader.next() {
            if case (1, .bytes(let text)) = field { texts.append(String(decoding: text, as: UTF8.self)) }
        }
        return texts
    }

    /// Seconds and nanoseconds since 1970; an empty message means that there is no time.
    private static func time(
        _ bytes: ArraySlice<UInt8>, isPrecise: Bool, named name: String, _ reading: ObjectReading
    ) throws(ProtobufProblem) -> Value {
        guard !bytes.isEmpty else { return .null }
        var seconds: Int64 = 0
        var nanoseconds: Int64 = 0
        var reader = ProtobufFields(bytes)
        while let field = try reader.next() {
            switch field {
            case (1, .number(let number)): seconds = Int64(bitPattern: number)
            case (2, .number(let number)): nanoseconds = Int64(bitPattern: number)
            case (1, let content): try reading.check(content, is: .number, named: "seconds")
            case (2, let content): try reading.check(content, is: .number, named: "nanoseconds")
            default: break
            }
        }
        return try reading.time(seconds: seconds, nanoseconds: nanoseconds, isPrecise: isPrecise, named: name)
    }

    /// A port or percentage: field 1 is 1 for text.
    private static func numberOrText(_ bytes: ArraySlice<UInt8>) throws(ProtobufProblem) -> Value {
        var isText = false
        var (number, text): (Int64, String) = (0, "")
        var reader = ProtobufFields(bytes)
        while let field = try reader.next() {
            switch field {
            case (1, .number(let type)): isText = type == 1
            case (2, .number(let content)): number = Int64(bitPattern: content)
            case (3, .bytes(let content)): text = String(decoding: content, as: UTF8.self)
            default: break
            }
        }
        return isText ? .string(text) : .integer(number)
    }

    /// A nested JSON document.
    private static func raw(_ bytes: ArraySlice<UInt8>) throws(ProtobufProblem) -> Value {
        var reader = ProtobufFields(bytes)
        while let field = try reader.next() {
            guard case (1, .bytes(let content)) = field, !content.isEmpty else { continue }
            return (try? Value(json: Array(content))) ?? .string(Base64.encode(Array(content)))
        }
        return .null
    }
}
