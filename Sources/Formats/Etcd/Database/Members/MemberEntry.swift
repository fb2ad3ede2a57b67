import Model

/// An entry of the write-ahead log that changes a member.
struct MemberEntry {
    enum Kind {
        case addition, promotion, removal
        /// New peer URLs.
        case update
        /// The name and the client URLs, which a member publishes at each start.
        case publication
    }

    let kind: Kind
    /// The ID, and what the entry says about the member.
    let member: EtcdMember

    /// The field `cluster_member_attr_set` of `InternalRaftRequest`, which etcd uses from 3.6 on.
    private static let attributesField: Int = 1301

    /// Reads a `raftpb.Entry` of a type; nil if it changes no member.
    init?(_ entry: LogRecord, type: UInt64) {
        guard let payload = entry.payload else { return nil }
        guard type == 1 else {
            guard type == 0, let published = try? Self.published(in: payload) else { return nil }
            kind = .publication
            member = published
            return
        }
        var change: LogRecord = entry
        change.data = payload
        let numbers: [UInt64] = change.numbers(3)  // `raftpb.ConfChange`: its ID, its type and the member.
        let id: MemberID = MemberID(numbers[2])
        var described: EtcdMember = change.payload.flatMap { EtcdMember(id: id, json: Array($0)) } ?? EtcdMember(id: id)
        described.isLearner = numbers[1] == 3
        member = described
        switch numbers[1] {
        case 1: kind = .removal
        case 2: kind = .update
        default: kind = described.peerURLs.isEmpty ? .promotion : .addition
        }
    }

    /// Whether a list of members shows the result of the change.
    func shows(in members: [EtcdMember]) -> Bool {
        let present: EtcdMember? = members.first { $0.id == member.id }
        return switch kind {
        case .addition, .publication: present != nil
        case .removal: present == nil
        case .promotion: present?.isLearner == false
        case .update: present?.peerURLs == member.peerURLs
        }
    }

    /// Changes a list as etcd does, which rejects a committed change that would give two members one ID or peer URL.
    func apply(to members: inout [EtcdMember]) {
        let isTaken: Bool = members.contains {
            $0.id != member.id && $0.peerURLs.contains(where: member.peerURLs.contains)
        }
        guard let place = members.firstIndex(where: { $0.id == member.id }) else {
            if kind == .addition, !isTaken { members.append(member) }
            return
        }
        switch kind {
        case .addition: break
        case .removal: members.remove(at: place)
        case .promotion: members[place].isLearner = false
        case .update: if !isTaken { members[place].peerURLs = member.peerURLs }
        case .publication:
            members[place].name = member.name
            members[place].clientURLs = member.clientURLs
        }
    }

    /// Up to etcd 3.5, a member publishes with a request of the v2 API, whose second field is its method.
    private static func published(in request: UnsafeRawBufferPointer) throws(ProtobufError) -> EtcdMember? {
        var reader: ProtobufReader = ProtobufReader(request)
        while let field = try reader.next() {
            switch field.number {
            case 1, 100: try reader.skip(field)  // The ID and the header.
            case attributesField: return try attributes(in: try reader.bytes(field))
            case 2:
                guard try reader.bytes(field).equals("PUT"), let third = try reader.next() else { return nil }
                let path: [Substring] = try reader.string(third).split(separator: "/")
                guard path.count == 4, path.starts(with: ["0", "members"]), path[3] == "attributes",
                    let id = MemberID(text: String(path[2])), let value = try reader.next()
                else { return nil }
                return EtcdMember(id: id, json: try reader.array(value))
            default: return nil
            }
        }
        return nil
    }

    /// Reads a `membershippb.ClusterMemberAttrSetRequest`.
    private static func attributes(in request: UnsafeRawBufferPointer) throws(ProtobufError) -> EtcdMember {
        var member: EtcdMember = EtcdMember()
        var reader: ProtobufReader = ProtobufReader(request)
        while let field = try reader.next() {
            switch field.number {
            case 1: member.id = MemberID(try reader.uint64(field))
            case 2:
                var attributes: ProtobufReader = ProtobufReader(try reader.bytes(field))
                while let field = try attributes.next() {
                    switch field.number {
                    case 1: member.name = try attributes.string(field)
                    case 2: member.clientURLs.append(try attributes.string(field))
                    default: try attributes.skip(field)
                    }
                }
            default: try reader.skip(field)
            }
        }
        return member
    }
}
