public import Model

/// The figures of one cluster in a period; each counts only the time in which the cluster was watched.
public struct PeriodCluster: Structure {
    /// How often a scheduled job was done.
    public struct Runs: Structure {
        public var made: Int = 0
        public var failed: Int = 0
        public var missed: Int = 0

        public init() {}

        public static let fields: [Field<Runs>] = [
            Field("made", \.made, "The number that succeeded."),
            Field("failed", \.failed, "The number that failed."),
            Field("missed", \.missed, "The number that were due and did not start."),
        ]
    }

    /// The titles of the table of clusters, after those of the name and the state; `cells` has this order.
    public static let columns: [String] = [
        "No quorum", "No writes", "Unknown", "Worst exposure", "Backups", "Trial restores",
    ]

    public var namespace: String = ""
    public var name: String = ""
    /// The name as the report shows it.
    public var subject: String = ""
    /// The worst state in the period.
    public var state: ReportState = .unknown
    public var isDeleted: Bool = false
    /// Nil if the cluster was never watched in the period, as the next two.
    public var secondsWithoutQuorum: Int64?
    public var secondsWithoutWrites: Int64?
    public var worstExposureSeconds: Int64?
    /// Whether there was a time at which no backup could have restored the cluster.
    public var wasWithoutBackup: Bool = false
    public var secondsUnknown: Int64 = 0
    public var backups: Runs?
    public var trialRestores: Runs?
    /// The figures as text, one for each of `columns`.
    public var cells: [String] = []

    public init() {}

    public static let fields: [Field<PeriodCluster>] = [
        Field("namespace", \.namespace, "The namespace."),
        Field("name", \.name, "The name."),
        Field("subject", \.subject, "The name as the report shows it."),
        Field("state", \.state, "The worst state in the period."),
        Field("deleted", \.isDeleted, "Whether the cluster was deleted."),
        Field("secondsWithoutQuorum", \.secondsWithoutQuorum, "The time without quorum; missing if unknown."),
        Field("secondsWithoutWrites", \.secondsWithoutWrites, "The time without writes; missing if unknown."),
        Field("secondsUnknown", \.secondsUnknown, "The time in which the state of the cluster was not known."),
        Field(
            "worstExposureSeconds", \.worstExposureSeconds,
            "The longest time of writes that a loss of all members would have lost; missing if unknown or unlimited."),
        Field("withoutBackup", \.wasWithoutBackup, "Whether there was a time at which all data would have been lost."),
        Field("backups", \.backups, "The backups; missing if unknown."),
        Field("trialRestores", \.trialRestores, "The trial restores; missing if unknown."),
        Field("cells", \.cells, "These figures as text, in the order of the report's table."),
    ]
}
