/// The verdict of a trial restore (`drill`).
public enum DrillVerdict: String, Choice {
    /// The backup was restored, and the data matches the figures in its manifest.
    case passed = "Passed"
    /// The backup could not be restored, or the restored data is wrong.
    case failed = "Failed"
    /// The trial restore gave no result; it is unknown whether the backup can be restored.
    case unknown = "Unknown"
}

/// Why a trial restore that has passed says nothing about the present data.
public enum DrillLapse: String, Choice {
    /// It restored no keys, or began with a backup without keys, and there is more to restore now.
    case empty = "Empty"
    /// Its backup was withdrawn, because a member held wrong data.
    case withdrawn = "Withdrawn"

    /// What the trial restore has tested, as the end of a sentence.
    package var words: String {
        self == .empty ? "a backup of the empty cluster" : "a backup that was withdrawn since"
    }
}

/// The result of a trial restore.
public struct DrillResult: Structure {
    public var backup = ""
    public var copy: String = ""
    public var verdict = DrillVerdict.unknown
    public var reason = ""
    public var message = ""
    public var startTime: Timestamp?
    public var completionTime: Timestamp?
    public var recoveryTime: Duration?
    public var phases: [String: Duration] = [:]
    /// The revision of the backup, if later changes were added from the change log.
    public var backupRevision: Int64?
    public var revision: Int64?
    public var keys: Int64?
    public var leases: Int64?
    public var hashKV: Int64?
    public var size: ByteCount?
    public var version = ""
    /// The newest request that this trial restore answers; empty if it was scheduled.
    public var request = ""
    public var subject: DrillSubject?
    public var lapse: DrillLapse?

    public init() {}

    public static let fields: [Field<DrillResult>] = [
        Field("backup", \.backup, "The EtcdBackup that was restored."),
        Field("copy", \.copy, "The copy from which it was read; empty for the first storage."),
        Field("verdict", \.verdict, "The verdict: Passed, Failed, or Unknown if the trial restore gave no result."),
        Field("reason", \.reason, "The reason for the verdict, in one word for programs."),
        Field("message", \.message, "The reason for the verdict, with figures."),
        Field("startTime", \.startTime, "When the trial restore started."),
        Field("completionTime", \.completionTime, "When the trial restore ended."),
        Field(
            "recoveryTime", \.recoveryTime,
            "How long the restore took, from the creation of the new cluster's record to the last verification."),
        Field("phases", \.phases, "How long each phase of the restore took, by phase."),
        Field(
            "backupRevision", \.backupRevision,
            "The revision of the backup, if later changes were added from the change log."),
        Field("revision", \.revision, "The restored revision."),
        Field("keys", \.keys, "The number of restored live keys."),
        Field("leases", \.leases, "The number of restored leases."),
        Field("hashKV", \.hashKV, "The HashKV of the restored data."),
        Field("size", \.size, "The size of the restored database."),
        Field("version", \.version, "The etcd version that the backup was restored with."),
        Field("subject", \.subject, "The history, the storage and the key that were tested."),
        Field("lapse", \.lapse, "Why a success no longer counts: Empty or Withdrawn; missing while it counts."),
        Field("request", \.request, "The newest request that this trial restore answers; empty if it was scheduled."),
    ]
}
