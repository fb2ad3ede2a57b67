public import Model

/// An alarm of a cluster, which stays active until it is disarmed.
public struct EtcdAlarm: Sendable, Hashable {
    public enum Kind: Sendable, Hashable {
        /// The database of the member reached its quota. The cluster rejects all writes that need space.
        case noSpace
        /// The data of the member differs from that of the others. The cluster rejects all reads and writes.
        case corrupt
        /// An unknown alarm, with its number.
        case other(UInt64)

        init(rawValue: UInt64) {
            switch rawValue {
            case 1: self = .noSpace
            case 2: self = .corrupt
            default: self = .other(rawValue)
            }
        }

        var rawValue: UInt64 {
            switch self {
            case .noSpace: 1
            case .corrupt: 2
            case .other(let number): number
            }
        }
    }

    /// The member that caused the alarm; 0 if etcd does not know it.
    public var memberID: MemberID
    public var kind: Kind

    public init(memberID: MemberID, kind: Kind) {
        self.memberID = memberID
        self.kind = kind
    }
}

extension EtcdAlarm: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        self.init(memberID: 0, kind: .other(0))
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: memberID = MemberID(try reader.uint64(field))
            case 2: kind = Kind(rawValue: try reader.uint64(field))
            default: try reader.skip(field)
            }
        }
    }
}

enum AlarmAction: UInt64 {
    case get = 0
    case activate = 1
    case deactivate = 2
}

/// The active alarms, or the changed alarms.
struct AlarmResponse: DecodableMessage {
    var alarms: [EtcdAlarm] = []

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 2: alarms.append(try reader.message(EtcdAlarm.self, field))
            default: try reader.skip(field)
            }
        }
    }
}
