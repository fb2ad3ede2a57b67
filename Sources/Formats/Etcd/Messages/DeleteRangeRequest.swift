public struct DeleteRangeRequest: Sendable, Hashable {
    public var range: KeyRange
    /// Whether the answer contains the previous values.
    public var returnsPrevious: Bool

    public init(_ range: KeyRange, returnsPrevious: Bool = false) {
        self.range = range
        self.returnsPrevious = returnsPrevious
    }
}

extension DeleteRangeRequest: EncodableMessage {
    func encode(to writer: inout ProtobufWriter) {
        writer.bytes(1, range.start)
        writer.bytes(2, range.encodedEnd)
        writer.bool(3, returnsPrevious)
    }
}

public struct DeleteRangeResponse: Sendable, Hashable {
    /// The header of the answer.
    ///
    /// Its revision is that of the deletion.
    public var header = ResponseHeader()
    public var deleted: Int64 = 0
    /// The previous values, if the request asked for them.
    public var previous: [KeyValue] = []

    public init() {}
}

extension DeleteRangeResponse: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: deleted = try reader.amount(field)
            case 3: previous.append(try KeyValue(decoding: try reader.bytes(field)))
            default: try reader.skip(field)
            }
        }
    }
}
