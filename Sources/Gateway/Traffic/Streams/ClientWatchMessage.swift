import Etcd

enum ClientWatchMessage: Equatable {
    case create(Creation)
    case cancel(Int64)
    case progress

    struct Creation: Equatable {
        /// The encoded fields that the gateway does not change: keys, filters, and those of newer releases.
        var others: [UInt8] = []
        /// The first revision; 0 for the next one.
        var start: Int64 = 0
        /// The ID that the client wants; 0 for any.
        var id: Int64 = 0
        /// Whether the client wants regular progress notices.
        var wantsNotices: Bool = false

        init() {}

        init(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
            var reader = ProtobufReader(bytes)
            var begin = 0
            while let field = try reader.next() {
                switch field.number {
                case 3: start = try reader.int64(field)
                case 4: wantsNotices = try reader.bool(field)
                case 7: id = try reader.int64(field)
                default:
                    try reader.skip(field)
                    others.append(contentsOf: UnsafeRawBufferPointer(rebasing: bytes[begin..<reader.offset]))
                }
                begin = reader.offset
            }
        }

        /// The request to a member, which chooses the ID and always sends progress notices.
        func encoded(from revision: Int64) -> [UInt8] {
            var own = ProtobufWriter()
            own.int64(3, revision)
            own.bool(4, true)
            var writer = ProtobufWriter()
            writer.bytes(1, others + own.bytes)
            return writer.bytes
        }
    }

    static let encodedProgress: [UInt8] = [0x1a, 0]

    static func encodedCancel(_ id: Int64) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(2) { $0.int64(1, id) }
        return writer.bytes
    }

    /// Reads a request; nil for one that etcd ignores.
    ///
    /// Of several kinds in one message the last counts, as in etcd.
    static func read(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> ClientWatchMessage? {
        var request: ClientWatchMessage?
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: request = .create(try Creation(try reader.bytes(field)))
            case 2: request = .cancel(try ProtobufReader.number(1, in: try reader.bytes(field)))
            case 3:
                _ = try reader.bytes(field)
                request = .progress
            default: try reader.skip(field)
            }
        }
        return request
    }

    /// An estimate of the memory that the request needs while it is kept.
    var size: Int {
        guard case .create(let creation) = self else { return 64 }
        return creation.others.count + 256
    }
}
