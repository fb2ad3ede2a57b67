import Etcd

/// The fields of one protobuf message whose types are not known in advance, one after the other.
///
/// It copies no bytes and allocates no memory for claimed lengths: a length beyond the end is an error.
struct ProtobufFields {
    /// The content of a field, by its wire type.
    enum Content {
        /// A number (wire type 0).
        case number(UInt64)
        /// Text, bytes or a message (wire type 2).
        case bytes(ArraySlice<UInt8>)
        /// A number of fixed size (wire types 1 and 5); no supported message has such fields.
        case skipped
    }

    /// The bytes behind the last field that was read.
    private(set) var rest: ArraySlice<UInt8>

    /// Creates a reader at the first field.
    init(_ bytes: ArraySlice<UInt8>) {
        rest = bytes
    }

    /// Returns the next field; nil at the end.
    ///
    /// - Throws: `.malformed` for invalid bytes.
    mutating func next() throws(ProtobufProblem) -> (number: UInt64, content: Content)? {
        let bytes = rest
        return try bytes.span.withUnsafeBytes { (buffer) throws(ProtobufProblem) in
            var reader = ProtobufReader(buffer)
            defer { rest = bytes.dropFirst(reader.offset) }
            do throws(Etcd.ProtobufError) {
                guard let field = try reader.next() else { return nil }
                switch field.wireType {
                case .varint: return (UInt64(field.number), .number(try reader.uint64(field)))
                case .lengthDelimited:
                    let count = try reader.bytes(field).count
                    return (UInt64(field.number), .bytes(bytes.prefix(reader.offset).suffix(count)))
                case .fixed32, .fixed64:
                    try reader.skip(field)
                    return (UInt64(field.number), .skipped)
                }
            } catch {
                throw .malformed(Self.reason(error, buffer))
            }
        }
    }

    /// Words the error in the field at the start of `buffer` for a client.
    private static func reason(_ error: Etcd.ProtobufError, _ buffer: UnsafeRawBufferPointer) -> String {
        var reader = ProtobufReader(buffer)
        let tag = (try? reader.varint()) ?? 0
        switch error {
        case .varintTooLong: return "a number has more than 64 bits"
        case .invalidFieldNumber: return "\(tag >> 3) is not a valid field number"
        case .invalidWireType: return "field \(tag >> 3) has the unknown wire type \(tag & 7)"
        default:
            if tag & 3 == 1 { return "the message ends inside a field" }
            guard tag & 7 == 2, let length = try? reader.varint() else { return "the message ends inside a number" }
            return
                "field \(tag >> 3) has a length of \(length) bytes, but only \(buffer.count - reader.offset) are left"
        }
    }
}
