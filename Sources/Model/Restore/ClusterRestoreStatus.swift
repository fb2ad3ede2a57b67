/// The phase of a restore; it is stored in the record before the work of the phase starts.
public enum RestorePhase: String, Choice {
    /// The controller searches for the backup.
    case pending = "Pending"
    /// The backup is copied to the controller's machine and verified.
    case fetching = "Fetching"
    /// The data directory of each member is created from the backup and verified; no member runs.
    case restoring = "Restoring"
    /// The members run at temporary addresses that only the controller uses.
    case starting = "Starting"
    /// The members run at temporary addresses and receive changes from a migration.
    case following = "Following"
    /// The members restart at their final addresses and continue to receive changes from a migration.
    case opening = "Opening"
    /// The members are stopped again, and the data on their disks is verified.
    case proving = "Proving"
    /// The members are verified and serve.
    case succeeded = "Succeeded"
    /// The restore failed; no member is started.
    case failed = "Failed"
}

public struct ClusterRestoreStatus: Structure {
    public var phase = RestorePhase.pending
    public var message = ""
    /// The progress of the whole restore, in percent.
    public var progress: Int64 = 0
    public var storage: BackupStorageSpec?
    public var copy: String = ""
    public var cluster: BackedUpCluster?
    public var backup = ""
    public var warnings: [String] = []
    /// The Secret with the encryption keys, if the backup is encrypted.
    public var encryption: BackupEncryption?
    /// The temporary client URLs by member, which only the controller uses until the restore is verified.
    public var fence: [String: String] = [:]
    /// The revision of the backup, if later changes were added from the change log.
    public var backupRevision: Int64?
    public var revisionBump: Int64?
    /// The first revision of the cluster.
    public var revision: Int64?
    /// The compact revision: older revisions are not in the cluster.
    public var compactRevision: Int64?
    public var keys: Int64?
    public var leases: Int64?
    public var hashKV: Int64?
    public var size: ByteCount?
    public var etcdVersion = ""
    public var authEnabled = false
    /// The number of the copy that a migration made; each refill increases it.
    public var seeding: Int64 = 0
    /// Whether the data of the former copy is still in place and is quarantined first.
    public var replacesData = false
    public var isOpen = false
    public var failures: Int64 = 0
    public var startTime: Timestamp?
    public var completionTime: Timestamp?

    public init() {}

    public static let fields: [Field<ClusterRestoreStatus>] = [
        Field("phase", \.phase, "The phase of the restore."),
        Field("message", \.message, "Details about the phase."),
        Field("progress", \.progress, "The progress of the whole restore, in percent."),
        Field("storage", \.storage, "The storage of the backup, with all defaults applied."),
        Field("copy", \.copy, "The name of that storage among the copies, if the restore fell back to one."),
        Field("cluster", \.cluster, "The cluster that the backup was made of."),
        Field("backup", \.backup, "The name of the backup in the storage."),
        Field(
            "warnings", \.warnings,
            "What looks newer in the storage but is not used, and what limits the proof of the state."),
        Field("encryption", \.encryption, "The Secret with the encryption keys, if the backup is encrypted."),
        Field(
            "fence", \.fence,
            "The temporary client URLs by member, which only the controller uses until the restore is verified."),
        Field(
            "backupRevision", \.backupRevision,
            "The revision of the backup, if later changes were added from the change log."),
        Field(
            "revisionBump", \.revisionBump, "By how much the revision of the cluster was increased."),
        Field("revision", \.revision, "The first revision of the cluster."),
        Field("compactRevision", \.compactRevision, "The compact revision: older revisions are not in the cluster."),
        Field("keys", \.keys, "The number of live keys."),
        Field("leases", \.leases, "The number of leases."),
        Field("hashKV", \.hashKV, "The HashKV at the revision, equal on every member."),
        Field("size", \.size, "The size of the database file."),
        Field("etcdVersion", \.etcdVersion, "The etcd version of the member that the backup was taken from."),
        Field("authEnabled", \.authEnabled, "Whether etcd authentication is enabled."),
        Field(
            "seeding", \.seeding, "The number of the copy that a migration made; each refill increases it."),
        Field(
            "replacesData", \.replacesData,
            "Whether the data of the former copy is still in place and is quarantined first."),
        Field("isOpen", \.isOpen, "Whether the members run at their final addresses."),
        Field("failures", \.failures, "How many times the present phase failed and was retried."),
        Field("startTime", \.startTime, "When the restore started."),
        Field("completionTime", \.completionTime, "When the restore ended."),
    ]
}
