/// One record of a member's write-ahead log.
///
/// The format comes from etcd `wal/encoder.go` and `walpb/record.proto`: each record has a length of 8 bytes and is
/// padded to 8 bytes.
struct LogRecord {
    /// The IDs of the member and its cluster.
    static let metadata: UInt64 = 1
    static let entry: UInt64 = 2
    /// The term, the vote and the committed index of the member.
    static let state: UInt64 = 3
    /// The checksum of all earlier files.
    static let start: UInt64 = 4
    /// The index and the term of a snapshot.
    static let snapshot: UInt64 = 5

    var type: UInt64 = 0
    /// The checksum of all contents up to this one.
    var checksum: UInt32 = 0
    /// The content, which is valid only during the call that reads it.
    var data = UnsafeRawBufferPointer(start: nil, count: 0)

    /// Reads the records of a file in order, until `body` returns false or a record is not whole.
    ///
    /// - Returns: The position after the last record that was read.
    static func forEach(in file: UnsafeRawBufferPointer, _ body: (LogRecord) -> Bool) -> Int {
        var offset = 0
        while offset + 8 <= file.count {
            let field = UInt64(littleEndian: file.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
            // The upper byte is the size of the padding, with its highest bit set if there is any.
            let size = Int(field & 0x00ff_ffff_ffff_ffff)
            let padding = field >> 63 == 1 ? Int(field >> 56 & 7) : 0
            guard size > 0, size <= file.count - offset - 8 else { return offset }
            let bytes = UnsafeRawBufferPointer(rebasing: file[(offset + 8)..<(offset + 8 + size)])
            guard let record = try? LogRecord(bytes) else { return offset }  // A damaged record ends the search.
            offset += 8 + size + padding
            if !body(record) { return offset }
        }
        return offset
    }

    /// The bytes of a record in a file; `sum` is the checksum of all earlier contents, and gets this one.
    static func frame(_ type: UInt64, _ content: [UInt8], _ sum: inout CRC32C) -> [UInt8] {
        content.withUnsafeBytes { sum.update($0) }
        var record = ProtobufWriter()  // `walpb.Record`
        record.uint64(1, type)
        record.uint64(2, UInt64(sum.value), isRequired: true)
        record.bytes(3, content)
        let padding = (8 - record.count % 8) % 8
        let length = UInt64(record.count) | (padding == 0 ? 0 : UInt64(0x80 | padding) << 56)
        return withUnsafeBytes(of: length.littleEndian) { Array($0) } + record.bytes
            + [UInt8](repeating: 0, count: padding)
    }

    private init(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: type = try reader.uint64(field)
            case 2: checksum = UInt32(truncatingIfNeeded: try reader.uint64(field))
            case 3: data = try reader.bytes(field)
            default: try reader.skip(field)
            }
        }
    }

    /// The fourth field of the content, in which an entry has its request and a change of members its context.
    var payload: UnsafeRawBufferPointer? {
        var reader: ProtobufReader = ProtobufReader(data)
        while let field = try? reader.next() {
            if field.number == 4 { return try? reader.bytes(field) }
            guard (try? reader.skip(field)) != nil else { break }
        }
        return nil
    }

    /// The numbers in the first fields of the content, by field; 0 for a missing one.
    func numbers(_ count: Int) -> [UInt64] { Self.numbers(count, in: data) }

    static func numbers(_ count: Int, in data: UnsafeRawBufferPointer) -> [UInt64] {
        var numbers = [UInt64](repeating: 0, count: count)
        var reader = ProtobufReader(data)
        while let field = try? reader.next() {
            // All these messages begin with their numbers.
            guard (1...count).contains(field.number), let number = try? reader.uint64(field) else { break }
            numbers[field.number - 1] = number
        }
        return numbers
    }
}
