/// What the last check of one storage has found that it restores.
public struct RestoreMapStatus: Structure {
    public enum Role: String, Choice {
        /// The storage to which new backups go.
        case first = "First"
        case copy = "Copy"
        /// A former storage, or that of a backup on request.
        case other = "Other"
    }

    /// The time between two checks, so that a lost object is noticed within 15 minutes, unless it is in an old locked log.
    package static let interval: Duration = .seconds(14 * 60)

    public var role: Role = .first
    public var copy: String = ""
    public var storage: BackupStorageSpec = BackupStorageSpec()
    public var incarnation: String = ""
    public var spans: [RestoreSpan] = []
    public var gaps: [RestoreGap] = []
    public var faults: [RestoreGap] = []
    public var unproven: [String] = []
    public var unauthenticatedBackups: Int = 0
    public var checkedTime: Timestamp?
    public var nextTime: Timestamp?
    public var failures: Int = 0
    public var message: String = ""
    public var checks: StorageCheckStatus = StorageCheckStatus()

    public init() {}

    public static let fields: [Field<RestoreMapStatus>] = [
        Field("role", \.role, "First, Copy, or Other for a former storage or that of a backup on request."),
        Field("copy", \.copy, "The name of the copy; empty for other storages."),
        Field("storage", \.storage, "The storage, with all defaults applied."),
        Field("incarnation", \.incarnation, "The incarnation of the cluster."),
        Field("spans", \.spans, "What the storage restores, oldest first; at most the newest 32 spans."),
        Field("gaps", \.gaps, "What the storage does not restore, oldest first."),
        Field("faults", \.faults, "The objects that cannot be used, and the changes whose times are unknown."),
        Field("unproven", \.unproven, "What restores leave out, because the keys do not authenticate it."),
        Field(
            "unauthenticatedBackups", \.unauthenticatedBackups,
            "How many encrypted backups have a manifest that is not authenticated."),
        Field("checkedTime", \.checkedTime, "When the last successful check began."),
        Field("nextTime", \.nextTime, "When the next check is due, unless the backups change before."),
        Field("failures", \.failures, "How many checks have failed in a row."),
        Field("message", \.message, "The error of the last check; empty if there is none."),
        Field("checks", \.checks, "What one check leaves for the next."),
    ]

    /// The gap because of which the latest stored state cannot be restored; nil if it can.
    package var openGap: RestoreGap? { gaps.last.flatMap { $0.to == nil ? $0 : nil } }

    /// Why a backup cannot be used, by its name in the storage; nil if nothing is known against it.
    package func fault(of backup: String) -> RestoreGap? { faults.first { $0.backup == backup } }

    /// The revision at which the first gap after a revision begins; nil if none follows.
    package func limit(behind revision: Int64) -> Int64? {
        gaps.first { $0.cause != .timesUnknown && $0.throughRevision > revision }.map {
            max(revision, $0.afterRevision)
        }
    }
}

/// What one check of a storage leaves for the next.
public struct StorageCheckStatus: Structure {
    public var state: String = ""
    public var readAfter: Int64?
    public var readThrough: Int64?
    public var keys: [String] = []
    public var recordedTime: Timestamp?
    public var recordings: Int = 0
    public var checkedRecordings: Int = 0
    public var newBackups: Int = 0
    public var newBackupTime: Timestamp?
    public var logStart: Int64?
    public var logRetention: Duration?
    public var pileTime: Timestamp?

    public init() {}

    public static let fields: [Field<StorageCheckStatus>] = [
        Field("state", \.state, "A digest of the backups and the faults at the last check; a change starts a check."),
        Field("readAfter", \.readAfter, "The revision after which each segment was read at least once."),
        Field("readThrough", \.readThrough, "The revision up to which each segment was read at least once."),
        Field("keys", \.keys, "The names of the keys at the last check."),
        Field("recordedTime", \.recordedTime, "The last time of the change log; missing while it is interrupted."),
        Field("recordings", \.recordings, "How often the change log has started or resumed."),
        Field("checkedRecordings", \.checkedRecordings, "That number at the last check."),
        Field("newBackups", \.newBackups, "How many backups were recently made because of a gap."),
        Field("newBackupTime", \.newBackupTime, "When the last of these was requested."),
        Field("logStart", \.logStart, "The revision up to which the change log is beyond its own retention."),
        Field("logRetention", \.logRetention, "The retention from which that revision follows."),
        Field(
            "pileTime", \.pileTime, "Since when the bucket is known to keep deleted versions without a lifecycle rule."),
    ]
}
