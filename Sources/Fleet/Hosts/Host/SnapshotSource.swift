public import Archive
public import Etcd
public import Model
public import Transport

/// Where a host gets the snapshot from which it creates the data of new members.
public enum SnapshotSource: Sendable {
    case backup(BackupID, in: StoragePlace, keys: BackupKeyring?)
    /// The present data of a running member; `subject` names the snapshot in messages.
    case member(Endpoint, EtcdCredentials?, etcdVersion: String, subject: String)
    /// The snapshot that was sent to the host piece by piece.
    case sent(SentFile)

    /// What is known about a sent snapshot.
    public struct SentFile: Sendable {
        public var name: String
        /// The SHA-256 of its bytes in hexadecimal.
        public var sha256: String
        /// The version that determines how HashKV is computed.
        public var etcdVersion: String
        /// How much higher the revision of the new members is.
        public var revisionBump: Int64
        /// The quota of the new members; nil sets no limit.
        public var quota: ByteCount?
        /// Whether the staged file may keep its revision, which `MemberHost.createData` then raises.
        ///
        /// That saves a copy of the file and its SHA-256. Only the host of the controller gets this.
        public var defersRaise: Bool = false

        /// Describes a sent snapshot.
        public init(name: String, sha256: String, etcdVersion: String, revisionBump: Int64) {
            self.name = name
            self.sha256 = sha256
            self.etcdVersion = etcdVersion
            self.revisionBump = revisionBump
        }
    }
}

/// A verified snapshot on a host.
public struct StagedSnapshot: Sendable {
    /// The manifest of the backup; nil if the snapshot is none.
    public var manifest: BackupManifest?
    /// The figures; nil for a backup, whose manifest has them.
    public var figures: SnapshotFigures?
    /// The figures after the revision was increased or the file was made smaller, if that was done.
    public var bumped: SnapshotFigures?
    /// The version of the source cluster, such as `3.5.0`, if a sent snapshot contains it.
    public var clusterVersion: String?
    /// The users, if requests to the source need one.
    public var users: [StoredUser] = []
    /// The users and roles of a backup; nil if it is none.
    public var rights: AuthState?
    /// Whether a backup has keys of Kubernetes; nil if that was not checked.
    public var isKubernetes: Bool?
}

/// A piece of a staged snapshot, on its way to another host.
public struct StagedPiece: Sendable {
    /// The bytes; empty at the end.
    public var bytes: [UInt8]
    /// The size of the whole snapshot in bytes; 0 if the host has none.
    public var size: Int64
}

/// The changes that a host replays onto a staged backup.
///
/// If they only raise the revision, the staged file keeps its own, and `MemberHost.createData` makes the raise.
public struct SnapshotChanges: Sendable {
    /// The backed-up cluster.
    public var cluster: ClusterIncarnation
    /// The storage with its change log.
    public var place: StoragePlace
    /// The keys of the change log.
    public var keys: BackupKeyring?
    /// The revision of the wanted state.
    public var revision: Int64
    /// The version of the member that sent the backup.
    public var etcdVersion: String
    /// How much higher the revision of the new members is.
    public var revisionBump: Int64
    /// The quota of the new members; nil sets no limit.
    public var quota: ByteCount?
    /// The sizes of the objects that the plan reads, by their names in the log; nil lets the host list the log.
    public var segments: [String: Int]?
    /// The staged backup, whose writer the segments must have.
    public var backup: BackupManifest?
    /// The users and roles that replace those of the backup; nil keeps them.
    public var rights: AuthState?
    /// The segments that the plan has read; only the host of the controller gets them.
    package var kept: KeptSegments?

    public init(
        of cluster: ClusterIncarnation, in place: StoragePlace, keys: BackupKeyring?, through revision: Int64,
        etcdVersion: String, revisionBump: Int64 = 0
    ) {
        self.cluster = cluster
        self.place = place
        self.keys = keys
        self.revision = revision
        self.etcdVersion = etcdVersion
        self.revisionBump = revisionBump
    }
}
