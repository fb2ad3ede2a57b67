import Archive
import Etcd
import Model

extension ClusterIncarnation: WireValue {
    static func read(_ value: Value?) throws(WireError) -> ClusterIncarnation {
        var parts = try WireParts(value)
        return ClusterIncarnation(namespace: try parts.next(), name: try parts.next(), incarnation: try parts.next())
    }

    var written: Value { WireParts.write("cluster", namespace, name, incarnation) }
}

extension BackupID: WireValue {
    static func read(_ value: Value?) throws(WireError) -> BackupID {
        var parts = try WireParts(value)
        return BackupID(cluster: try parts.next(), name: try parts.next())
    }

    var written: Value { WireParts.write("backup", cluster, name) }
}

extension ByteCount: WireValue {
    static func read(_ value: Value?) throws(WireError) -> ByteCount { ByteCount(try Int64.read(value)) }

    var written: Value { bytes.written }
}

extension SnapshotChanges: WireRecord {
    static let blank = SnapshotChanges(
        of: ClusterIncarnation(namespace: "", name: "", incarnation: ""), in: .directory(""), keys: nil, through: 0,
        etcdVersion: "")
    static let fields: [WireField<Self>] = [
        .init("cluster", \.cluster), .init("place", \.place), .init("keys", \.keys), .init("revision", \.revision),
        .init("etcdVersion", \.etcdVersion), .init("revisionBump", \.revisionBump),
        .init("segments", \.segments), .init("backup", \.backup), .init("rights", \.rights), .init("quota", \.quota),
    ]
}

extension SnapshotSource.SentFile: WireRecord {
    static let blank = SnapshotSource.SentFile(name: "", sha256: "", etcdVersion: "", revisionBump: 0)
    static let fields: [WireField<Self>] = [
        .init("name", \.name), .init("sha256", \.sha256), .init("etcdVersion", \.etcdVersion),
        .init("revisionBump", \.revisionBump), .init("quota", \.quota),
    ]
}

extension SnapshotSource: WireValue {
    static func read(_ value: Value?) throws(WireError) -> SnapshotSource {
        var parts = try WireParts(value)
        return switch parts.name {
        case "backup": .backup(try parts.next(), in: try parts.next(), keys: try parts.next())
        case "member":
            .member(
                try parts.next(), try parts.next(), etcdVersion: try parts.next(), subject: try parts.next())
        case "sent": .sent(try parts.next())
        default: throw WireError("the source \"\(parts.name)\" is unknown")
        }
    }

    var written: Value {
        switch self {
        case .backup(let id, let place, let keys): WireParts.write("backup", id, place, keys)
        case .member(let endpoint, let credentials, let version, let subject):
            WireParts.write("member", endpoint, credentials, version, subject)
        case .sent(let file): WireParts.write("sent", file)
        }
    }
}

extension SnapshotFigures: WireRecord {
    static let blank = SnapshotFigures(content: BackupManifest.Content(), size: 0, largestRecord: 0)
    static let fields: [WireField<Self>] = [
        .init("content", \.content), .init("size", \.size), .init("largestRecord", \.largestRecord),
        .init("isKubernetes", \.isKubernetes), .init("doubt", \.doubt), .init("warnings", \.warnings),
    ]
}

extension StoredUser: WireRecord {
    static let blank = StoredUser()
    static let fields: [WireField<Self>] = [.init("name", \.name), .init("hasPassword", \.hasPassword)]
}

extension AuthState: WireValue {
    static func read(_ value: Value?) throws(WireError) -> AuthState {
        guard let state = AuthState(text: try String.read(value)) else { throw WireError("the rights are not valid") }
        return state
    }

    var written: Value { .string(text) }
}

extension StagedPiece: WireRecord {
    static let blank = StagedPiece(bytes: [], size: 0)
    static let fields: [WireField<Self>] = [.init("bytes", \.bytes.sent), .init("size", \.size)]
}

extension StagedSnapshot: WireRecord {
    static let blank = StagedSnapshot()
    static let fields: [WireField<Self>] = [
        .init("manifest", \.manifest), .init("figures", \.figures), .init("bumped", \.bumped),
        .init("clusterVersion", \.clusterVersion), .init("users", \.users), .init("isKubernetes", \.isKubernetes),
        .init("rights", \.rights),
    ]
}

extension DataFigures: WireRecord {
    static let blank = DataFigures()
    static let fields: [WireField<Self>] = [
        .init("revision", \.revision), .init("compactRevision", \.compactRevision), .init("liveKeys", \.keys),
        .init("leases", \.leases), .init("authEnabled", \.authEnabled), .init("hashKV", \.hashKV),
        .init("etcdVersion", \.etcdVersion),
    ]
}
