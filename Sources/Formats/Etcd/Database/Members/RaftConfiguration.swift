import Model

/// The voters and learners of raft: `raftpb.ConfState`.
struct RaftConfiguration: Sendable, Equatable {
    var voters: [MemberID] = []
    var learners: [MemberID] = []

    var all: Set<MemberID> { Set(voters + learners) }

    /// Its members with the names and URLs of a list, in the order of that list.
    func members(describedBy list: [EtcdMember]) -> [EtcdMember] {
        let described: [MemberID] = list.map(\.id).filter(all.contains)
        return (described + (voters + learners).filter { !described.contains($0) }).map {
            EtcdMember(id: $0, isLearner: learners.contains($0)).completed(by: list)
        }
    }
}

extension RaftConfiguration: DecodableMessage {
    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var voting: [UInt64] = []
        var learning: [UInt64] = []
        var reader: ProtobufReader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: try reader.append(field, to: &voting)
            case 2: try reader.append(field, to: &learning)
            default: try reader.skip(field)
            }
        }
        self.init(voters: voting.map { MemberID($0) }, learners: learning.map { MemberID($0) })
    }

    /// Reads the value of `confState` in the bucket `meta`; nil if it names no voter.
    init?(json bytes: [UInt8]) {
        // An ID has more bits than an integer of `Value`.
        guard let document = try? Value(exactJSON: bytes) else { return nil }
        func ids(_ name: String) -> [MemberID] {
            (document[name]?.array ?? []).compactMap { UInt64($0.json) }.map { MemberID($0) }
        }
        self.init(voters: ids("voters"), learners: ids("learners"))
        if voters.isEmpty { return nil }
    }
}
