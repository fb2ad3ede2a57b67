public struct RangeResponse: Sendable, Hashable {
    /// The header with the member and the revision.
    public var header = ResponseHeader()
    public var keyValues: [KeyValue] = []
    /// Whether the limit excluded keys.
    public var hasMore = false
    /// The number of keys in the whole range at that revision, regardless of the limit.
    public var count: Int64 = 0

    public init() {}
}

extension RangeResponse: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: keyValues.append(try KeyValue(decoding: try reader.bytes(field)))
            case 3: hasMore = try reader.bool(field)
            case 4: count = try reader.amount(field)
            default: try reader.skip(field)
            }
        }
    }
}
