public import Model

/// The header of every answer of etcd.
public struct ResponseHeader: Sendable, Hashable {
    /// The ID of the cluster.
    ///
    /// The tools of etcd print it in hexadecimal.
    public var clusterID: ClusterID = 0
    /// The ID of the member that answered.
    ///
    /// The tools of etcd print it in hexadecimal.
    public var memberID: MemberID = 0
    /// The revision of the member's key-value store at the time of the answer.
    public var revision: Int64 = 0
    public var raftTerm: UInt64 = 0

    public init(clusterID: ClusterID = 0, memberID: MemberID = 0, revision: Int64 = 0, raftTerm: UInt64 = 0) {
        self.clusterID = clusterID
        self.memberID = memberID
        self.revision = revision
        self.raftTerm = raftTerm
    }
}

extension ResponseHeader: DecodableMessage {
    package init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: clusterID = ClusterID(try reader.uint64(field))
            case 2: memberID = MemberID(try reader.uint64(field))
            case 3: revision = try reader.revision(field)
            case 4: raftTerm = UInt64(try reader.revision(field))
            default: try reader.skip(field)
            }
        }
    }
}
