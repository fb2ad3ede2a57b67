/// Whether damaged members are replaced without a request.
public enum RepairPolicy: String, Choice {
    /// The controller replaces them and quarantines their data.
    case automatic = "Automatic"
    /// The controller only reports them.
    case manual = "Manual"
}

/// When and how the databases of a cluster's members are compacted and defragmented.
public struct ClusterMaintenance: Structure {
    /// The times at which this may happen; at any time if there are none.
    public var windows: [MaintenanceWindow] = []
    /// When members are defragmented; nil for never.
    public var defragmentation: DefragmentationRule?
    /// Which revisions are removed; nil to leave compaction to etcd and its clients.
    public var compaction: CompactionRule?

    public init() {}

    public static let fields: [Field<ClusterMaintenance>] = [
        Field(
            "windows", \.windows, "The times at which maintenance may start; at any time if there are none.",
            .atMost(32)),
        Field("defragmentation", \.defragmentation, "When members are defragmented, one after the other."),
        Field("compaction", \.compaction, "Which old revisions are removed."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        guard defragmentation == nil, compaction == nil else { return [] }
        return [FieldProblem(path, .required, "must have a defragmentation or a compaction")]
    }
}

/// A time at which maintenance may start.
public struct MaintenanceWindow: Structure {
    /// The start of the window, as a cron line of five fields in UTC.
    public var schedule = ""
    public var duration = Duration.seconds(3600)

    public init() {}

    public static let fields: [Field<MaintenanceWindow>] = [
        Field(
            "schedule", \.schedule, "The start of the window, as a cron line of five fields in UTC.", required: true,
            .nonEmpty),
        Field(
            "duration", \.duration, "The length of the window.", .between(.seconds(60), .seconds(7 * 86400))),
    ]
}

/// When a member is defragmented: both conditions must be met.
public struct DefragmentationRule: Structure {
    /// The least part of the database file that is not in use, in percent.
    public var freePercent = 50
    /// The least size that is not in use.
    public var freeSize = ByteCount.mebibytes(100)

    public init() {}

    public static let fields: [Field<DefragmentationRule>] = [
        Field(
            "freePercent", \.freePercent, "The least part of the database file that is not in use, in percent.",
            .range(1...99)),
        Field("freeSize", \.freeSize, "The least size that is not in use."),
    ]
}

/// Which revisions are removed.
public struct CompactionRule: Structure {
    public var keep = Duration.seconds(3600)
    /// The part of the quota in percent from which on revisions are removed outside the windows too.
    public var emergencyPercent = 90

    public init() {}

    public static let fields: [Field<CompactionRule>] = [
        Field(
            "keep", \.keep, "How long old revisions are kept.", .between(.seconds(60), .seconds(366 * 86400))),
        Field(
            "emergencyPercent", \.emergencyPercent,
            "The part of the quota in percent from which on old revisions are removed outside the windows too.",
            .range(50...100)),
    ]
}
