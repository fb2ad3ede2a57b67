import Etcd

/// The stored form of one revision: length, checksum, revision, time, events.
///
/// All numbers are little endian. The checksum (CRC-32C) covers everything after itself, so that an incomplete frame of
/// a killed process is detected.
enum SpoolFrame {
    /// The number of bytes before the events: length of the rest (4), checksum (4), revision (8), time (8).
    static let headerByteCount = 24
    /// The most bytes that the length of a frame can name.
    static let maximumByteCount: Int = Int(UInt32.max)

    /// A frame with a valid checksum.
    struct Header {
        var revision: Int64
        var seenAt: Int64
        /// The position of the events, from the start of the frame.
        var events: Range<Int>
        /// The position of the next frame.
        var byteCount: Int { events.upperBound }
    }

    /// Why bytes are not a valid frame.
    enum Failure: Error {
        /// The frame is incomplete. At least `needed` bytes are required.
        case short(needed: Int)
        case damaged
    }

    /// Encodes the events of a revision one by one.
    struct Encoder {
        var bytes: [UInt8] { frames.bytes }
        private var frames: ProtobufWriter = ProtobufWriter()
        private var start = 0

        /// Starts the frame of a revision.
        mutating func begin(_ revision: Int64, seenAt: Int64) {
            start = frames.count
            let header: (Int64, Int64, Int64) = (0, revision.littleEndian, seenAt.littleEndian)
            withUnsafeBytes(of: header) { frames.append(raw: $0) }
        }

        mutating func add(_ kind: WatchEvent.Kind, _ pair: KeyValueView) {
            frames.message(kind == .put ? 1 : 2) { pair.write(to: &$0) }
        }

        /// Finishes the frame, which must not exceed `maximumByteCount`.
        mutating func end() {
            var checksum = CRC32C()
            frames.bytes[(start + 8)...].withUnsafeBytes { checksum.update($0) }
            let prefix: (UInt32, UInt32) = (UInt32(frames.count - start - 8).littleEndian, checksum.value.littleEndian)
            withUnsafeBytes(of: prefix) { [start] in frames.overwrite(at: start, with: $0) }
        }

        /// Deletes the frames, and makes space for so many bytes; it keeps the allocated memory.
        mutating func removeAll(reserving byteCount: Int = 0) {
            frames.removeAll()
            frames.reserve(byteCount)
        }
    }

    /// Checks the frame at the start of `bytes`.
    static func header(of bytes: UnsafeRawBufferPointer) throws(Failure) -> Header {
        guard bytes.count >= headerByteCount else { throw .short(needed: headerByteCount) }
        let length = Int(UInt32(littleEndian: bytes.loadUnaligned(as: UInt32.self)))
        guard length >= headerByteCount - 8 else { throw .damaged }
        guard bytes.count >= length + 8 else { throw .short(needed: length + 8) }
        var checksum = CRC32C()
        checksum.update(UnsafeRawBufferPointer(rebasing: bytes[8..<(length + 8)]))
        guard checksum.value == UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: 4, as: UInt32.self)) else {
            throw .damaged
        }
        return Header(
            revision: Int64(littleEndian: bytes.loadUnaligned(fromByteOffset: 8, as: Int64.self)),
            seenAt: Int64(littleEndian: bytes.loadUnaligned(fromByteOffset: 16, as: Int64.self)),
            events: headerByteCount..<(length + 8))
    }

    /// Decodes the events of a valid frame at the start of `bytes`, which the result shares.
    static func changes(_ header: Header, in bytes: [UInt8]) throws(ProtobufError) -> RevisionChanges {
        var events: EventList = EventList(in: bytes)
        try bytes.span.withUnsafeBytes { (all) throws(ProtobufError) in
            var reader = ProtobufReader(UnsafeRawBufferPointer(rebasing: all[header.events]))
            while let field = try reader.next() {
                let pair: UnsafeRawBufferPointer = try reader.bytes(field)
                _ = try KeyValueView(decoding: pair)
                let end: Int = header.events.lowerBound + reader.offset
                events.add(field.number == 1 ? .put : .delete, at: (end - pair.count)..<end)
            }
        }
        return RevisionChanges(revision: header.revision, seenAt: header.seenAt, list: events)
    }
}
