import Model

/// Reads the fields of one protobuf message in order, without owning its memory.
///
/// Every read is checked against the bounds, so damaged or malicious bytes cause an error and never a read outside the
/// buffer. Only `array` and `string` copy bytes. The returned buffers are slices of the message and are valid only as
/// long as the message. This is why we use no library: generated code copies each key and each value.
///
/// ```
/// var reader = ProtobufReader(bytes)
/// while let field = try reader.next() {
///     switch field.number {
///     case 1: key = try reader.bytes(field)
///     case 3: revision = try reader.int64(field)
///     default: try reader.skip(field)
///     }
/// }
/// ```
public struct ProtobufReader {
    /// The tag of a field: its number and the format of its value.
    public struct Field: Sendable, Hashable {
        /// The field number in the declaration of the message.
        public let number: Int
        /// The format of the value.
        public let wireType: WireType
    }

    /// The value formats of proto3.
    public enum WireType: UInt8, Sendable {
        /// A base-128 number, for integers, booleans and enums.
        case varint = 0
        /// Eight bytes, little endian.
        case fixed64 = 1
        /// A length and that many bytes, for bytes, strings, messages and packed numbers.
        case lengthDelimited = 2
        /// Four bytes, little endian.
        case fixed32 = 5
    }

    private let buffer: UnsafeRawBufferPointer

    /// The position of the next tag or value, in bytes from the start of the message.
    public private(set) var offset = 0

    public init(_ buffer: UnsafeRawBufferPointer) {
        self.buffer = buffer
    }

    /// Reads the next tag; nil at the end of the message.
    ///
    /// - Throws: `ProtobufError` if the tag is not valid.
    public mutating func next() throws(ProtobufError) -> Field? {
        guard offset < buffer.count else { return nil }
        let start = offset
        let tag = try varint()
        let number = tag >> 3
        guard number > 0, number < 1 << 29 else { throw .invalidFieldNumber(offset: start) }
        let type = UInt8(truncatingIfNeeded: tag & 7)
        guard let wireType = WireType(rawValue: type) else { throw .invalidWireType(type, offset: start) }
        return Field(number: Int(number), wireType: wireType)
    }

    /// Reads an unsigned 64-bit number.
    public mutating func uint64(_ field: Field) throws(ProtobufError) -> UInt64 {
        guard field.wireType == .varint else { throw mismatch(field) }
        return try varint()
    }

    /// Reads a signed 64-bit number (two's complement, like the type int64 of protobuf).
    public mutating func int64(_ field: Field) throws(ProtobufError) -> Int64 {
        Int64(bitPattern: try uint64(field))
    }

    /// Reads a revision, a raft index or a term.
    ///
    /// - Throws: `ProtobufError.impossibleNumber` outside the bounds of `MemberNumbers`.
    mutating func revision(_ field: Field, from lowest: Int64 = 0) throws(ProtobufError) -> Int64 {
        let number: Int64 = try int64(field)
        guard number >= lowest, number <= MemberNumbers.largestRevision else {
            throw .impossibleNumber(number, field: field.number)
        }
        return number
    }

    /// Reads a size or a number of keys.
    ///
    /// - Throws: `ProtobufError.impossibleNumber` outside the bounds of `MemberNumbers`.
    mutating func amount(_ field: Field) throws(ProtobufError) -> Int64 {
        let number: Int64 = try revision(field)
        guard number <= MemberNumbers.largestAmount else { throw .impossibleNumber(number, field: field.number) }
        return number
    }

    /// Reads the seconds of a lease; they are negative after its end.
    mutating func leaseTime(_ field: Field) throws(ProtobufError) -> Duration {
        .seconds(min(max(try int64(field), -MemberNumbers.longestLease), MemberNumbers.longestLease))
    }

    public mutating func bool(_ field: Field) throws(ProtobufError) -> Bool {
        try uint64(field) != 0
    }

    /// Reads bytes, a string or a nested message, as a slice of this message.
    public mutating func bytes(_ field: Field) throws(ProtobufError) -> UnsafeRawBufferPointer {
        guard field.wireType == .lengthDelimited else { throw mismatch(field) }
        let length = try varint()
        guard length <= UInt64(buffer.count - offset) else { throw .truncated(offset: offset) }
        let end = offset + Int(length)
        defer { offset = end }
        return UnsafeRawBufferPointer(rebasing: buffer[offset..<end])
    }

    /// Reads bytes and copies them to an array.
    public mutating func array(_ field: Field) throws(ProtobufError) -> [UInt8] {
        [UInt8](try bytes(field))
    }

    /// Reads a string.
    ///
    /// - Throws: `ProtobufError.invalidUTF8` if the bytes are not UTF-8.
    public mutating func string(_ field: Field) throws(ProtobufError) -> String {
        guard let text = String(validating: try bytes(field), as: UTF8.self) else {
            throw .invalidUTF8(field: field.number)
        }
        return text
    }

    /// Reads a repeated number, packed or single, and appends it to `values`.
    public mutating func append(_ field: Field, to values: inout [UInt64]) throws(ProtobufError) {
        guard field.wireType == .lengthDelimited else {
            values.append(try uint64(field))
            return
        }
        var packed = ProtobufReader(try bytes(field))
        while packed.offset < packed.buffer.count {
            values.append(try packed.varint())
        }
    }

    /// Skips the value of an unknown field.
    public mutating func skip(_ field: Field) throws(ProtobufError) {
        switch field.wireType {
        case .varint: _ = try varint()
        case .fixed64: try advance(by: 8)
        case .fixed32: try advance(by: 4)
        case .lengthDelimited: _ = try bytes(field)
        }
    }

    private mutating func advance(by count: Int) throws(ProtobufError) {
        guard count <= buffer.count - offset else { throw .truncated(offset: offset) }
        offset += count
    }

    private func mismatch(_ field: Field) -> ProtobufError {
        .unexpectedWireType(field: field.number, offset: offset)
    }

    /// Reads a base-128 number that has no tag.
    package mutating func varint() throws(ProtobufError) -> UInt64 {
        let start = offset
        guard start < buffer.count else { throw .truncated(offset: start) }
        let first = buffer[start]
        if first < 0x80 {
            offset = start + 1
            return UInt64(first)
        }
        var value = UInt64(first & 0x7f)
        var shift: UInt64 = 7
        var position = start + 1
        while position < buffer.count {
            let byte = buffer[position]
            position += 1
            // The tenth byte contains only bit 63. etcd never sends more, but the bytes may be damaged.
            guard shift < 63 || byte <= 1 else { throw .varintTooLong(offset: start) }
            value |= UInt64(byte & 0x7f) << shift
            if byte < 0x80 {
                offset = position
                return value
            }
            shift += 7
        }
        throw .truncated(offset: position)
    }
}
