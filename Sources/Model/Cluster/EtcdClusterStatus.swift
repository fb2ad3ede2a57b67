public enum ClusterPhase: String, Choice {
    /// The controller has not started work on the record yet.
    case pending = "Pending"
    /// Members are being started for the first time.
    case creating = "Creating"
    /// Members are being restored from a backup; none serves before all are verified.
    case restoring = "Restoring"
    /// Every voting member follows the source of a migration, and serves no clients.
    case standby = "Standby"
    /// Every voting member serves.
    case running = "Running"
    /// Quorum serves, but not every member.
    case degraded = "Degraded"
    /// Quorum does not serve.
    case quorumLost = "QuorumLost"
    /// The members are stopped because `spec.hibernated` is set.
    case hibernated = "Hibernated"
    /// A migration has moved the clients to another cluster; see `status.retirement`.
    case retired = "Retired"
    /// The state of the cluster could not be determined.
    case unknown = "Unknown"
    /// The cluster cannot run until the user changes its spec or environment.
    case failed = "Failed"
    case deleting = "Deleting"

    /// Whether every voting member does its work: it serves clients, or follows a source.
    public var isWhole: Bool { self == .running || self == .standby }

    /// Whether the cluster serves no clients on purpose, so that it is neither inspected nor expected to answer.
    public var isAtRest: Bool { self == .hibernated || self == .retired }
}

/// The observed state of a cluster.
public struct EtcdClusterStatus: Structure {
    public var phase = ClusterPhase.pending
    public var observedGeneration: Int64?
    /// The cluster ID that etcd assigned, in hexadecimal.
    public var clusterID = ""
    /// `clusterID` with its type; nil until the cluster has formed.
    public var knownClusterID: ClusterID? { ClusterID(text: clusterID) }
    /// The unique ID of this incarnation of the cluster; its data directories and backups contain it.
    public var incarnation = ""
    /// The etcd version; the lowest where members differ.
    public var version = ""
    public var leader = ""
    public var electionTimes: [Timestamp] = []
    public var revision: Int64?
    public var history: ClusterHistoryStatus?
    public var doubtedMembers: [DoubtedMember] = []
    public var interludes: [Interlude] = []
    public var readyMembers = 0
    /// How many of several voting members still have their data; nil while they are a majority.
    public var membersWithData: Int?
    public var members: [MemberStatus] = []
    /// The members that stay learners, by name; `members` does not contain them.
    public var learners: [MemberStatus] = []
    /// The client ports that members have had, as `MACHINE:PORT` in the order of their first use.
    public var clientPorts: [String] = []
    public var alarms: [ClusterAlarm] = []
    /// How often the kernel has killed members for lack of memory, also former ones.
    public var memoryKills: MemoryKills?
    public var observedTime: Timestamp?
    public var backup: ClusterBackupStatus?
    /// The restore that created the cluster, if it was created from a backup or by a migration.
    @Indirect public var restore: ClusterRestoreStatus?
    @Indirect public var bootstrap: ClusterBootstrapStatus?
    @Indirect public var source: SourceProtection?
    @Indirect public var drill: ClusterDrillStatus?
    @Indirect public var action: ClusterAction?
    public var disruption: ClusterDisruption?
    @Indirect public var operation: ClusterOperation?
    @Indirect public var maintenance: ClusterMaintenanceStatus?
    @Indirect public var autopilot: ClusterAutopilotStatus?
    public var tls: ClusterTLSStatus?
    @Indirect public var auth: ClusterAuthStatus?
    @Indirect public var placement: ClusterPlacementStatus?
    @Indirect public var rollout: ClusterRolloutStatus?
    /// The minor version of a downgrade that may be enabled in etcd; nil if there is none.
    public var downgradingTo: String?
    package var usedDowngradeFrom: [String] = []
    @Indirect public var recovery: ClusterRecoveryStatus?
    public var hibernation: ClusterHibernationStatus?
    @Indirect public var retirement: ClusterRetirement?
    package var markedIncarnation: String?
    package var clearing: ClusterClearing?
    package var acceptances: [ClusterAcceptance] = []
    public var acceptedFindings: [AcceptedExtent] = []
    package var inheritedAuthSecret: String?
    public var inspections: [InspectionSummary] = []
    public var conditions: [Condition] = []
    public var lastOperation: LastOperation?
    /// The last ten errors, newest first.
    public var lastErrors: [RecordedError] = []

    public init() {}

