import Etcd
import Model

extension FileSystemSpace: WireRecord {
    static let blank = FileSystemSpace(directory: "", available: 0, total: 0)
    static let fields: [WireField<Self>] = [
        .init("directory", \.directory), .init("available", \.available), .init("total", \.total),
    ]
}

extension MemberHome: WireRecord {
    static let blank = MemberHome(place: [], below: "", owner: nil, pid: nil, clientURL: "", holdsData: false)
    static let fields: [WireField<Self>] = [
        .init("place", \.place), .init("path", \.path), .init("owner", \.owner), .init("pid", \.pid),
        .init("clientURL", \.clientURL), .init("peerURL", \.peerURL), .init("holdsData", \.holdsData),
        .init("lastWrite", \.lastWrite),
    ]
}

extension RaftIdentity: WireRecord {
    static let blank = RaftIdentity(member: 0, cluster: 0)
    static let fields: [WireField<Self>] = [.init("member", \.member), .init("cluster", \.cluster)]
}

extension MemberAddresses: WireRecord {
    static let blank = MemberAddresses(client: "", peer: "")
    static let fields: [WireField<Self>] = [.init("client", \.client), .init("peer", \.peer)]
}

extension EtcdMember: WireRecord {
    static let blank = EtcdMember()
    static let fields: [WireField<Self>] = [
        .init("id", \.id), .init("name", \.name), .init("peerURLs", \.peerURLs), .init("clientURLs", \.clientURLs),
        .init("isLearner", \.isLearner),
    ]
}

extension StoredMembers: WireRecord {
    static let blank = StoredMembers()
    static let fields: [WireField<Self>] = [
        .init("members", \.members), .init("index", \.index), .init("leftovers", \.sentLeftovers),
        .init("isInDoubt", \.sentDoubt),
    ]

    /// An empty list is left out, and so is a doubt that does not exist.
    private var sentLeftovers: [EtcdMember]? {
        get { leftovers.isEmpty ? nil : leftovers }
        set { leftovers = newValue ?? [] }
    }

    private var sentDoubt: Bool? {
        get { isInDoubt ? true : nil }
        set { isInDoubt = newValue ?? false }
    }
}

extension FoundMember: WireRecord {
    static let blank = FoundMember(home: .blank)
    static let fields: [WireField<Self>] = [
        .init("home", \.home), .init("identity", \.identity), .init("addresses", \.addresses),
        .init("stored", \.stored),
    ]
}

extension SurvivingData: WireRecord {
    static let blank = SurvivingData(term: 0, index: 0, revision: 0, keys: 0, hashKV: 0)
    static let fields: [WireField<Self>] = [
        .init("term", \.term), .init("index", \.index), .init("revision", \.revision),
        .init("compactRevision", \.compactRevision), .init("keys", \.keys), .init("hashKV", \.hashKV),
        .init("isLogDamaged", \.isLogDamaged),
    ]
}

extension UInt32: WireValue {}

extension WritePrint: WireRecord {
    static let blank: WritePrint = WritePrint(revision: 0, sub: 0, checksum: 0)
    static let fields: [WireField<Self>] = [
        .init("revision", \.revision), .init("sub", \.sub), .init("checksum", \.checksum),
    ]
}

extension Quarantine.Copy: WireValue {}

extension Quarantine.Entry: WireRecord {
    static let blank = Quarantine.Entry(
        path: "", origin: "", reason: "", actor: "", at: Timestamp(secondsSinceEpoch: 0))
    static let fields: [WireField<Self>] = [
        .init("path", \.path), .init("owner", \.owner), .init("origin", \.origin), .init("reason", \.reason),
        .init("actor", \.actor), .init("at", \.at), .init("copy", \.copy), .init("record", \.record),
        .init("size", \.size), .init("lastWrite", \.lastWrite),
    ]
}
