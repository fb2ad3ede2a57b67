/// What a copy holds; it counts only backups that were read back from its storage.
public struct BackupCopyStatus: Structure {
    public enum State: String, Choice {
        /// The copy has a verified backup, and follows the first storage.
        case copied = "Copied"
        /// The copy waits for its first backup.
        case pending = "Pending"
        case behind = "Behind"
        case failing = "Failing"
        case damaged = "Damaged"
        /// The last check is too old.
        case unknown = "Unknown"
    }

    public var name: String = ""
    public var storage: BackupStorageSpec = BackupStorageSpec()
    public var incarnation: String = ""
    public var retention: BackupRetention?
    public var kept: Int?
    /// The name of the newest backup in the storage, which is not that of its record.
    public var lastBackup: String = ""
    public var lastBackupTime: Timestamp?
    public var revision: Int64?
    /// Up to where the change log was copied; after a gap, this is more than can be restored.
    public var logRevision: Int64?
    public var recoverableFrom: Timestamp?
    public var recoverableTo: Timestamp?
    public var behindTime: Timestamp?
    public var lockedUntil: Timestamp?
    public var checkedTime: Timestamp?
    public var verifiedTime: Timestamp?
    public var nextTime: Timestamp?
    public var checkedBackup: String = ""
    public var failures: Int = 0
    public var message: String = ""
    public var logMessage: String = ""
    public var retentionMessage: String = ""
    public var damaged: [String: String] = [:]
    public var keySecrets: [String] = []

    /// The age of the last check after which the content of a copy is unknown.
    package static let maximumAge: Duration = .seconds(3 * 3600)

    public init() {}

    public static let fields: [Field<BackupCopyStatus>] = [
        Field("name", \.name, "The name of the copy."),
        Field("storage", \.storage, "The storage, with all defaults applied."),
        Field("incarnation", \.incarnation, "The incarnation of the cluster whose backups are copied."),
        Field("retention", \.retention, "The retention that was last applied."),
        Field("kept", \.kept, "The number of good backups in the copy."),
        Field("lastBackup", \.lastBackup, "The newest good backup in the copy, by its name in the storage."),
        Field("lastBackupTime", \.lastBackupTime, "When the original of that backup was completed."),
        Field("revision", \.revision, "The last revision that the copy can restore."),
        Field("logRevision", \.logRevision, "The revision up to which the change log was copied."),
        Field("recoverableFrom", \.recoverableFrom, "When the oldest good backup in the copy was completed."),
        Field("recoverableTo", \.recoverableTo, "The latest point in time that the copy can restore."),
        Field("behindTime", \.behindTime, "Since when a backup or a change waits to be copied; missing if none does."),
        Field("lockedUntil", \.lockedUntil, "Until when the storage refuses to delete the newest backup."),
        Field("checkedTime", \.checkedTime, "When the storage was last listed."),
        Field("verifiedTime", \.verifiedTime, "When all bytes of the newest backup were last read and verified."),
        Field("nextTime", \.nextTime, "When the copy is checked again, unless a new backup comes first."),
        Field("checkedBackup", \.checkedBackup, "The newest backup of the first storage at the last attempt."),
        Field("failures", \.failures, "How many attempts have failed in a row."),
        Field("message", \.message, "The error of the last attempt; empty if there is none."),
        Field("logMessage", \.logMessage, "Why the newest changes are not copied; empty if there is no error."),
        Field("retentionMessage", \.retentionMessage, "Why backups beyond retention stay, apart from locks."),
        Field("damaged", \.damaged, "What is wrong with the damaged backups in the copy, by their names."),
        Field("keySecrets", \.keySecrets, "The Secrets with whose keys the copied backups were encrypted."),
    ]
}
