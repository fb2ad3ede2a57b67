/// The change log, which stores every change between backups, so that any point in time can be restored.
public struct ChangeLogPolicy: Structure {
    /// How often changes are stored.
    ///
    /// Changes of the last interval are lost if all members are lost.
    public var interval = Duration.seconds(5)
    /// How far back any time can be restored; nil keeps all changes since the oldest backup.
    public var retention: Duration?

    /// The age of the last stored changes from which the log is behind.
    package var longestLag: Duration { interval * 3 + .seconds(90) }

    /// The retention that fits a policy: that of its newest, hourly and daily backups, and at least a day.
    package static func usualRetention(under policy: BackupPolicy, at now: Timestamp) -> Duration {
        let stays: [Duration] = ([policy.retention] + policy.copies.compactMap(\.retention)).map { retention in
            var recent: BackupRetention = retention
            (recent.weekly, recent.monthly, recent.yearly) = (0, 0, 0)
            return recent.longestStay(under: policy, at: now)
        }
        return stays.reduce(.seconds(86_400), max)
    }

    public init() {}

    public static let fields: [Field<ChangeLogPolicy>] = [
        Field(
            "interval", \.interval,
            "How often changes are stored. Changes of the last interval are lost if all members are lost. It is 5s at first.",
            .between(.seconds(1), .seconds(3600)), .protects()),
        Field(
            "retention", \.retention,
            "How far back any time can be restored. If it is not given, a new policy gets the time of its daily backups; "
                + "a stored one without it keeps all changes since the oldest backup.",
            .between(.seconds(60), .seconds(3660 * 86_400)), .protects()),
    ]
}

/// The state of the change log of a cluster.
public struct ChangeLogStatus: Structure {
    /// The revision of the oldest backup that the log can be replayed from; earlier changes were removed.
    public var firstRevision: Int64?
    public var revision: Int64?
    public var time: Timestamp?
    /// Since when the log has no gap.
    public var sinceTime: Timestamp?
    /// The error that interrupts the log; empty if there is none.
    public var message = ""
    /// When the log missed changes; it continues after the next backup.
    public var gapTime: Timestamp?
    public var endTime: Timestamp?
    public var storage: BackupStorageSpec?
    public var incarnation = ""

    public init() {}

    public static let fields: [Field<ChangeLogStatus>] = [
        Field("firstRevision", \.firstRevision, "The revision of the oldest backup that the log can be replayed from."),
        Field("revision", \.revision, "The last revision that is stored."),
        Field("time", \.time, "The time up to which every change is stored."),
        Field("sinceTime", \.sinceTime, "Since when the log has no gap."),
        Field("message", \.message, "The error that interrupts the log; empty if there is none."),
        Field("gapTime", \.gapTime, "When the log missed changes; it continues after the next backup."),
        Field("endTime", \.endTime, "When recording last stopped."),
        Field("storage", \.storage, "The storage of the log."),
        Field("incarnation", \.incarnation, "The incarnation of the recorded cluster."),
    ]
}
