package import Model

/// Decodes objects in the format in which Kubernetes stores them: a mark, an envelope with the kind, and the fields by
/// number.
package struct StorageDecoder {
    /// An object with its kind.
    package struct Object: Equatable {
        /// The group and the version.
        package var apiVersion: String
        /// The kind.
        package var kind: String
        /// The object as kubectl shows it.
        package var document: Value
        /// Whether the fields have names; otherwise only those of the metadata have one.
        package var isKnown: Bool
    }

    /// The first bytes of every object in this format.
    package static let mark: [UInt8] = [0x6B, 0x38, 0x73, 0x00]
    /// How deep messages may be nested; damaged bytes could claim any depth.
    private static let depth = 40

    private let fields = StorageFields.all

    /// Creates a decoder.
    package init() {}

    /// Decodes an object.
    ///
    /// - Throws: `.malformed` if the bytes are not an object.
    package func object(_ bytes: [UInt8]) throws(ProtobufProblem) -> Object {
        guard bytes.starts(with: Self.mark) else { throw .malformed("the value does not begin with k8s") }
        var (apiVersion, kind) = ("", "")
        var body: ArraySlice<UInt8> = []
        var envelope = ProtobufFields(bytes.dropFirst(Self.mark.count))
        while let field = try envelope.next() {
            switch field {
            case (1, .bytes(let type)):
                var type = ProtobufFields(type)
                while let field = try type.next() {
                    switch field {
                    case (1, .bytes(let text)): apiVersion = String(decoding: text, as: UTF8.self)
                    case (2, .bytes(let text)): kind = String(decoding: text, as: UTF8.self)
                    default: break
                    }
                }
            case (2, .bytes(let content)): body = content
            default: break
            }
        }
        let message = fields.message(apiVersion: apiVersion, kind: kind)
        let content =
            if let message {
                try members(of: body, message, depth: 0)
            } else {
                try unknownMembers(of: body, depth: 0)
            }
        let head: Value.Members = ["apiVersion": .string(apiVersion), "kind": .string(kind)]
        let document = Value.object(head.merging(content) { _, own, new in own ?? new })
        return Object(apiVersion: apiVersion, kind: kind, document: document, isKnown: message != nil)
    }

    /// The values of one field, in their order.
    private struct Found {
        var field: StorageFields.Field
        var values: [Value] = []
        var keys: [String] = []
    }

    private func members(
        of bytes: ArraySlice<UInt8>, _ message: String, depth: Int
    ) throws(ProtobufProblem) -> Value.Members {
        guard let known = fields.fields(of: message) else { return try unknownMembers(of: bytes, depth: depth) }
        guard depth < Self.depth else { throw .malformed("the messages are nested too deeply") }
        var found: [UInt64: Found] = [:]
        var reader = ProtobufFields(bytes)
        while let (number, content) = try reader.next() {
            // A newer Kubernetes has fields that the table does not know.
            let field = known[number] ?? StorageFields.Field(name: "#\(number)", content: .text)
            guard field.content != .hidden else { continue }
            if field.form == .map, case .bytes(let entry) = content {
                let (key, value) = try self.entry(entry, field, depth: depth)
                found[number, default: Found(field: field)].keys.append(key)
                found[number]?.values.append(value)
            } else {
                let value =
                    known[number] == nil
                    ? try unknown(content, depth: depth + 1) : try self.value(content, field.content, depth: depth + 1)
                found[number, default: Found(field: field)].values.append(value)
            }
        }
        var members = Value.Members()
        for (_, found) in found.sorted(by: { $0.key < $1.key }) {
            switch found.field.form {
            case .map:
                var map = Value.Members()
                for (key, value) in zip(found.keys, found.values) { map.append(key, value) }
                members.append(found.field.name, .object(map))
            case .list: members.append(found.field.name, .array(found.values))
            case .inline:
                for (name, value) in found.values.last?.members ?? [:] { members.append(name, value) }
            case .one:
                guard let value = found.values.last, value != .null, !(found.field.isOptional && value.isZero) else {
                    continue
                }
                members.append(found.field.name, value)
            }
        }
        return members
    }

    private func entry(
        _ bytes: ArraySlice<UInt8>, _ field: StorageFields.Field, depth: Int
    ) throws(ProtobufProblem) -> (String, Value) {
        var key = ""
        var value = [.text, .bytes].contains(field.content) ? Value.string("") : .null
        var reader = ProtobufFields(bytes)
        while let (number, content) = try reader.next() {
            if number == 1, case .bytes(let text) = content { key = String(decoding: text, as: UTF8.self) }
            if number == 2 { value = try self.value(content, field.content, depth: depth + 1) }
        }
        return (key, value)
    }

    private func value(
        _ content: ProtobufFields.Content, _ type: StorageFields.Content, depth: Int
    ) throws(ProtobufProblem) -> Value {
        switch (type, content) {
        case (.boolean, .number(let number)): .bool(number != 0)
        case (_, .number(let number)): .integer(Int64(bitPattern: number))
        case (.bytes, .bytes(let bytes)): .string(Base64.encode(Array(bytes)))
        case (.message(let name), .bytes(let bytes)):
            if let special = try StorageValue(name, bytes) {
                special.value
            } else {
                .object(try members(of: bytes, name, depth: depth))
            }
        case (_, .bytes(let bytes)): .string(String(decoding: bytes, as: UTF8.self))
        case (_, .skipped): .null
        }
    }

    // MARK: Unknown messages

    /// The fields of a kind without a table: the metadata by name, all others by number.
    private func unknownMembers(
        of bytes: ArraySlice<UInt8>, depth: Int
    ) throws(ProtobufProblem) -> Value.Members {
        guard depth < Self.depth else { throw .malformed("the messages are nested too deeply") }
        var members = Value.Members()
        var reader = ProtobufFields(bytes)
        while let (number, content) = try reader.next() {
            if depth == 0, number == 1, case .bytes(let bytes) = content,
                let metadata = try? self.members(of: bytes, "ObjectMeta", depth: 1)
            {
                members["metadata"] = .object(metadata)
                continue
            }
            let value = try unknown(content, depth: depth + 1)
            let name = "#\(number)"
            members[name] = members[name].map { .array(($0.array ?? [$0]) + [value]) } ?? value
        }
        return members
    }

    /// A value of unknown type: text if it is printable, else a message if it can be one, else bytes.
    private func unknown(_ content: ProtobufFields.Content, depth: Int) throws(ProtobufProblem) -> Value {
        switch content {
        case .number(let number): return .integer(Int64(bitPattern: number))
        case .skipped: return .null
        case .bytes(let bytes):
            let isText = bytes.allSatisfy { $0 >= 0x20 || $0 == 0x0A || $0 == 0x09 }
            if isText, let text = String(validating: bytes, as: UTF8.self) { return .string(text) }
            if let members = try? unknownMembers(of: bytes, depth: max(depth, 1)) { return .object(members) }
            return .string(Base64.encode(Array(bytes)))
        }
    }
}

extension Value {
    /// Whether Kubernetes leaves out an optional field with this value.
    fileprivate var isZero: Bool {
        switch self {
        case .bool(false), .integer(0), .string(""): true
        case .object(let members): members.isEmpty
        default: false
        }
    }
}