    public static let fields: [Field<EtcdClusterStatus>] = [
        Field("phase", \.phase, "The phase of the cluster."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last fully applied."),
        Field("clusterID", \.clusterID, "The cluster ID that etcd assigned, in hexadecimal."),
        Field(
            "incarnation", \.incarnation,
            "The unique ID of this incarnation of the cluster; its data directories and backups contain it."),
        Field("version", \.version, "The etcd version; the lowest where members differ."),
        Field("leader", \.leader, "The name of the leader."),
        Field(
            "electionTimes", \.electionTimes,
            "When the raft term showed the last elections that Lodestone did not cause, oldest first."),
        Field("revision", \.revision, "The newest revision observed."),
        Field("history", \.history, "The highest revision seen, and whether the cluster has gone back since."),
        Field(
            "doubtedMembers", \.doubtedMembers,
            "The members whose data differs, and is not used for backups, copies or reads."),
        Field(
            "interludes", \.interludes,
            "The periods in which the cluster followed another one on a way back; they restore only by revision."),
        Field("readyMembers", \.readyMembers, "The number of voting members that serve linearizable reads."),
        Field(
            "membersWithData", \.membersWithData,
            "How many of several voting members still have their data; missing while they are a majority."),
        Field("members", \.members, "The members, by name."),
        Field("learners", \.learners, "The members of spec.learners, by name. Clients must not use their endpoints."),
        Field(
            "clientPorts", \.clientPorts,
            "The client ports that members have had, as MACHINE:PORT. A member that returns to a machine gets one again."
        ),
        Field("alarms", \.alarms, "The active alarms."),
        Field("memoryKills", \.memoryKills, "How often the kernel has killed members for lack of memory."),
        Field("observedTime", \.observedTime, "When the members were last observed."),
        Field("backup", \.backup, "The state of backups."),
        Field(
            "restore", indirect: \._restore,
            "The restore that created the cluster, if it was created from a backup or by a migration."),
        Field("bootstrap", indirect: \._bootstrap, "The backups of its own name that the new cluster has found."),
        Field("source", indirect: \._source, "What protected the cluster whose data this cluster received."),
        Field(
            "retirement", indirect: \._retirement,
            "The move that has taken the clients to another cluster; missing unless the cluster is retired."),
        Field(
            "markedIncarnation", \.markedIncarnation,
            "The incarnation that the backup storages show as retired, so that a new controller does not restore it."),
        Field(
            "clearing", \.clearing,
            "How far the destination of a migration has given up its former members: Checking, Quarantining or Finished."
        ),
        Field("drill", indirect: \._drill, "The trial restores of the cluster's backups."),
        Field("action", indirect: \._action, "The change to the members that the controller makes now or next."),
        Field(
            "disruption", \.disruption,
            "The member that planned work disrupts now, or that waits for the budget of disruption."),
        Field("operation", indirect: \._operation, "The last operation that a user requested."),
        Field("maintenance", indirect: \._maintenance, "The compaction and the defragmentation of the databases."),
        Field("autopilot", indirect: \._autopilot, "What the autopilot has decided and advises."),
        Field("tls", \.tls, "The certificates of a Local cluster with TLS."),
        Field("auth", indirect: \._auth, "What keeps the users from being applied."),
        Field("placement", indirect: \._placement, "Machines that a user's choice keeps free of new members."),
        Field("rollout", indirect: \._rollout, "The last change of all members to other settings, such as an upgrade."),
        Field("downgradingTo", \.downgradingTo, "The minor version of a downgrade that may be enabled in etcd."),
        Field(
            "usedDowngradeFrom", \.usedDowngradeFrom,
            "The last 100 values that spec.downgradeFrom has had; they permit no further downgrade."),
        Field("recovery", indirect: \._recovery, "The last recovery from the loss of the quorum."),
        Field("hibernation", \.hibernation, "What was stored before the members were stopped for hibernation."),
        Field("acceptances", \.acceptances, "The last times that a user has accepted another cluster, oldest first."),
        Field(
            "acceptedFindings", \.acceptedFindings, "How bad each finding was when spec.acceptedFindings accepted it."),
        Field(
            "inheritedAuthSecret", \.inheritedAuthSecret,
            "The Secret of spec.auth that a standby has from its source; any other one is a user's choice, and stays."),
        Field("inspections", \.inspections, "The last verdict of each inspection.", .keyed(by: "type")),
        Field("conditions", \.conditions, "The conditions of the cluster.", .keyed(by: "type")),
        Field("lastOperation", \.lastOperation, "The last operation on the cluster."),
        Field("lastErrors", \.lastErrors, "The last ten errors, newest first."),
    ]
}

/// The last result of an inspection, as the cluster's status shows it.
public struct InspectionSummary: Structure {
    public var name = ""
    public var type = InspectionType.health
    public var verdict = Verdict.unknown
    public var time: Timestamp?
    public var message = ""

    public init() {}

