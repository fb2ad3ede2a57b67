import Etcd
import Model

struct SnapshotMember: Structure {
    var id = ""
    var name = ""
    var peerURLs: [String] = []
    var clientURLs: [String] = []
    var learner = false

    init() {}

    init(_ member: EtcdMember) {
        id = member.id.text
        name = member.name
        peerURLs = member.peerURLs
        clientURLs = member.clientURLs
        learner = member.isLearner
    }

    static let fields: [Field<SnapshotMember>] = [
        Field("id", \.id, "The ID in hexadecimal."),
        Field("name", \.name, "The name."),
        Field("peerURLs", \.peerURLs, "The URLs for other members."),
        Field("clientURLs", \.clientURLs, "The URLs for clients."),
        Field("learner", \.learner, "Whether the member is a learner: it has no vote."),
    ]
}

/// The number and size of the keys with one prefix.
struct SnapshotPrefix: Structure {
    var prefix = ""
    var keys = 0
    var bytes = 0
    var records = 0
    var recordBytes = 0

    init() {}

    init(_ prefix: KeyspaceProfile.Prefix) {
        self.prefix = prefix.name.isEmpty ? "(others)" : EtcdKey(prefix.name).description
        keys = prefix.keys
        bytes = prefix.bytes
        records = prefix.records
        recordBytes = prefix.recordBytes
    }

    static let fields: [Field<SnapshotPrefix>] = [
        Field("prefix", \.prefix, "The prefix; (others) stands for keys with fewer path elements than --depth."),
        Field("keys", \.keys, "The number of keys at the newest revision."),
        Field("bytes", \.bytes, "The size of these keys and their values in bytes."),
        Field("records", \.records, "The number of all stored versions, tombstones included."),
        Field("recordBytes", \.recordBytes, "The size of all stored versions in bytes."),
    ]
}

struct SnapshotKey: Structure {
    var key = ""
    var bytes = 0
    var version: Int64 = 0
    var modRevision: Int64 = 0

    init() {}

    init(_ key: KeyspaceProfile.Key) {
        self.key = EtcdKey(key.key).description
        bytes = key.bytes
        version = key.version
        modRevision = key.modRevision
    }

    static let fields: [Field<SnapshotKey>] = [
        Field("key", \.key, "The key."),
        Field("bytes", \.bytes, "The size of the key and its value in bytes."),
        Field("version", \.version, "The number of writes since the key was created."),
        Field("modRevision", \.modRevision, "The revision of the last write."),
    ]
}
