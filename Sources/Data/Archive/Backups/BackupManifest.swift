public import Etcd
public import Model

/// Describes a backup, as JSON stored next to its data and after it.
///
/// Without a manifest there is no backup.
///
/// All figures of the content are read from the file itself, never from the reports of a server.
public struct BackupManifest: Structure {
    /// The largest size in bytes; it has room for the labels and flags of the largest record that the API accepts.
    static let sizeLimit: Int = 16 << 20

    /// Always the current format, to which `ManifestDocument` converts a stored one.
    public var formatVersion = Self.currentFormat
    public var name = ""
    public var cluster = Cluster()
    public var member = Member()
    public var etcdVersion = ""
    public var content = Content()
    public var file = File()
    /// The stored object: the file, compressed or encrypted if configured.
    public var stored = Stored()
    public var started = Timestamp(secondsSinceEpoch: 0)
    public var finished = Timestamp(secondsSinceEpoch: 0)
    public var writer = ""
    /// Why the member's data was in doubt when the backup was made, as a sentence; empty if it was not.
    public var doubt = ""
    /// Whether a mark beside the manifest takes the backup out of the cluster's history; this is no field.
    package var isWithdrawn: Bool = false
    /// What the storage already had of later revisions, because the cluster's data was replaced by an older state; nil
    /// if it was not.
    public var replaced: Replaced?
    /// What the cluster passes on to a restore, as `SourceSettings` writes it; nil if it has only defaults.
    public var settings: Value?
    var listedMembers: [ListedMember] = []
    /// The record that has stored the backup; nil for a Local cluster, and in backups of earlier releases.
    package var stamp: WriterStamp?
    /// The note about node files; nil if the cluster did not ask for them.
    package var nodeFileNote: NodeFileNote?
    /// What the manifest states about itself; only a key proves it.
    var authentication: ManifestAuthentication?

    /// The format that this release writes.
    public static let currentFormat: Int = 3

    public init() {}

    public static let fields: [Field<BackupManifest>] = [
        Field(
            "formatVersion", \.formatVersion, "The format of this document.", required: true,
            .range(currentFormat...currentFormat)),
        Field("name", \.name, "The name of the backup.", required: true),
        Field("cluster", \.cluster, "The cluster that was backed up.", required: true),
        Field("member", \.member, "The member that sent the snapshot."),
        Field("etcdVersion", \.etcdVersion, "The etcd version of the member."),
        Field("content", \.content, "The figures of the database, read from the file.", required: true),
        Field("file", \.file, "The database file, as the member sent it.", required: true),
        Field(
            "stored", \.stored, "The stored object: the file, compressed or encrypted if configured.", required: true),
        Field("started", \.started, "When the transfer began.", required: true),
        Field("finished", \.finished, "When the file was stored and verified.", required: true),
        Field("writer", \.writer, "The program that wrote it, with its version."),
        Field("doubt", \.doubt, "Why the member's data was in doubt at that time; empty if it was not."),
        Field(
            "replaced", \.replaced,
            "The later revisions that were stored before the cluster's data was replaced by an older state."),
        Field("settings", \.settings, "What the cluster passes on to a restore, without passwords and keys."),
        Field("members", \.listedMembers, "The members that the cluster reported after it had sent the database."),
        Field("stamp", \.stamp, "The record that has stored the backup, and those whose data it continues."),
        Field("nodeFiles", \.nodeFileNote, "The object with the files of the control-plane nodes."),
        Field("authentication", \.authentication, "The proof that the writer had the key of the data."),
    ]

    /// The stored document: indented JSON with a line break at its end.
    var bytes: [UInt8] { Array("\(encoded.prettyJSON)\n".utf8) }

    /// The object with the node files; nil if the backup has none.
    package var nodeFiles: NodeFileNote? { nodeFileNote.flatMap { $0.name.isEmpty ? nil : $0 } }

    /// The identity of the backup.
    public var id: BackupID {
        BackupID(
            cluster: ClusterIncarnation(
                namespace: cluster.namespace, name: cluster.name, incarnation: cluster.incarnation), name: name)
    }

    /// The cluster that was backed up.
    public struct Cluster: Structure {
        public var namespace = ""
        public var name = ""
        public var incarnation = ""
        /// The etcd cluster ID in hexadecimal.
        public var id = ""

