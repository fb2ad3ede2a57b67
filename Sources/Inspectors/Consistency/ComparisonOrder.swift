public import Model

/// Why members are compared now, and what is known about them already.
public struct ComparisonOrder: Sendable {
    /// Whether a person or a change waits for a comparison of the present values.
    public var isRequested: Bool
    /// The interval of the inspection.
    public var interval: Duration
    /// Whether the run was brought forward to spread the runs of a fleet; the next one follows a whole interval later.
    public var isEarly: Bool = false
    /// The last observation of this process.
    public var earlier: ConsistencyObservation?
    /// The evidence in the inspection's record, which stands in for `earlier` after a start of the controller.
    public var recorded: [MemberEvidence] = []
    /// The members whose processes are known to have started since the last comparison.
    public var started: Set<String> = []
    /// Whether the health probes saw something that may have been a restart.
    public var isDoubted: Bool = false
    /// The earliest time for costly calls that are only overdue (`HoldRule.turn`); nil if there is none.
    public var turn: Timestamp?
    public var backups: BackupEvidence = BackupEvidence()
    /// Whether the register of open snapshots has room for those of a scheduled comparison.
    public var hasRoom: Bool = true

    /// A comparison of the present values.
    public static let now: ComparisonOrder = ComparisonOrder(isRequested: true)

    public init(isRequested: Bool, interval: Duration = .seconds(600)) {
        (self.isRequested, self.interval) = (isRequested, interval)
    }

    /// How long before its time evidence is renewed; any run may begin a little early.
    var lead: Duration { isEarly ? interval : interval / 4 }
}

/// What the backups of a cluster, each compared with the one before, show about its members.
public struct BackupEvidence: Sendable, Equatable {
    /// The snapshot of a backup.
    public struct Reading: Sendable, Equatable {
        public var revision: Int64
        public var time: Timestamp

        public init(revision: Int64, time: Timestamp) { (self.revision, self.time) = (revision, time) }
    }

    /// The newest backup of each member in an unbroken row of backups that agree.
    public var agreeing: [MemberID: Reading] = [:]
    /// How two backups have differed since the last observation; nil if none did.
    public var difference: String?

    public init() {}
}
