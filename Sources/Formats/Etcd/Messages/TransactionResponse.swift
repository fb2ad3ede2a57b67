public struct TransactionResponse: Sendable, Hashable {
    /// The header of the answer.
    ///
    /// If the transaction wrote anything, its revision is that of the transaction.
    public var header = ResponseHeader()
    /// Whether all conditions were true.
    public var succeeded = false
    /// The answers to the applied operations, in order.
    public var results: [Result] = []

    public init() {}

    /// The answer to one operation.
    public indirect enum Result: Sendable, Hashable {
        case range(RangeResponse)
        case put(PutResponse)
        case deleteRange(DeleteRangeResponse)
        /// The answer to a nested transaction.
        case transaction(TransactionResponse)
        /// An answer of an unknown kind.
        case unknown
    }
}

extension TransactionResponse: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: succeeded = try reader.bool(field)
            case 3: results.append(try reader.message(Result.self, field))
            default: try reader.skip(field)
            }
        }
    }
}

extension TransactionResponse.Result: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        self = .unknown
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: self = .range(try reader.message(RangeResponse.self, field))
            case 2: self = .put(try reader.message(PutResponse.self, field))
            case 3: self = .deleteRange(try reader.message(DeleteRangeResponse.self, field))
            case 4: self = .transaction(try reader.message(TransactionResponse.self, field))
            default: try reader.skip(field)
            }
        }
    }
}
