import Transport

/// The answer to a range request, whose keys and values stay in the memory of the message.
///
/// The whole answer is decoded once when it arrives, so reading it later cannot fail. A page can be kept and passed to
/// other tasks, but not the views that it passes to a function.
public struct RangePage: Sendable {
    /// The header with the member and the revision.
    public let header: ResponseHeader
    public let keyCount: Int
    /// Whether the limit excluded keys.
    public let hasMore: Bool
    /// The number of keys in the whole range at that revision, regardless of the limit.
    public let count: Int64
    private let message: GRPCMessage

    /// The size of the page in bytes.
    public var byteCount: Int { message.byteCount }

    init(_ message: GRPCMessage) throws(ProtobufError) {
        self.message = message
        (header, keyCount, hasMore, count) = try message.decode { (bytes) throws(ProtobufError) in
            var header = ResponseHeader()
            var (keyCount, hasMore, count) = (0, false, Int64(0))
            var reader = ProtobufReader(bytes)
            while let field = try reader.next() {
                switch field.number {
                case 1: header = try reader.message(ResponseHeader.self, field)
                case 2:
                    _ = try KeyValueView(decoding: try reader.bytes(field))
                    keyCount += 1
                case 3: hasMore = try reader.bool(field)
                case 4: count = try reader.amount(field)
                default: try reader.skip(field)
                }
            }
            return (header, keyCount, hasMore, count)
        }
    }

    /// Calls `body` with every key-value pair in order.
    ///
    /// The view is valid only during the call. Copy it with `KeyValue(_:)`.
    public func forEachKeyValue<Failure: Error>(_ body: (KeyValueView) throws(Failure) -> Void) throws(Failure) {
        try message.withSpan { (span) throws(Failure) in
            try span.withUnsafeBytes { (bytes) throws(Failure) in
                var reader = ProtobufReader(bytes)
                while let view = Self.nextKeyValue(&reader) { try body(view) }
            }
        }
    }

    /// Calls `body` with all key-value pairs in order, for example to compare two pages.
    public func withKeyValues<Result, Failure: Error>(
        _ body: ([KeyValueView]) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try message.withSpan { (span) throws(Failure) in
            try span.withUnsafeBytes { (bytes) throws(Failure) in
                var views: [KeyValueView] = []
                views.reserveCapacity(keyCount)
                var reader = ProtobufReader(bytes)
                while let view = Self.nextKeyValue(&reader) { views.append(view) }
                return try body(views)
            }
        }
    }

    /// Copies of the key-value pairs.
    public var keyValues: [KeyValue] {
        var pairs: [KeyValue] = []
        pairs.reserveCapacity(keyCount)
        forEachKeyValue { pairs.append(KeyValue($0)) }
        return pairs
    }

    private static func nextKeyValue(_ reader: inout ProtobufReader) -> KeyValueView? {
        do {
            while let field = try reader.next() {
                if field.number == 2 { return try KeyValueView(decoding: try reader.bytes(field)) }
                try reader.skip(field)
            }
            return nil
        } catch {
            preconditionFailure("A page is decoded completely before it is created: \(error)")
        }
    }
}
