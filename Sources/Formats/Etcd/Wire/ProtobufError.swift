/// The reason why bytes are not a valid protobuf message.
public enum ProtobufError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The message ends inside a field. `offset` is the position of the missing bytes.
    case truncated(offset: Int)
    /// A varint is longer than ten bytes, the maximum for 64 bits.
    case varintTooLong(offset: Int)
    /// A tag contains the field number zero or one above 2^29 - 1, which are not allowed.
    case invalidFieldNumber(offset: Int)
    /// A tag contains a wire type that proto3 does not use (groups, 6 and 7).
    case invalidWireType(UInt8, offset: Int)
    /// A field has another wire type than in its declaration.
    case unexpectedWireType(field: Int, offset: Int)
    /// A string field is not UTF-8.
    case invalidUTF8(field: Int)
    /// A revision or a size is negative, or larger than any etcd reports.
    case impossibleNumber(Int64, field: Int)

    /// A sentence with the problem and its position.
    public var description: String {
        switch self {
        case .truncated(let offset):
            "The protobuf message ends in the middle of a field at byte \(offset)."
        case .varintTooLong(let offset):
            "The protobuf message has a varint of more than ten bytes at byte \(offset)."
        case .invalidFieldNumber(let offset):
            "The protobuf message has an impossible field number at byte \(offset)."
        case .invalidWireType(let type, let offset):
            "The protobuf message uses wire type \(type) at byte \(offset), which proto3 does not define."
        case .unexpectedWireType(let field, let offset):
            "Protobuf field \(field) has an unexpected wire type at byte \(offset)."
        case .invalidUTF8(let field):
            "Protobuf field \(field) should be text but is not UTF-8."
        case .impossibleNumber(let number, let field):
            "Protobuf field \(field) has the impossible value \(number)."
        }
    }
}
