import Etcd
import Model

/// The fields of a member's watch answer that stand before its events.
struct WatchHead: Equatable {
    /// The field number of the events.
    static let events: Int = 11
    /// The ID in answers that concern no watch or all watches.
    static let noID: Int64 = -1

    var header: ResponseHeader = ResponseHeader()
    var id: Int64 = 0
    var isCreated: Bool = false
    var isCancelled: Bool = false
    var compactRevision: Int64 = 0
    var reason: String = ""
    var isFragment: Bool = false
    /// The encoded fields of newer releases.
    var others: [UInt8] = []

    /// Reads up to the first event, and returns the head and its length.
    static func read(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> (head: WatchHead, length: Int) {
        var head = WatchHead()
        var reader = ProtobufReader(bytes)
        var length = 0
        while let field = try reader.next(), field.number != events {
            switch field.number {
            case 1: head.header = try ResponseHeader(decoding: try reader.bytes(field))
            case 2: head.id = try reader.int64(field)
            case 3: head.isCreated = try reader.bool(field)
            case 4: head.isCancelled = try reader.bool(field)
            case 5: head.compactRevision = try reader.int64(field)
            case 6: head.reason = try reader.string(field)
            case 7: head.isFragment = try reader.bool(field)
            default:
                try reader.skip(field)
                head.others.append(contentsOf: UnsafeRawBufferPointer(rebasing: bytes[length..<reader.offset]))
            }
            length = reader.offset
        }
        return (head, length)
    }

    /// The encoded fields, for the watch with this ID.
    func encoded(id: Int64) -> [UInt8] {
        var writer = ProtobufWriter(capacity: 64)
        writer.message(1) {
            $0.uint64(1, header.clusterID.rawValue)
            $0.uint64(2, header.memberID.rawValue)
            $0.int64(3, header.revision)
            $0.uint64(4, header.raftTerm)
        }
        writer.int64(2, id)
        writer.bool(3, isCreated)
        writer.bool(4, isCancelled)
        writer.int64(5, compactRevision)
        writer.string(6, reason)
        writer.bool(7, isFragment)
        return others.isEmpty ? writer.bytes : writer.bytes + others
    }
}
