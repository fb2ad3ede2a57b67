/// Encodes the fields of a protobuf message.
///
/// Like all protobuf writers, it leaves out values that are equal to the default of proto3 (zero, false, empty). If the
/// presence of such a value has a meaning, as in a oneof, `isRequired` writes it.
public struct ProtobufWriter: Sendable {
    public private(set) var bytes: [UInt8] = []

    /// Creates an empty message with space for `capacity` bytes.
    public init(capacity: Int = 0) {
        bytes.reserveCapacity(capacity)
    }

    /// Creates a writer that continues other bytes.
    package init(after start: [UInt8], capacity: Int) {
        self.init(capacity: capacity)
        bytes.append(contentsOf: start)
    }

    /// Makes space for more bytes, so that a large message is not copied while it grows.
    package mutating func reserve(_ byteCount: Int) {
        guard bytes.capacity < count + byteCount else { return }
        bytes.reserveCapacity(count + max(byteCount, count))
    }

    /// Appends bytes as they are.
    package mutating func append(raw: UnsafeRawBufferPointer) { bytes.append(contentsOf: raw) }

    /// Replaces written bytes with as many others.
    package mutating func overwrite(at position: Int, with raw: UnsafeRawBufferPointer) {
        bytes.replaceSubrange(position..<(position + raw.count), with: raw)
    }

    /// The size of the message in bytes.
    public var count: Int { bytes.count }

    /// Deletes the content but keeps the allocated memory.
    public mutating func removeAll() {
        bytes.removeAll(keepingCapacity: true)
    }

    public mutating func uint64(_ field: Int, _ value: UInt64, isRequired: Bool = false) {
        guard value != 0 || isRequired else { return }
        tag(field, .varint)
        varint(value)
    }

    /// Appends a signed number.
    ///
    /// Negative numbers need ten bytes.
    public mutating func int64(_ field: Int, _ value: Int64, isRequired: Bool = false) {
        uint64(field, UInt64(bitPattern: value), isRequired: isRequired)
    }

    public mutating func bool(_ field: Int, _ value: Bool) {
        uint64(field, value ? 1 : 0)
    }

    /// Appends a number of 64 bits with a fraction, even if it is zero.
    public mutating func double(_ field: Int, _ value: Double) {
        tag(field, .fixed64)
        withUnsafeBytes(of: value.bitPattern.littleEndian) { bytes.append(contentsOf: $0) }
    }

    public mutating func bytes(_ field: Int, _ value: [UInt8], isRequired: Bool = false) {
        guard !value.isEmpty || isRequired else { return }
        tag(field, .lengthDelimited)
        varint(UInt64(value.count))
        bytes.append(contentsOf: value)
    }

    /// Appends bytes, which are copied.
    public mutating func bytes(_ field: Int, _ value: UnsafeRawBufferPointer, isRequired: Bool = false) {
        guard !value.isEmpty || isRequired else { return }
        tag(field, .lengthDelimited)
        varint(UInt64(value.count))
        bytes.append(contentsOf: value)
    }

    /// Appends a string as UTF-8.
    public mutating func string(_ field: Int, _ value: String) {
        bytes(field, [UInt8](value.utf8))
    }

    /// Appends fields that another writer encoded.
    public mutating func append(_ fields: ProtobufWriter) {
        bytes.append(contentsOf: fields.bytes)
    }

    /// Appends a nested message that `body` writes, even if it is empty.
    public mutating func message(_ field: Int, _ body: (inout ProtobufWriter) -> Void) {
        let position: Int = beginMessage(field)
        body(&self)
        endMessage(at: position)
    }

    /// Begins a nested message, and returns the position for `endMessage`.
    package mutating func beginMessage(_ field: Int) -> Int {
        tag(field, .lengthDelimited)
        // The length is known only afterwards. One byte is reserved for it. A longer length moves the body, which is
        // fast because the bytes are still in the cache.
        bytes.append(0)
        return bytes.count - 1
    }

    /// Ends the nested message that began last.
    package mutating func endMessage(at position: Int) {
        var length: Int = bytes.count - position - 1
        let extra: Int = max(Int.bitWidth - length.leadingZeroBitCount - 1, 0) / 7
        if extra > 0 { bytes.insert(contentsOf: repeatElement(0, count: extra), at: position) }
        for index in position..<(position + extra) {
            bytes[index] = UInt8(truncatingIfNeeded: length) | 0x80
            length >>= 7
        }
        bytes[position + extra] = UInt8(length)
    }

    private mutating func tag(_ field: Int, _ type: ProtobufReader.WireType) {
        varint(UInt64(field) << 3 | UInt64(type.rawValue))
    }

    private mutating func varint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }
}
