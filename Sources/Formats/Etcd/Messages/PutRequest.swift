/// A request to write a key.
public struct PutRequest: Sendable, Hashable {
    /// The new value of the key.
    public enum Value: Sendable, Hashable {
        case bytes([UInt8])
        /// The previous value. The key must exist.
        case unchanged
    }

    /// The new lease of the key.
    public enum Lease: Sendable, Hashable {
        case none
        case id(Int64)
        /// The previous lease. The key must exist.
        case unchanged
    }

    public var key: [UInt8]
    public var value: Value
    public var lease: Lease
    /// Whether the answer contains the previous value of the key.
    public var returnsPrevious: Bool

    public init(key: [UInt8], value: Value, lease: Lease = .none, returnsPrevious: Bool = false) {
        self.key = key
        self.value = value
        self.lease = lease
        self.returnsPrevious = returnsPrevious
    }

    public init(_ key: [UInt8], _ value: [UInt8], lease: Lease = .none, returnsPrevious: Bool = false) {
        self.init(key: key, value: .bytes(value), lease: lease, returnsPrevious: returnsPrevious)
    }

    /// Creates a request that writes text.
    public init(_ key: String, _ value: String, lease: Lease = .none, returnsPrevious: Bool = false) {
        self.init([UInt8](key.utf8), [UInt8](value.utf8), lease: lease, returnsPrevious: returnsPrevious)
    }
}

extension PutRequest: EncodableMessage {
    func encode(to writer: inout ProtobufWriter) {
        writer.bytes(1, key)
        if case .bytes(let bytes) = value { writer.bytes(2, bytes) }
        if case .id(let id) = lease { writer.int64(3, id) }
        writer.bool(4, returnsPrevious)
        writer.bool(5, value == .unchanged)
        writer.bool(6, lease == .unchanged)
    }
}

public struct PutResponse: Sendable, Hashable {
    /// The header of the answer.
    ///
    /// Its revision is that of the write.
    public var header = ResponseHeader()
    /// The previous state of the key, if the request asked for it and the key existed.
    public var previous: KeyValue?

    public init() {}
}

extension PutResponse: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: previous = try KeyValue(decoding: try reader.bytes(field))
            default: try reader.skip(field)
            }
        }
    }
}
