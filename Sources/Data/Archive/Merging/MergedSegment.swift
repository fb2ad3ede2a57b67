import Crypto
import Etcd
import Model

/// Joins consecutive segments into one, from which each of them can be recovered byte for byte.
///
/// The result is an ordinary segment of format 1. It has all messages of its parts; their headers and footers get other
/// field numbers.
struct MergedSegment {
    /// The fields of a part's header and footer.
    static let partHeader: Int = 5
    static let partFooter: Int = 6

    private(set) var name: LogSegmentName
    /// The SHA-256 at the end of each part.
    private(set) var digests: [LogSegmentName: [UInt8]] = [:]
    private let clusterID: ClusterID
    private let stamp: WriterStamp?
    private var writer: ProtobufWriter = ProtobufWriter()
    private var eventCount: Int64 = 0
    private var time: Timestamp

    /// Begins an empty segment, to which `first` can be added.
    init(before first: LogSegment) {
        name = LogSegmentName(after: first.name.after, through: first.name.after)
        clusterID = first.clusterID
        stamp = first.stamp
        time = first.time
        writer.message(1) { header in
            header.uint64(1, first.clusterID.rawValue)
            header.string(2, first.incarnation)
            header.int64(3, first.name.after)
        }
    }

    var byteCount: Int { writer.count }

    /// Whether a segment is the next one of the same cluster and the same writer.
    func isContinued(by part: LogSegment) -> Bool {
        part.name.after == name.through && part.clusterID == clusterID && part.stamp == stamp
    }

    /// Adds the next segment with its plain bytes.
    mutating func add(_ part: LogSegment, _ bytes: [UInt8]) throws {
        try Self.forEachMessage(in: bytes) { field, message in
            writer.bytes(field == 1 ? Self.partHeader : field == 4 ? Self.partFooter : field, message, isRequired: true)
        }
        (name, time) = (LogSegmentName(after: name.after, through: part.name.through), part.time)
        eventCount &+= part.eventCount
        digests[part.name] = Self.digest(of: bytes)
    }

    /// The plain bytes.
    var bytes: [UInt8] {
        var end: ProtobufWriter = ProtobufWriter()
        end.message(4) { footer in
            footer.int64(1, name.through)
            footer.int64(2, eventCount)
            footer.int64(3, time.nanosecondsSinceEpoch / 1_000_000)
        }
        return Self.segment(of: [writer, end])
    }

    /// The plain bytes of the parts in a verified segment; none if it is not a merged one.
    static func parts(of segment: LogSegment, _ bytes: [UInt8]) throws -> [LogSegmentName: [UInt8]] {
        var parts: [[UInt8]] = []
        var part: ProtobufWriter = ProtobufWriter()
        try forEachMessage(in: bytes) { field, message in
            if field == partHeader { part.removeAll() }
            part.bytes(field == partHeader ? 1 : field == partFooter ? 4 : field, message, isRequired: true)
            if field == partFooter { parts.append(Self.segment(of: [part])) }
        }
        return Dictionary(zip(segment.parts.map(\.name), parts)) { first, _ in first }
    }

    /// The SHA-256 at the end of a plain segment.
    static func digest(of bytes: [UInt8]) -> [UInt8] { Array(bytes.suffix(SHA256.byteCount)) }

    private static func segment(of messages: [ProtobufWriter]) -> [UInt8] {
        var bytes: [UInt8] = LogSegmentWriter.magic
        bytes.reserveCapacity(messages.reduce(bytes.count + SHA256.byteCount) { $0 + $1.count })
        for message in messages { bytes += message.bytes }
        bytes += SHA256.hash(bytes)
        return bytes
    }

    private static func forEachMessage(in bytes: [UInt8], _ body: (Int, UnsafeRawBufferPointer) -> Void) throws {
        try bytes.dropFirst(LogSegmentWriter.magic.count).dropLast(SHA256.byteCount).withUnsafeBytes { messages in
            var reader: ProtobufReader = ProtobufReader(messages)
            while let field = try reader.next() { body(field.number, try reader.bytes(field)) }
        }
    }
}
