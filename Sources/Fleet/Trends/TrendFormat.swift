import Etcd
import Model

/// The bytes of a file with the trends of one cluster, version 1; numbers are little-endian.
///
/// | bytes | content |
/// |---|---|
/// | 64 | `LDSTRND`, the version, and the uid of the record, filled with zeros |
/// | 64 × 114 | marks: time and end in seconds (8 each), cause (14), message (80), CRC32C |
/// | 720 × 44 | hours: the codes of a ``TrendRow``, and the CRC32C of the hour's number and these codes |
/// | 1,440 × 44 | minutes, in the same form |
///
/// A row is at the place of its number modulo the size of its ring. Its checksum fails if it is damaged, torn, never
/// written or from an earlier turn of the ring, and it is unknown in all these cases. So no write needs an order or
/// `fsync`, and a file may be shorter or have holes.
enum TrendFormat {
    /// The rows of one length of time.
    struct Ring: Equatable {
        /// The time of one row.
        let seconds: Int64
        let count: Int64
        /// The place of the first row in the file.
        let start: Int

        func place(of number: Int64) -> Int { start + Int((number % count + count) % count) * rowSize }
    }

    static let version: UInt8 = 1
    static let headerSize: Int = 64
    static let markCount: Int = 64
    static let markSize: Int = 114
    static let rowSize: Int = TrendRow.width * 2 + 4
    static let hours: Ring = Ring(seconds: 3600, count: 720, start: headerSize + markCount * markSize)
    static let minutes: Ring = Ring(seconds: 60, count: 1440, start: hours.start + Int(hours.count) * rowSize)

    /// The first bytes of the file of a record.
    static func header(uid: String) -> [UInt8] {
        Array("LDSTRND".utf8) + [version] + bytes(of: uid, count: headerSize - 8)
    }

    static func bytes(of row: TrendRow, number: Int64) -> [UInt8] {
        let codes: [UInt8] = row.codes.map(\.littleEndian).withUnsafeBytes { Array($0) }
        return codes + bytes(of: checksum(codes[...], number))
    }

    /// The row in some bytes; nil unless they are those of the row with this number.
    static func row(in bytes: ArraySlice<UInt8>, number: Int64) -> TrendRow? {
        guard checksum(bytes.dropLast(4), number) == integer(in: bytes.suffix(4)) else { return nil }
        var row = TrendRow()
        for column in 0..<TrendRow.width {
            let place = bytes.startIndex + column * 2
            row.codes[column] = UInt16(bytes[place]) | UInt16(bytes[place + 1]) << 8
        }
        return row
    }

    /// The bytes of the newest marks; long texts are cut.
    static func bytes(of marks: [TrendMark]) -> [UInt8] {
        let all = marks.suffix(markCount).flatMap { mark -> [UInt8] in
            let times = bytes(of: mark.time.secondsSinceEpoch) + bytes(of: mark.end.secondsSinceEpoch)
            let content = times + bytes(of: mark.cause, count: 14) + bytes(of: mark.message, count: 80)
            return content + bytes(of: checksum(content[...], 0))
        }
        return all + Array(repeating: 0, count: markCount * markSize - all.count)
    }

    /// The marks that are whole.
    static func marks(in bytes: [UInt8]) -> [TrendMark] {
        stride(from: 0, through: bytes.count - markSize, by: markSize).compactMap { start in
            func field(_ offset: Int, _ count: Int) -> ArraySlice<UInt8> { bytes[(start + offset)...].prefix(count) }
            func text(_ bytes: ArraySlice<UInt8>) -> String {
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            guard checksum(field(0, 110), 0) == integer(in: field(110, 4)) else { return nil }
            return TrendMark(
                text(field(16, 14)), text(field(30, 80)), at: Timestamp(secondsSinceEpoch: integer(in: field(0, 8))),
                until: Timestamp(secondsSinceEpoch: integer(in: field(8, 8))))
        }
    }

    private static func checksum(_ bytes: ArraySlice<UInt8>, _ number: Int64) -> UInt32 {
        var checksum = CRC32C()
        withUnsafeBytes(of: number.littleEndian) { checksum.update($0) }
        bytes.withUnsafeBytes { checksum.update($0) }
        return checksum.value
    }

    private static func bytes(of number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.littleEndian) { Array($0) }
    }

    private static func integer<Number: FixedWidthInteger>(in bytes: ArraySlice<UInt8>) -> Number {
        bytes.reversed().reduce(0) { $0 << 8 | Number($1) }
    }

    /// A text in a number of bytes, filled with zeros, or cut after a whole character and ended with an ellipsis.
    private static func bytes(of text: String, count: Int) -> [UInt8] {
        var kept = Array(text.utf8)
        if kept.count > count {
            var start = text.prefix(count - 3)
            while start.utf8.count > count - 3 { start.removeLast() }
            kept = Array("\(start)…".utf8)
        }
        return kept + Array(repeating: 0, count: count - kept.count)
    }
}
