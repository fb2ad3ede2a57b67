import Model

/// A message that Kubernetes shows as a single value, such as a time.
struct StorageValue {
    let value: Value

    /// Decodes a message; nil if the name belongs to an ordinary one.
    init?(_ name: String, _ bytes: ArraySlice<UInt8>) throws(ProtobufProblem) {
        switch name {
        case "Time", "MicroTime": value = try Self.time(bytes, isPrecise: name == "MicroTime")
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

    /// Seconds and nanoseconds since 1970; nothing for the time zero.
    private static func time(_ bytes: ArraySlice<UInt8>, isPrecise: Bool) throws(ProtobufProblem) -> Value {
        var (seconds, nanoseconds): (Int64, Int64) = (0, 0)
        var reader = ProtobufFields(bytes)
        while let field = try reader.next() {
            switch field {
            case (1, .number(let number)): seconds = Int64(bitPattern: number)
            case (2, .number(let number)): nanoseconds = Int64(bitPattern: number)
            default: break
            }
        }
        guard (1...253_402_300_799).contains(seconds) else { return .null }
        let time = Timestamp(secondsSinceEpoch: seconds) + .nanoseconds(isPrecise ? nanoseconds : 0)
        return .string(time.text(fractionDigits: isPrecise ? 6 : 0))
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
