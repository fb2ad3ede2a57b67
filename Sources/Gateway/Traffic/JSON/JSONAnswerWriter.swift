import Etcd
import Model

/// Translates the gRPC messages of an answer into JSON while they arrive, so that it holds at most one value.
///
/// As in etcd, 64-bit numbers are strings, bytes are base64, and each message of a stream is a line `{"result":…}`.
///
/// The common writer needs a whole document, which can be as large as the keyspace.
package struct JSONAnswerWriter {
    /// A message that has begun.
    private struct Level {
        let layout: Int
        /// The position in the answer at which the message ends.
        let end: Int
        /// The number of the last field; 0 if there was none.
        var last: Int = 0
        var isInList: Bool = false
    }

    private static let longestValue: Int = 64 << 20
    private static let deepestNesting: Int = 400

    private let layout: Int
    private let isStream: Bool
    private var levels: [Level] = []
    /// The bytes that are not translated yet, and the position of the first one in the answer.
    private var pending: [UInt8] = []
    private var position: Int = 0

    package init(_ route: JSONRoute) { (layout, isStream) = (route.answer, route.method.shape != .unary) }

    /// The bytes of a value that has not arrived whole.
    package var bufferedBytes: Int { pending.count }

    /// Whether the text so far ends with a whole message.
    package var isBetweenMessages: Bool { levels.isEmpty && pending.isEmpty }

    /// Appends the JSON for the next bytes of the answer; false if they are not an answer of the route.
    package mutating func write(_ chunk: UnsafeRawBufferPointer, to text: inout [UInt8]) -> Bool {
        var input: [UInt8] = []
        swap(&input, &pending)
        input += chunk
        let (start, isValid) = (position, input.withUnsafeBytes { translate($0, to: &text) })
        if position > start { input = Array(input[(position - start)...]) }
        pending = input
        return isValid && pending.count <= Self.longestValue
    }

    private mutating func translate(_ input: UnsafeRawBufferPointer, to text: inout [UInt8]) -> Bool {
        let start = position
        while true {
            let rest = UnsafeRawBufferPointer(rebasing: input[(position - start)...])
            guard let level = levels.last else {
                guard rest.count >= 5 else { return true }
                guard rest[0] == 0 else { return false }
                position += 5
                text += (isStream ? "{\"result\":{" : "{").utf8
                let length = Int(UInt32(bigEndian: rest.loadUnaligned(fromByteOffset: 1, as: UInt32.self)))
                levels.append(Level(layout: layout, end: position + length))
                continue
            }
            let room = level.end - position
            guard room > 0 else {
                levels.removeLast()
                text += (level.isInList ? "]}" : "}").utf8
                if levels.isEmpty, isStream { text += "}\n".utf8 }
                continue
            }
            do {
                try translateField(UnsafeRawBufferPointer(rebasing: rest.prefix(room)), of: level, to: &text)
            } catch {
                guard case .truncated = error else { return false }
                return rest.count < room
            }
        }
    }

    /// Translates one value, or begins a nested message; it changes nothing if it throws.
    private mutating func translateField(
        _ bytes: UnsafeRawBufferPointer, of level: Level, to text: inout [UInt8]
    ) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        guard let tag = try reader.next() else { throw .truncated(offset: 0) }
        guard let field = MessageLayout.all[level.layout].fields.first(where: { $0.number == tag.number }) else {
            try reader.skip(tag)
            position += reader.offset
            return
        }
        var nested: Level?
        let value: String
        switch field.content {
        case .int64: value = "\"\(try reader.int64(tag))\""
        case .uint64: value = "\"\(try reader.uint64(tag))\""
        case .uint32: value = String(try reader.uint64(tag))
        case .bool: value = String(try reader.bool(tag))
        case .string: value = Value.string(String(decoding: try reader.bytes(tag), as: UTF8.self)).json
        case .bytes: value = "\"" + Base64.encode(try reader.array(tag)) + "\""
        case .choice(let names):
            let number = try reader.uint64(tag)
            value = number < names.count ? "\"\(names[Int(number)])\"" : String(number)
        case .message(let layout):
            let length = try reader.varint()
            guard tag.wireType == .lengthDelimited, length <= level.end - position - reader.offset,
                levels.count < Self.deepestNesting
            else { throw .unexpectedWireType(field: tag.number, offset: position) }
            (value, nested) = ("{", Level(layout: layout, end: position + reader.offset + Int(length)))
        }
        position += reader.offset
        // etcd sends the elements of a list one after the other.
        if level.isInList, level.last == field.number {
            text.append(UInt8(ascii: ","))
        } else {
            text += (level.isInList ? "],\"" : level.last == 0 ? "\"" : ",\"").utf8
            text += field.name.utf8
            text += (field.isRepeated ? "\":[" : "\":").utf8
        }
        text += value.utf8
        levels[levels.count - 1] = Level(
            layout: level.layout, end: level.end, last: field.number, isInList: field.isRepeated)
        if let nested { levels.append(nested) }
    }
}
