public import Model

public struct EtcdStatus: Sendable, Hashable {
    /// The header with the member and its revision.
    public var header = ResponseHeader()
    /// The etcd version, for example `3.4.23`.
    public var version = ""
    /// The size of the database file in bytes, including free pages.
    public var databaseSize: Int64 = 0
    /// The used bytes of the database file.
    ///
    /// Defragmentation releases the rest.
    public var databaseSizeInUse: Int64 = 0
    /// The leader from the view of this member; 0 if it has none.
    public var leader: MemberID = .noMember
    /// The index of the last raft entry that this member knows to be committed.
    public var raftIndex: UInt64 = 0
    /// The index of the last raft entry that this member has applied.
    public var raftAppliedIndex: UInt64 = 0
    public var raftTerm: UInt64 = 0
    /// The problems that the member reports, for example its alarms.
    public var errors: [String] = []
    public var isLearner = false
    /// The version of the storage format, from etcd 3.6 on.
    public var storageVersion: String?
    /// The quota of the database in bytes, from etcd 3.6.6 on.
    ///
    /// Earlier releases report a wrong value, which is ignored.
    public var databaseQuota: Int64?
    /// The target version of a downgrade of the cluster, from etcd 3.6 on.
    public var downgradeTarget: String?

    public init() {}

    /// Reads the answer to Status, without the prefix of gRPC.
    package init(message: UnsafeRawBufferPointer) throws(ProtobufError) { try self.init(decoding: message) }

    public var isLeader: Bool { leader != .noMember && leader == header.memberID }
}

extension EtcdStatus: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header = try reader.message(ResponseHeader.self, field)
            case 2: version = try reader.string(field)
            case 3: databaseSize = try reader.amount(field)
            case 4: leader = MemberID(try reader.uint64(field))
            case 5: raftIndex = UInt64(try reader.revision(field))
            case 6: raftTerm = UInt64(try reader.revision(field))
            case 7: raftAppliedIndex = UInt64(try reader.revision(field))
            case 8: errors.append(try reader.string(field))
            case 9: databaseSizeInUse = try reader.amount(field)
            case 10: isLearner = try reader.bool(field)
            case 11: storageVersion = try reader.string(field)
            case 12: databaseQuota = MemberNumbers.quota(try reader.int64(field))
            case 13: downgradeTarget = try Self.downgradeTarget(try reader.bytes(field))
            default: try reader.skip(field)
            }
        }
        // etcd before 3.6.6 reports the value of the quota flag, so the default appears as 0 (etcd PR 20790).
        if databaseQuota != nil, let release = EtcdVersion(version), release < EtcdVersion(3, 6, 6) {
            databaseQuota = nil
        }
    }

    private static func downgradeTarget(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> String? {
        var isEnabled = false
        var target: String?
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: isEnabled = try reader.bool(field)
            case 2: target = try reader.string(field)
            default: try reader.skip(field)
            }
        }
        return isEnabled ? target : nil
    }
}
