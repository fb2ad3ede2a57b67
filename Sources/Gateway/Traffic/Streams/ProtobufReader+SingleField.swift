import Etcd

extension ProtobufReader {
    /// The value of one number in a message; 0 if it is missing.
    static func number(_ wanted: Int, in message: UnsafeRawBufferPointer) throws(ProtobufError) -> Int64 {
        var value: Int64 = 0
        var reader = ProtobufReader(message)
        while let field = try reader.next() {
            if field.number == wanted { value = try reader.int64(field) } else { try reader.skip(field) }
        }
        return value
    }

    /// The bytes of one field in a message; empty if it is missing.
    static func slice(
        _ wanted: Int, in message: UnsafeRawBufferPointer
    ) throws(ProtobufError) -> UnsafeRawBufferPointer {
        var value = UnsafeRawBufferPointer(start: nil, count: 0)
        var reader = ProtobufReader(message)
        while let field = try reader.next() {
            if field.number == wanted { value = try reader.bytes(field) } else { try reader.skip(field) }
        }
        return value
    }
}
