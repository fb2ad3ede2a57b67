/// The inspections of a cluster; for each enabled one, the controller creates an EtcdInspection that the cluster owns.
public struct InspectionSwitches: Structure {
    public var health = InspectionSwitch(interval: .seconds(10), timeout: .seconds(5))
    public var consistency = InspectionSwitch(interval: .seconds(600), timeout: .seconds(45))
    public var checkup = CheckupSwitch()

    /// Creates the default: all are enabled.
    public init() {}

    public static let fields: [Field<InspectionSwitches>] = [
        Field(
            "health", \.health,
            "Whether every member serves, and whether the cluster has quorum. Members are observed at least once a "
                + "minute."
        ),
        Field(
            "consistency", \.consistency,
            "Whether the members agree in revision, key count and values. With an interval of up to 10m, the "
                + "default, members are also compared within a minute after one of them restarts or returns. Members "
                + "that are too large for a hash within spec.holdLimit are compared by the hashes of their "
                + "compactions, by their backups, or by snapshots, which are at most 36 intervals apart."),
        Field(
            "checkup", \.checkup,
            "Whether trouble is ahead: a catalogue of checks, such as quota, latency and certificates. Most "
                + "findings open after two rounds and close after three without them. While the controller changes "
                + "members, most checks rest, for an hour at most."),
    ]

    public subscript(type: InspectionType) -> InspectionSwitch {
        switch type {
        case .health: health
        case .consistency: consistency
        case .checkup: checkup.common
        }
    }
}

public struct InspectionSwitch: Structure {
    public var enabled = true
    /// The interval between two runs; the inspection's default if not given.
    public var interval: Duration?
    /// The time limit of one run.
    public var timeout: Duration?
    public var thresholds = InspectionThresholds()

    public init() {}

    init(interval: Duration, timeout: Duration) {
        self.interval = interval
        self.timeout = timeout
    }

    public static let fields: [Field<InspectionSwitch>] = [
        Field("enabled", \.enabled, "Whether the inspection is enabled."),
        Field("interval", \.interval, "The interval between two runs.", .between(.seconds(1), .seconds(86400))),
        Field("timeout", \.timeout, "The time limit of one run.", .between(.milliseconds(100), .seconds(3600))),
        Field("thresholds", \.thresholds, "The limits beyond which a value is reported as a finding."),
    ]
}

/// The limits beyond which a value is reported as a finding.
public struct InspectionThresholds: Structure {
    /// The longest time for a probe; slower ones are a warning.
    public var slowProbe = Duration.seconds(1)
    /// The largest lag of a member in raft entries; more is the verdict Lagging.
    public var lag: Int64 = 1000
    /// The largest part of the quota that a database may use, in percent; more is a warning.
    public var quotaPercent: Int64 = 80

    public init() {}

    public static let fields: [Field<InspectionThresholds>] = [
        Field(
            "slowProbe", \.slowProbe, "The longest time for a probe; slower ones are a warning.",
            .between(.milliseconds(1), .seconds(60))
        ),
        Field(
            "lag", \.lag, "The largest lag of a member in raft entries; more is the verdict Lagging.",
            .range(1...1_000_000_000)),
        Field(
            "quotaPercent", \.quotaPercent,
            "The largest part of the quota that a database may use, in percent; more is a warning.", .range(1...100)),
    ]
}
