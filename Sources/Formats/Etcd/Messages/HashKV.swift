/// The hash of a member's key-value store at one revision.
///
/// Two hashes can be compared only if their revision and `compactRevision` are equal.
public struct HashKV: Sendable, Hashable {
    /// The header of the answer.
    ///
    /// Its revision is the latest of the member, not that of the hash.
    public var header = ResponseHeader()
    /// The hash: CRC-32C over keys and values.
    public var hash: UInt32 = 0
    /// The revision of the last compaction before the hash; -1 if there was none.
    public var compactRevision: Int64 = 0
    /// The revision of the hash, from etcd 3.6 on.
    public var hashRevision: Int64?

    public init() {}
}

extension HashKV: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: hash = UInt32(truncatingIfNeeded: try reader.uint64(field))
            case 3: compactRevision = try reader.revision(field, from: -1)
            case 4: hashRevision = try reader.revision(field, from: -1)
            default: try reader.skip(field)
            }
        }
    }
}