        public init() {}

        public static let fields: [Field<Cluster>] = [
            Field("namespace", \.namespace, "The namespace of the cluster's record.", required: true),
            Field("name", \.name, "The name of the cluster's record.", required: true),
            Field("incarnation", \.incarnation, "The unique token of this incarnation of the cluster.", required: true),
            Field("id", \.id, "The etcd cluster ID in hexadecimal."),
        ]
    }

    /// The member that sent the snapshot.
    public struct Member: Structure {
        public var name = ""
        /// The member ID in hexadecimal.
        public var id = ""
        public var endpoint = ""

        public init() {}

        public static let fields: [Field<Member>] = [
            Field("name", \.name, "The name."),
            Field("id", \.id, "The member ID in hexadecimal."),
            Field("endpoint", \.endpoint, "The client URL of the member."),
        ]
    }

    /// The figures of a database.
    public struct Content: Structure {
        public var revision: Int64 = 0
        /// The revision up to which history is compacted; nil if history was never compacted.
        public var compactRevision: Int64?
        public var liveKeys: Int64 = 0
        public var records: Int64 = 0
        public var tombstones: Int64 = 0
        public var leases: Int64 = 0
        public var authEnabled = false
        /// etcd's HashKV at the latest revision, computed from the file.
        public var hashKV: Int64 = 0
        public var hashConfirmed = false

        public init() {}

        public static let fields: [Field<Content>] = [
            Field("revision", \.revision, "The latest revision.", required: true),
            Field("compactRevision", \.compactRevision, "The revision up to which history is compacted."),
            Field("liveKeys", \.liveKeys, "The number of keys at the latest revision.", required: true),
            Field("records", \.records, "The number of versions of keys, tombstones included."),
            Field("tombstones", \.tombstones, "The number of tombstones."),
            Field("leases", \.leases, "The number of leases."),
            Field("authEnabled", \.authEnabled, "Whether requests need a user."),
            Field("hashKV", \.hashKV, "etcd's HashKV at the latest revision.", required: true),
            Field("hashConfirmed", \.hashConfirmed, "Whether the member itself reported the same hash."),
        ]
    }

    /// The database file as a member sends it: its pages, followed by their SHA-256.
    public struct File: Structure {
        /// The size in bytes, including the trailer that the member sent.
        public var size: Int64 = 0
        /// The SHA-256 of the whole file in hexadecimal, as `sha256sum` prints it.
        public var sha256 = ""
        /// The SHA-256 that the member sent after the database, in hexadecimal: the last 32 bytes of the file.
        public var trailer = ""

        public init() {}

        public static let fields: [Field<File>] = [
            Field("size", \.size, "The size in bytes, including the trailer that the member sent.", required: true),
            Field("sha256", \.sha256, "The SHA-256 of the whole file.", required: true),
            Field("trailer", \.trailer, "The SHA-256 that the member sent after the database."),
        ]
    }
}

extension BackupManifest.Content {
    /// The figures of a database file.
    public init(_ summary: DatabaseSummary) {
        revision = summary.revision
        compactRevision = summary.compactRevision
        liveKeys = Int64(summary.liveKeys)
        records = Int64(summary.records)
        tombstones = Int64(summary.tombstones)
        leases = Int64(summary.leases)
        authEnabled = summary.authEnabled
        hashKV = Int64(summary.hash.hash)
    }
}

extension BackupManifest: Retainable {
    /// When the file was stored and verified.
    public var finishTime: Timestamp { finished }
    /// The latest revision.
    public var heldRevision: Int64 { content.revision }
    /// Whether members had different data when the backup was made.
    public var isInDoubt: Bool { !doubt.isEmpty }
}

extension BackupManifest {
    /// The warning for a user of its data; nil if that is not in doubt.
    var doubtSentence: String? { doubt.isEmpty ? nil : "the backup \(name) was \(doubt)" }

    /// Notes that a mark takes the backup out of the history.
    mutating func noteWithdrawal() {
        isWithdrawn = true
        if doubt.isEmpty {
            doubt = "taken from \(member.name), which was then found to hold different data"
        }
    }
}
