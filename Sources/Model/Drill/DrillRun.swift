/// The step of a trial restore (`drill`); it is stored in the record before its work starts.
public enum DrillRunStep: String, Choice {
    /// The backup is chosen; nothing is created yet.
    case preparing = "Preparing"
    /// A temporary cluster is being created from the backup.
    case restoring = "Restoring"
    /// The result is stored in the record, and the temporary cluster is being deleted.
    case cleaning = "Cleaning"
}

/// A trial restore that is under way.
public struct DrillRun: Structure {
    public var cluster = ""
    public var backup = ""
    public var copy: String = ""
    /// The revision up to which changes from the change log are added; nil if only the backup is restored.
    public var revision: Int64?
    public var time: Timestamp?
    /// The newest request that this trial restore answers; empty if it was scheduled.
    public var request = ""
    public var step = DrillRunStep.preparing
    public var message = ""
    /// The progress of the whole trial restore, in percent.
    public var progress: Int64 = 0
    public var startTime: Timestamp?
    public var version = ""
    /// When the record of the temporary cluster was created, to the millisecond.
    public var recordTime: Timestamp?
    /// When each phase of the restore was first observed, to the millisecond, by phase.
    public var phases: [String: Timestamp] = [:]
    public var troubleTime: Timestamp?
    public var subject: DrillSubject?

    public init() {}

    public static let fields: [Field<DrillRun>] = [
        Field("cluster", \.cluster, "The temporary EtcdCluster, which is deleted at the end."),
        Field("backup", \.backup, "The EtcdBackup that is being restored."),
        Field("copy", \.copy, "The copy from which it is being read; empty for the first storage."),
        Field(
            "revision", \.revision,
            "The revision up to which changes from the change log are added; missing if only the backup is restored."
        ),
        Field("time", \.time, "The time that is restored instead of a revision."),
        Field("request", \.request, "The newest request that this trial restore answers; empty if it was scheduled."),
        Field("step", \.step, "The present step: Preparing, Restoring or Cleaning."),
        Field("message", \.message, "Details about the step."),
        Field("progress", \.progress, "The progress of the whole trial restore, in percent."),
        Field("startTime", \.startTime, "When the trial restore started."),
        Field("version", \.version, "The etcd version that the backup is restored with."),
        Field("recordTime", \.recordTime, "When the record of the temporary cluster was created, to the millisecond."),
        Field("phases", \.phases, "When each phase of the restore was first observed, to the millisecond, by phase."),
        Field("subject", \.subject, "The history, the storage and the key that are tested."),
        Field("troubleTime", \.troubleTime, "Since when an error has blocked the trial restore."),
    ]
}
