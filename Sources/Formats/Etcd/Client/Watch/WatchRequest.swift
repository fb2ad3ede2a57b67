/// The encoded messages that a client sends on a watch stream.
enum WatchRequest {
    /// Creates a watch with a number that the client chose.
    static func create(
        _ range: KeyRange, number: Int64, revision: Int64, _ options: WatchOptions, inFragments: Bool = false
    ) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(1) { create in
            create.bytes(1, range.start)
            create.bytes(2, range.encodedEnd)
            create.int64(3, revision)
            switch options.events {
            case .all: break
            case .puts: create.bytes(5, [1])
            case .deletions: create.bytes(5, [0])
            }
            create.bool(6, options.includesPrevious)
            create.int64(7, number)
            create.bool(8, inFragments)
        }
        return writer.bytes
    }

    static func cancel(_ number: Int64) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(2) { $0.int64(1, number) }
        return writer.bytes
    }

    /// Requests a progress report, which shows that the member is alive.
    static var progress: [UInt8] {
        var writer = ProtobufWriter()
        writer.message(3) { _ in }
        return writer.bytes
    }
}
