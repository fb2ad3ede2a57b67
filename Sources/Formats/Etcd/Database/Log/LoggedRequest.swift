/// A request in a write-ahead log, as far as it decides which keys are written (`InternalRaftRequest`).
enum LoggedRequest: Sendable, Equatable {
    /// A single put or deletion is a transaction without conditions.
    case transaction(Transaction)
    case grant(lease: Int64)
    case revoke(lease: Int64)
    case alarm(isActive: Bool, member: UInt64, kind: UInt64)
    case other

    /// etcd allows far fewer levels, so deeper ones are damage.
    private static let deepest: Int = 128

    /// A request that cannot be decoded is `other`; etcd has ended on it.
    init(_ bytes: [UInt8]) {
        self = bytes.withUnsafeBytes { (try? Self.decode($0)) ?? .other }
    }

    /// Whether the request can add a revision.
    var mayWrite: Bool {
        switch self {
        case .revoke: true
        case .transaction(let transaction):
            // No version is negative, so such a condition never holds.
            !transaction.failure.isEmpty
                || !transaction.success.isEmpty
                    && !transaction.conditions.contains { $0.relation == .less && $0.target == .version(0) }
        case .grant, .alarm, .other: false
        }
    }

    private static func decode(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> LoggedRequest {
        var reader: ProtobufReader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 4: return .transaction(Transaction(then: [put(try Fields(try reader.bytes(field)))]))
            case 5: return .transaction(Transaction(then: [deletion(try Fields(try reader.bytes(field)))]))
            case 6: return .transaction(try transaction(try reader.bytes(field), depth: 0))
            case 8: return .grant(lease: try Fields(try reader.bytes(field))[number: 2])
            case 9: return .revoke(lease: try Fields(try reader.bytes(field))[number: 1])
            case 10:
                let alarm: Fields = try Fields(try reader.bytes(field))
                guard alarm[number: 1] != 0 else { return .other }
                return .alarm(
                    isActive: alarm[number: 1] == 1, member: UInt64(bitPattern: alarm[number: 2]),
                    kind: UInt64(bitPattern: alarm[number: 3]))
            default: try reader.skip(field)
            }
        }
        return .other
    }

    private static func put(_ fields: Fields) -> Transaction.Operation {
        let lease: PutRequest.Lease = fields[number: 3] == 0 ? .none : .id(fields[number: 3])
        return .put(
            PutRequest(
                key: fields[bytes: 1], value: fields[number: 5] == 0 ? .bytes(fields[bytes: 2]) : .unchanged,
                lease: fields[number: 6] == 0 ? lease : .unchanged))
    }

    private static func deletion(_ fields: Fields) -> Transaction.Operation {
        .deleteRange(DeleteRangeRequest(range(fields[bytes: 1], fields[bytes: 2])))
    }

    private static func range(_ start: [UInt8], _ end: [UInt8]) -> KeyRange {
        KeyRange(start: start, end: end.isEmpty ? .single : end == [0] ? .open : .before(end))
    }

    private static func condition(_ fields: Fields) -> Compare {
        let target: Compare.Target =
            switch fields[number: 2] {
            case 0: .version(fields[number: 4])
            case 1: .createRevision(fields[number: 5])
            case 2: .modRevision(fields[number: 6])
            case 3: .value(fields[bytes: 7])
            default: .lease(fields[number: 8])
            }
        let relation: Compare.Relation = Compare.Relation(rawValue: Int(fields[number: 1])) ?? .equal
        return Compare(range(fields[bytes: 3], fields[bytes: 64]), relation, target)
    }

    private static func transaction(_ bytes: UnsafeRawBufferPointer, depth: Int) throws(ProtobufError) -> Transaction {
        var result: Transaction = Transaction(then: [])
        var reader: ProtobufReader = ProtobufReader(bytes)
        while depth < deepest, let field = try reader.next() {
            switch field.number {
            case 1: result.conditions.append(condition(try Fields(try reader.bytes(field))))
            case 2: result.success += try writes(try reader.bytes(field), depth: depth)
            case 3: result.failure += try writes(try reader.bytes(field), depth: depth)
            default: try reader.skip(field)
            }
        }
        return result
    }

    /// The operation in a `RequestOp`; none if it reads.
    private static func writes(_ bytes: UnsafeRawBufferPointer, depth: Int) throws(ProtobufError)
        -> [Transaction.Operation]
    {
        var reader: ProtobufReader = ProtobufReader(bytes)
        guard let field = try reader.next() else { return [] }
        switch field.number {
        case 2: return [put(try Fields(try reader.bytes(field)))]
        case 3: return [deletion(try Fields(try reader.bytes(field)))]
        case 4: return [.transaction(try transaction(try reader.bytes(field), depth: depth + 1))]
        default: return []
        }
    }

    /// The fields of a message that repeats none; a missing one is 0 or empty.
    private struct Fields {
        private var numbers: [Int: Int64] = [:]
        private var contents: [Int: [UInt8]] = [:]

        init(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
            var reader: ProtobufReader = ProtobufReader(bytes)
            while let field = try reader.next() {
                switch field.wireType {
                case .varint: numbers[field.number] = try reader.int64(field)
                case .lengthDelimited: contents[field.number] = try reader.array(field)
                default: try reader.skip(field)
                }
            }
        }

        subscript(number field: Int) -> Int64 { numbers[field] ?? 0 }
        subscript(bytes field: Int) -> [UInt8] { contents[field] ?? [] }
    }
}
