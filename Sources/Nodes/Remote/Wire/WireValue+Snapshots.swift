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

extension PointInTime: WireValue {
    static func read(_ value: Value?) throws(WireError) -> PointInTime {
        var parts = try WireParts(value)
        return switch parts.name {
        case "revision": .revision(try parts.next())
        case "time": .time(try parts.next())
        case "latest": .latest
        default: throw WireError("the point in time \"\(parts.name)\" is unknown")
        }
    }

    var written: Value {
        switch self {
        case .revision(let revision): WireParts.write("revision", revision)
        case .time(let time): WireParts.write("time", time)
        case .latest: WireParts.write("latest")
        }
    }
}

extension ChangeLogRecorder.Progress: WireRecord {
    static let blank = ChangeLogRecorder.Progress(revision: 0, time: Timestamp(secondsSinceEpoch: 0))

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("revision", &revision)
        try fields("time", &time)
        try fields("problem", &problem)
    }
}

extension SnapshotChanges: WireRecord {
    static let blank = SnapshotChanges(
        of: ClusterIncarnation(namespace: "", name: "", incarnation: ""), in: .directory(""), keys: nil, to: .latest,
        etcdVersion: "")

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("cluster", &cluster)
        try fields("place", &place)
        try fields("keys", &keys)
        try fields("point", &point)
        try fields("etcdVersion", &etcdVersion)
        try fields("revisionBump", &revisionBump)
        try fields("knownThrough", &knownThrough)
    }
}

extension SnapshotSource.SentFile: WireRecord {
    static let blank = SnapshotSource.SentFile(name: "", sha256: "", etcdVersion: "", revisionBump: 0)

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("name", &name)
        try fields("sha256", &sha256)
        try fields("etcdVersion", &etcdVersion)
        try fields("revisionBump", &revisionBump)
    }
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
        default: throw WireError("the source \"\(parts.name)\" is unknown; install the newest version on all machines")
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

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("content", &content)
        try fields("size", &size)
        try fields("largestRecord", &largestRecord)
        try fields("isKubernetes", &isKubernetes)
    }
}

extension StoredUser: WireRecord {
    static let blank = StoredUser()

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("name", &name)
        try fields("hasPassword", &hasPassword)
    }
}

extension StagedPiece: WireRecord {
    static let blank = StagedPiece(bytes: [], size: 0)

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        var content = WireBytes(bytes: bytes)
        try fields("bytes", &content)
        bytes = content.bytes
        try fields("size", &size)
    }
}

extension StagedSnapshot: WireRecord {
    static let blank = StagedSnapshot()

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("manifest", &manifest)
        try fields("figures", &figures)
        try fields("bumped", &bumped)
        try fields("clusterVersion", &clusterVersion)
        try fields("users", &users)
        try fields("isKubernetes", &isKubernetes)
    }
}

extension RestoredDatabase.Figures: WireRecord {
    static let blank = RestoredDatabase.Figures(
        revision: 0, compactRevision: nil, liveKeys: 0, leases: 0, authEnabled: false, hashKV: 0, etcdVersion: "")

    mutating func exchange(_ fields: inout WireFields) throws(WireError) {
        try fields("revision", &revision)
        try fields("compactRevision", &compactRevision)
        try fields("liveKeys", &liveKeys)
        try fields("leases", &leases)
        try fields("authEnabled", &authEnabled)
        try fields("hashKV", &hashKV)
        try fields("etcdVersion", &etcdVersion)
    }
}
