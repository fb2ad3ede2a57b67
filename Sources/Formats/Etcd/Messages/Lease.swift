/// A new or renewed lease.
public struct LeaseGrant: Sendable, Hashable {
    public var header = ResponseHeader()
    /// The lease ID.
    ///
    /// The tools of etcd print it in hexadecimal.
    public var id: Int64 = 0
    /// The time to live without a renewal that the server granted, in whole seconds.
    public var timeToLive: Duration = .zero

    public init() {}
}

extension LeaseGrant: DecodableMessage {
    // LeaseGrantResponse and LeaseKeepAliveResponse have the same fields.
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: id = try reader.int64(field)
            case 3: timeToLive = try reader.leaseTime(field)
            default: try reader.skip(field)
            }
        }
    }
}

public struct LeaseStatus: Sendable, Hashable {
    public var header = ResponseHeader()
    public var id: Int64 = 0
    /// The remaining time to live; negative if the lease does not exist.
    public var remaining: Duration = .zero
    /// The time to live after a renewal.
    public var granted: Duration = .zero
    /// The keys that use the lease, if the request asked for them.
    public var keys: [[UInt8]] = []

    public var exists: Bool { remaining >= .zero }

    public init() {}
}

extension LeaseStatus: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: id = try reader.int64(field)
            case 3: remaining = try reader.leaseTime(field)
            case 4: granted = try reader.leaseTime(field)
            case 5: keys.append(try reader.array(field))
            default: try reader.skip(field)
            }
        }
    }
}

struct LeaseList: DecodableMessage {
    var header = ResponseHeader()
    var ids: [Int64] = []

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            guard field.number == 2 else {
                if field.number == 1 {
                    header = try reader.message(ResponseHeader.self, field)
                } else {
                    try reader.skip(field)
                }
                continue
            }
            var id: Int64 = 0
            var lease = ProtobufReader(try reader.bytes(field))
            while let part = try lease.next() {
                if part.number == 1 { id = try lease.int64(part) } else { try lease.skip(part) }
            }
            ids.append(id)
        }
    }
}
