import Etcd

/// Finds and replaces parts of the metadata of an object in protobuf, without decoding the rest.
enum ObjectBytes {
    /// The numbers of fields in `runtime.Unknown`, in an object, in `ObjectMeta` and in `OwnerReference`.
    enum Number: UInt64 {
        case metadata = 1
        case body = 2
        case ownerUID = 4
        case ownerVersion = 5
        case resourceVersion = 6
        case owners = 13
    }

    /// The metadata of an object that begins with the mark; protobuf allows a message in several pieces.
    static func metadata(of object: [UInt8]) -> [ArraySlice<UInt8>] {
        contents(.body, of: object.dropFirst(ObjectDecoder.mark.count)).flatMap { contents(.metadata, of: $0) }
    }

    /// The contents of the fields with a number, up to the first part that cannot be read.
    static func contents(_ number: Number, of message: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        var fields: ProtobufFields = ProtobufFields(message)
        var found: [ArraySlice<UInt8>] = []
        while let field = try? fields.next() {
            if field.number == number.rawValue, case .bytes(let content) = field.content { found.append(content) }
        }
        return found
    }

    /// An object that begins with the mark, with other metadata; nil if a part cannot be read.
    static func editingMetadata(of object: [UInt8], _ change: (ArraySlice<UInt8>) -> [UInt8]?) -> [UInt8]? {
        let envelope: [UInt8]? = editing(.body, of: object.dropFirst(ObjectDecoder.mark.count)) { body in
            editing(.metadata, of: body) { change($0).map { [$0] } }.map { [$0] }
        }
        return envelope.map { ObjectDecoder.mark + $0 }
    }

    /// A message in which each field with a number is replaced by some contents; nil if a part cannot be read.
    static func editing(
        _ number: Number, of message: ArraySlice<UInt8>, _ change: (ArraySlice<UInt8>) -> [[UInt8]]?
    ) -> [UInt8]? {
        var fields: ProtobufFields = ProtobufFields(message)
        var edited: [UInt8] = []
        edited.reserveCapacity(message.count)
        while !fields.rest.isEmpty {
            let before: ArraySlice<UInt8> = fields.rest
            guard let field = try? fields.next() else { return nil }
            if field.number == number.rawValue, case .bytes(let old) = field.content {
                guard let contents = change(old) else { return nil }
                for content in contents { edited += Self.field(number, content) }
            } else {
                edited += before.dropLast(fields.rest.count)
            }
        }
        return edited
    }

    static func field(_ number: Number, _ content: [UInt8]) -> [UInt8] {
        var writer: ProtobufWriter = ProtobufWriter()
        writer.bytes(Int(number.rawValue), content, isRequired: true)
        return writer.bytes
    }
}
