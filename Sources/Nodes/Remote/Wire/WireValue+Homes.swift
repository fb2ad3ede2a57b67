import Etcd
import Model

extension FileSystemSpace: WireRecord {
    static let blank = FileSystemSpace(directory: "", available: 0, total: 0)

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("directory", &directory)
        try fields("available", &available)
        try fields("total", &total)
    }
}

extension MemberHome: WireRecord {
    static let blank = MemberHome(place: [], below: "", owner: nil, pid: nil, clientURL: "", holdsData: false)

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("place", &place)
        try fields("path", &path)
        try fields("owner", &owner)
        try fields("pid", &pid)
        try fields("clientURL", &clientURL)
        try fields("peerURL", &peerURL)
        try fields("holdsData", &holdsData)
        try fields("lastWrite", &lastWrite)
    }
}

extension RaftIdentity: WireRecord {
    static let blank = RaftIdentity(member: 0, cluster: 0)

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("member", &member)
        try fields("cluster", &cluster)
    }
}

extension MemberAddresses: WireRecord {
    static let blank = MemberAddresses(client: "", peer: "")

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("client", &client)
        try fields("peer", &peer)
    }
}

extension EtcdMember: WireRecord {
    static let blank = EtcdMember()

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("id", &id)
        try fields("name", &name)
        try fields("peerURLs", &peerURLs)
        try fields("clientURLs", &clientURLs)
        try fields("isLearner", &isLearner)
    }
}

extension StoredMembers: WireRecord {
    static let blank = StoredMembers()

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("members", &members)
        try fields("index", &index)
    }
}

extension FoundMember: WireRecord {
    static let blank = FoundMember(home: .blank)

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("home", &home)
        try fields("identity", &identity)
        try fields("addresses", &addresses)
        try fields("stored", &stored)
    }
}

extension SurvivingData: WireRecord {
    static let blank = SurvivingData(term: 0, index: 0, revision: 0, keys: 0, hashKV: 0)

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("term", &term)
        try fields("index", &index)
        try fields("revision", &revision)
        try fields("compactRevision", &compactRevision)
        try fields("keys", &keys)
        try fields("hashKV", &hashKV)
        // Agents of earlier versions do not send it.
        var damage: Bool? = isLogDamaged
        try fields("isLogDamaged", &damage)
        isLogDamaged = damage ?? false
    }
}

extension Quarantine.Copy: WireValue {
    static func read(_ value: Value?) throws(WireError) -> Quarantine.Copy {
        let text = try String.read(value)
        guard let copy = Quarantine.Copy(rawValue: text) else { throw WireError("\"\(text)\" is unknown") }
        return copy
    }

    var written: Value { .string(rawValue) }
}

extension Quarantine.Entry: WireRecord {
    static let blank = Quarantine.Entry(
        path: "", origin: "", reason: "", actor: "", at: Timestamp(secondsSinceEpoch: 0))

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("path", &path)
        try fields("owner", &owner)
        try fields("origin", &origin)
        try fields("reason", &reason)
        try fields("actor", &actor)
        try fields("at", &at)
        try fields("copy", &copy)
        try fields("record", &record)
        try fields("size", &size)
        try fields("lastWrite", &lastWrite)
    }
}