    public static let fields: [Field<InspectionSummary>] = [
        Field("name", \.name, "The name of the EtcdInspection."),
        Field("type", \.type, "The type of the inspection."),
        Field("verdict", \.verdict, "The last verdict."),
        Field("time", \.time, "When the inspection last ran."),
        Field("message", \.message, "The reason for the verdict, with figures."),
    ]
}

/// The last operation on a record, finished or not.
public struct LastOperation: Structure {
    public var type = ""
    public var state = ""
    public var description = ""
    public var lastUpdateTime: Timestamp?
    public var awaitedHosts: [String] = []

    public init() {}

    public init(type: String, state: String, description: String, at time: Timestamp) {
        self.type = type
        self.state = state
        self.description = description
        lastUpdateTime = time.wholeSeconds
    }

    public static let fields: [Field<LastOperation>] = [
        Field("type", \.type, "The type of the operation, such as Create, Restart or Delete."),
        Field("state", \.state, "The state: Processing, Succeeded or Error."),
        Field("description", \.description, "Details about the operation."),
        Field("lastUpdateTime", \.lastUpdateTime, "When the state or the description last changed."),
        Field("awaitedHosts", \.awaitedHosts, "The silent machines for which a deletion waits."),
    ]
}

public struct RecordedError: Structure {
    public var code = ""
    public var description = ""
    public var observedAt: Timestamp?
    public var member: String = ""

    public init() {}

    public init(code: String, description: String, at time: Timestamp) {
        self.code = code
        self.description = description
        observedAt = time.wholeSeconds
    }

    private static let exitCode: String = "MemberExited"

    package init(exitOf member: String, _ cause: String, at time: Timestamp) {
        self.init(code: Self.exitCode, description: "\(member): \(cause)", at: time)
        self.member = member
    }

    package func isExit(of member: String) -> Bool { code == Self.exitCode && self.member == member }

    public static let fields: [Field<RecordedError>] = [
        Field("code", \.code, "The type of error, in one word for programs."),
        Field("description", \.description, "The error message."),
        Field("observedAt", \.observedAt, "When the error last occurred."),
        Field("member", \.member, "The member whose process has ended, for the code MemberExited."),
    ]
}

extension [RecordedError] {
    /// Inserts an error at the front, or updates the time of the newest one if it is the same; keeps ten.
    public mutating func record(_ error: RecordedError) {
        if let first, first.code == error.code, first.description == error.description {
            self[0] = error
            return
        }
        insert(error, at: 0)
        if count > 10 { removeLast(count - 10) }
    }
}

public struct ClusterBackupStatus: Structure {
    public var lastSuccessTime: Timestamp?
    public var lastBackup = ""
    public var revision: Int64?
    public var size: ByteCount?
    public var nextTime: Timestamp?
    public var kept = 0
    public var failures = 0
    public var lastError = ""
    public var recoverableFrom: Timestamp?
    public var recoverableTo: Timestamp?
    public var log: ChangeLogStatus?
    public var copies: [BackupCopyStatus] = []
    public var maps: [RestoreMapStatus] = []
    /// The controllers that do not have the directory with the newest good backup.
    public var notSharedWith: [String] = []

    public init() {}

    public static let fields: [Field<ClusterBackupStatus>] = [
        Field("lastSuccessTime", \.lastSuccessTime, "When the newest good backup was completed."),
        Field("lastBackup", \.lastBackup, "The name of the newest good backup."),
        Field("revision", \.revision, "The revision of the newest good backup."),
        Field("size", \.size, "The size of the newest good backup."),
        Field("nextTime", \.nextTime, "When the next backup is due."),
        Field("kept", \.kept, "The number of good backups that are kept."),
        Field("failures", \.failures, "How many backups failed since the newest good one."),
        Field("lastError", \.lastError, "The error of the last failed backup."),
        Field(
            "recoverableFrom", \.recoverableFrom,
            "The earliest point in time that can be restored: the completion of the oldest good backup."),
        Field("recoverableTo", \.recoverableTo, "The latest point in time that can be restored."),
        Field("log", \.log, "The state of the change log."),
        Field("copies", \.copies, "The state of each copy in spec.backup.copies."),
        Field("maps", \.maps, "What each storage restores, by its last check."),
        Field(
            "notSharedWith", \.notSharedWith,
            "The controllers that do not have the directory with the newest good backup."),
    ]
}

extension EtcdClusterStatus {
    /// The phase for people: a complete copy that follows the source of a migration is a standby.
    public var shownPhase: ClusterPhase { phase == .restoring && isFollowing ? .standby : phase }

    /// Whether the cluster is a complete copy whose members receive the changes of a migration at private addresses.
    public var isFollowing: Bool { restore?.phase == .following }

    /// The client URL at which a member listens now.
    public func address(of member: MemberStatus) -> String {
        (isFollowing ? restore?.fence[member.name] : nil) ?? member.endpoint
    }
}
