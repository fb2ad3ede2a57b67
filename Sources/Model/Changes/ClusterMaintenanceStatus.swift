/// The compaction and the defragmentation of a cluster's databases.
public struct ClusterMaintenanceStatus: Structure {
    public var startTime: Timestamp?
    public var completionTime: Timestamp?
    /// The raft term in which it runs; another term means that the leader changed.
    public var raftTerm: Int64?
    /// Why it was stopped early, in one word; empty if it was not.
    public var stopReason = ""
    public var message = ""
    public var compactedRevision: Int64?
    public var compactionTime: Timestamp?
    /// The revisions of the cluster at earlier times, the oldest first.
    public var revisions: [RevisionSample] = []
    /// The largest database file since the alarm NOSPACE was raised, if the quota is unknown.
    public var sizeAtAlarm: ByteCount?

    public init() {}

    public static let fields: [Field<ClusterMaintenanceStatus>] = [
        Field("startTime", \.startTime, "When the last maintenance began."),
        Field("completionTime", \.completionTime, "When the last maintenance ended."),
        Field("raftTerm", \.raftTerm, "The raft term in which the maintenance runs."),
        Field("stopReason", \.stopReason, "Why the maintenance was stopped early, in one word."),
        Field("message", \.message, "The progress or the result."),
        Field("compactedRevision", \.compactedRevision, "The revision up to which Lodestone last removed old ones."),
        Field("compactionTime", \.compactionTime, "When Lodestone last removed old revisions."),
        Field("revisions", \.revisions, "The revisions of the cluster at earlier times, the oldest first."),
        Field(
            "sizeAtAlarm", \.sizeAtAlarm,
            "The largest database file since the alarm NOSPACE was raised, if the quota is unknown."),
    ]
}

/// The revision of a cluster at a time.
public struct RevisionSample: Structure {
    public var time: Timestamp?
    public var revision: Int64 = 0

    public init() {}

    public init(_ revision: Int64, at time: Timestamp) {
        self.revision = revision
        self.time = time.wholeSeconds
    }

    public static let fields: [Field<RevisionSample>] = [
        Field("time", \.time, "The time."),
        Field("revision", \.revision, "The newest revision at this time."),
    ]
}

extension [RevisionSample] {
    /// The newest revision that existed at a time; nil if no sample is that old.
    public func revision(at time: Timestamp) -> Int64? {
        filter { $0.time.map { $0 <= time } ?? false }.map(\.revision).max()
    }
}
