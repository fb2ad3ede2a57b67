package import Model

/// Decodes Kubernetes' protobuf format: a mark, an envelope (`runtime.Unknown`) with the kind, and the fields by number.
///
/// An API server stores most objects in this format, and kubectl sends it since version 1.32 for the kinds that it
/// knows. `ObjectReading` has all that differs between the two.
package struct ObjectDecoder {
    package struct Object: Equatable {
        package var apiVersion: String
        package var kind: String
        /// The object as kubectl shows it.
        package var document: Value
        /// Whether the fields have names; otherwise only those of the metadata have one.
        package var isKnown: Bool
    }

    /// The first bytes of every object in this format.
    package static let mark: [UInt8] = [0x6B, 0x38, 0x73, 0x00]
    package static let mediaType: String = "application/vnd.kubernetes.protobuf"
    /// How deep messages may be nested; damaged bytes could claim any depth.
    private static let depth: Int = 40

    let reading: ObjectReading
    var fields: ObjectFields = .all

    /// Decodes a value of etcd, as far as its fields are known.
    ///
    /// - Throws: `.malformed` if the bytes are not an object.
    package static func stored(_ bytes: [UInt8]) throws(ProtobufProblem) -> Object {
        guard bytes.starts(with: mark) else { throw .malformed("the value does not begin with k8s") }
        let decoder: ObjectDecoder = ObjectDecoder(reading: .lenient)
        let (apiVersion, kind, body) = try decoder.envelope(of: bytes)
        let message: String? = decoder.fields.message(apiVersion: apiVersion, kind: kind)
        let content: Value.Members =
            if let message {
                try decoder.members(of: body, message)
            } else {
                try decoder.unknownMembers(of: body, depth: 0)
            }
        let head: Value.Members = ["apiVersion": .string(apiVersion), "kind": .string(kind)]
        let document: Value = .object(head.merging(content) { _, own, new in own ?? new })
        return Object(apiVersion: apiVersion, kind: kind, document: document, isKnown: message != nil)
    }

    /// Decodes the body of a request to the controller.
    ///
    /// - Throws: `.malformed`; `.unknownKind` for a kind that the controller does not take in this format.
    package static func sent(_ bytes: [UInt8]) throws(ProtobufProblem) -> Value {
        guard bytes.starts(with: mark) else {
            throw .malformed("the magic bytes of Kubernetes' protobuf format are missing")
        }
        let decoder: ObjectDecoder = ObjectDecoder(reading: .strict)
        let (apiVersion, kind, body) = try decoder.envelope(of: bytes)
        guard RequestKinds.names.contains(kind) else { throw .unknownKind(kind) }
        var members: Value.Members = [:]
        if !apiVersion.isEmpty { members.append("apiVersion", .string(apiVersion)) }
        members.append("kind", .string(kind))
        for (name, value) in try decoder.members(of: body, kind) { members.append(name, value) }
        return .object(members)
    }

    private func envelope(
        of bytes: [UInt8]
    ) throws(ProtobufProblem) -> (apiVersion: String, kind: String, body: ArraySlice<UInt8>) {
        var type: Value.Members = [:]
        var body: ArraySlice<UInt8> = []
        var reader: ProtobufFields = ProtobufFields(bytes.dropFirst(Self.mark.count))
        while let field = try reader.next() {
            switch field {
            case (1, .bytes(let content)): type = try members(of: content, "TypeMeta")
            case (2, .bytes(let content)): body = content
            default: break
            }
        }
        return (type["apiVersion"]?.string ?? "", type["kind"]?.string ?? "", body)
    }

    /// The fields of a message of the table, in the order of their numbers.
    func members(
        of bytes: ArraySlice<UInt8>, _ message: String, depth: Int = 0
    ) throws(ProtobufProblem) -> Value.Members {
        guard let known = fields.fields(of: message) else { return try unknownMembers(of: bytes, depth: depth) }
        guard depth < Self.depth else { throw .malformed("the messages are nested too deeply") }
        var members: Value.Members = [:]
        for (number, contents) in try occurrences(in: bytes).sorted(by: { $0.key < $1.key }) {
            guard let field = known[number] else {
                // A newer Kubernetes has fields that the table does not know.
                guard reading.showsUnknownFields, let last = contents.last else { continue }
                let value: Value = unknown(last, depth: depth + 1)
                if value != .null { members.append("#\(number)", value) }
                continue
            }
            guard reading.takes(field, of: message) else { continue }
            switch field.form {
            case .map: members.append(field.name, .object(try map(contents, field, depth: depth + 1)))
            case .list: members.append(field.name, .array(try values(contents, field, depth: depth + 1)))
            case .inline:
                let inner: Value.Members? = try values(contents, field, depth: depth + 1).last?.members
                for (name, value) in inner ?? [:] { members.append(name, value) }
            case .one:
                guard let value = try values(contents, field, depth: depth + 1).last else { continue }
                if !reading.leavesOut(value, of: field) { members.append(field.name, value) }
            }
        }
        return members
    }

    /// The contents of each field of a message, in their order.
    private func occurrences(
        in bytes: ArraySlice<UInt8>
    ) throws(ProtobufProblem) -> [UInt64: [ProtobufFields.Content]] {
        var found: [UInt64: [ProtobufFields.Content]] = [:]
        var count: Int = 0
        var reader: ProtobufFields = ProtobufFields(bytes)
        while let (number, content) = try reader.next() {
            guard count < reading.fieldLimit else { throw .malformed("a message has more than \(count) fields") }
            count += 1
            found[number, default: []].append(content)
        }
        return found
    }

    private func values(
        _ contents: [ProtobufFields.Content], _ field: ObjectFields.Field, depth: Int
    ) throws(ProtobufProblem) -> [Value] {
        try contents.map { (content) throws(ProtobufProblem) in try value(content, field, depth: depth) }
    }

    /// A map is a list of messages with a key (1) and a value (2); a missing text is empty.
    private func map(
        _ contents: [ProtobufFields.Content], _ field: ObjectFields.Field, depth: Int
    ) throws(ProtobufProblem) -> Value.Members {
        let keyField: ObjectFields.Field = ObjectFields.Field(name: "key", content: .text)
        let missing: Value = [.text, .bytes].contains(field.content) ? .string("") : .null
        var entries: [(key: String, value: Value)] = []
        for content in contents {
            try reading.check(content, is: .bytes, named: field.name)
            guard case .bytes(let entry) = content else { continue }
            let parts: [UInt64: [ProtobufFields.Content]] = try occurrences(in: entry)
            let key: String = try values(parts[1] ?? [], keyField, depth: depth).last?.string ?? ""
            entries.append((key, try values(parts[2] ?? [], field, depth: depth).last ?? missing))
        }
        var members: Value.Members = [:]
        for (key, value) in reading.ordered(entries) { members.append(key, value) }
        return members
    }

    private func value(
        _ content: ProtobufFields.Content, _ field: ObjectFields.Field, depth: Int
    ) throws(ProtobufProblem) -> Value {
        try reading.check(content, is: field.content, named: field.name)
        switch (field.content, content) {
        case (.boolean, .number(let number)): return .bool(number != 0)
        case (_, .number(let number)): return .integer(Int64(bitPattern: number))
        case (.bytes, .bytes(let bytes)): return .string(Base64.encode(Array(bytes)))
        case (.message(let name), .bytes(let bytes)):
            if let single = try SingleValue(name, bytes, named: field.name, reading) { return single.value }
            return .object(try members(of: bytes, name, depth: depth))
        case (_, .bytes(let bytes)): return .string(String(decoding: bytes, as: UTF8.self))
        case (_, .skipped): return .null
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
            let value = unknown(content, depth: depth + 1)
            let name = "#\(number)"
            members[name] = members[name].map { .array(($0.array ?? [$0]) + [value]) } ?? value
        }
        return members
    }

    /// A value of unknown type: text if it is printable, else a message if it can be one, else bytes.
    private func unknown(_ content: ProtobufFields.Content, depth: Int) -> Value {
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
