public import Model

/// One cluster in the report.
public struct ClusterReport: Structure {
    /// The namespace.
    public var namespace = ""
    /// The name.
    public var name = ""
    /// The labels of the record.
    public var labels: [String: String] = [:]
    /// The overall state: the worst of the phase, the verdicts and the findings.
    public var state = ReportState.unknown
    /// The phase from the cluster's status; `Unknown` if the status is stale.
    public var phase = ClusterPhase.unknown
    /// The message of the condition Ready.
    public var message = ""
    /// Whether Lodestone runs the members (`Local`) or only observes them (`Imported`).
    public var provider = Provider.local
    /// Whether `spec.paused` is set: the controller makes no changes to the cluster.
    public var paused = false
    /// The etcd version.
    public var version = ""
    /// The member that is the leader.
    public var leader = ""
    /// The newest revision observed.
    public var revision: Int64?
    /// The size of the largest database of its members.
    public var dbSize: ByteCount?
    /// The size at which the cluster rejects writes; nil if the members of an Imported cluster do not show it.
    public var quota: ByteCount?
    /// The number of voting members.
    public var votingMembers = 0
    /// The number of voting members that served requests when last observed.
    public var readyMembers = 0
    /// When the members were last observed.
    public var observedTime: Timestamp?
    /// Whether the last observation is too old to rely on.
    public var isStale = false
    /// The members.
    public var members: [MemberReport] = []
    /// The members of `spec.learners`.
    public var learners: [MemberReport] = []
    /// The inspections with their verdicts.
    public var inspections: [InspectionReport] = []
    /// The state of backups.
    public var backup = BackupReport()
    /// The result of the last trial restore; nil if there was none and none is scheduled.
    public var drill: DrillReport?
    /// The gateways in front of the cluster.
    public var gateways: [GatewaySummary] = []
    /// The findings, most severe first.
    public var findings: [ReportedFinding] = []

    /// Creates an empty report.
    public init() {}

    /// The name, with its namespace unless that is `default`.
    public var displayName: String { namespace == "default" || namespace.isEmpty ? name : "\(namespace)/\(name)" }

    /// The fields.
    public static let fields: [Field<ClusterReport>] = [
        Field("namespace", \.namespace, "The cluster's namespace."),
        Field("name", \.name, "The cluster's name."),
        Field("labels", \.labels, "The cluster's labels."),
        Field("state", \.state, "The overall state: Critical, Unknown, Attention or OK."),
        Field("phase", \.phase, "The phase from the cluster's status; Unknown if the status is stale."),
        Field("message", \.message, "The message of the condition Ready."),
        Field("provider", \.provider, "Whether Lodestone runs the members (Local) or only observes them (Imported)."),
        Field("paused", \.paused, "Whether spec.paused is set: the controller makes no changes to the cluster."),
        Field("version", \.version, "The etcd version."),
        Field("leader", \.leader, "The member that is the leader."),
        Field("revision", \.revision, "The newest revision observed."),
        Field("dbSize", \.dbSize, "The size of the largest database of its members."),
        Field("quota", \.quota, "The size at which the cluster rejects writes; missing if it is unknown."),
        Field("votingMembers", \.votingMembers, "The number of voting members."),
        Field("readyMembers", \.readyMembers, "The number of voting members that served requests when last observed."),
        Field("observedTime", \.observedTime, "When the members were last observed."),
        Field("stale", \.isStale, "Whether the last observation is too old to rely on."),
        Field("members", \.members, "The members."),
        Field("learners", \.learners, "The members of spec.learners; a lag that is unknown is missing."),
        Field("inspections", \.inspections, "The inspections with their verdicts."),
        Field("backup", \.backup, "The state of backups."),
        Field(
            "drill", \.drill, "The result of the last trial restore; missing if there was none and none is scheduled."),
        Field("gateways", \.gateways, "The gateways in front of the cluster."),
        Field("findings", \.findings, "The findings, most severe first."),
    ]
}

/// One member in the report.
public struct MemberReport: Structure {
    /// The member's entry in the cluster's status.
    public var status = MemberStatus()
    /// How many raft entries it is behind the most advanced member; nil if it does not serve or its index is unknown.
    public var lag: Int64?

    /// Creates an empty report.
    public init() {}

    /// Creates the report of a member; `newest` is the highest raft index of all members.
    public init(_ status: MemberStatus, newest: Int64?) {
        self.status = status
        // The status keeps the last figures of a member that does not answer; its present lag is unknown.
        guard status.phase == .running else { return }
        lag = newest.flatMap { newest in status.raftAppliedIndex.map { max(0, newest - $0) } }
    }

    /// Creates the report of a member of `spec.learners`; its lag counts only if the status is recent.
    init(learner: MemberStatus, isCurrent: Bool) { (status, lag) = (learner, isCurrent ? learner.lag?.entries : nil) }

    /// The fields: those of the member's status, and the lag.
    public static let fields: [Field<MemberReport>] = [
        Field("name", \.status.name, "The member's name."),
        Field("id", \.status.id, "The member ID that etcd assigned."),
        Field("role", \.status.role, "The member's role in the cluster: Leader, Follower, Learner or Unknown."),
        Field("phase", \.status.phase, "The member's phase."),
        Field("version", \.status.version, "The member's etcd version."),
        Field("endpoint", \.status.endpoint, "The member's client URL."),
        Field("dbSize", \.status.dbSize, "The size of the database file."),
        Field("dbSizeInUse", \.status.dbSizeInUse, "The part of the database file that is in use."),
        Field("revision", \.status.revision, "The member's revision."),
        Field("lag", \.lag, "How many raft entries the member is behind the most advanced one."),
        Field("restarts", \.status.restarts, "How many times the process was restarted."),
        Field("message", \.status.message, "The reason for the phase."),
    ]
}

/// One inspection in the report.
public struct InspectionReport: Structure {
    /// The name of the EtcdInspection; empty if it does not exist yet.
    public var name = ""
    /// The type: health or consistency.
    public var type = InspectionType.health
    /// The present verdict; `Unknown` if the last run is too long ago.
    public var verdict = Verdict.unknown
    /// The verdict of the last run, regardless of its age.
    public var lastVerdict = Verdict.unknown
    /// When the inspection last ran.
    public var time: Timestamp?
    /// The time since the last run.
    public var age: Duration?
    /// The interval between two runs.
    public var interval: Duration?
    /// Whether the next run is overdue.
    public var isStale = false
    /// The reason for the verdict, with figures.
    public var message = ""

    /// Creates an empty report.
    public init() {}

    /// The fields.
    public static let fields: [Field<InspectionReport>] = [
        Field("name", \.name, "The name of the EtcdInspection."),
        Field("type", \.type, "The type of the inspection: Health or Consistency."),
        Field("verdict", \.verdict, "The present verdict; Unknown if the last run is too long ago."),
        Field("lastVerdict", \.lastVerdict, "The verdict of the last run, regardless of its age."),
        Field("time", \.time, "When the inspection last ran."),
        Field("age", \.age, "The time since the last run."),
        Field("interval", \.interval, "The interval between two runs."),
        Field("stale", \.isStale, "Whether the next run is overdue."),
        Field("message", \.message, "The reason for the verdict, with figures."),
    ]
}

/// The backups of a cluster in the report.
public struct BackupReport: Structure {
    /// Whether scheduled backups are enabled.
    public var isScheduled = false
    /// The source of a standby, which needs no backups of its own; empty for other clusters.
    public var standbyOf: String = ""
    /// The name of the newest good backup.
    public var name = ""
    /// When the newest good backup was completed.
    public var time: Timestamp?
    /// The time since then.
    public var age: Duration?
    /// The revision of the newest good backup.
    public var revision: Int64?
    /// The size of the newest good backup.
    public var size: ByteCount?
    /// The number of good backups that are kept.
    public var kept = 0
    /// When the next backup is due.
    public var nextTime: Timestamp?
    /// Whether the next backup is overdue.
    public var isOverdue = false
    /// The name of the backup that is running.
    public var running = ""
    /// The earliest point in time that can be restored.
    public var recoverableFrom: Timestamp?
    /// The latest point in time that can be restored.
    public var recoverableTo: Timestamp?
    /// Whether changes between backups are recorded in a change log.
    public var isLogged = false
    /// The start of the period in which the change log allows a restore to any point in time.
    public var loggedFrom: Timestamp?

    /// Creates an empty report.
    public init() {}

    /// The fields.
    public static let fields: [Field<BackupReport>] = [
        Field("scheduled", \.isScheduled, "Whether scheduled backups are enabled."),
        Field("standbyOf", \.standbyOf, "The source of a standby, which needs no backups of its own."),
        Field("name", \.name, "The name of the newest good backup."),
        Field("time", \.time, "When the newest good backup was completed."),
        Field("age", \.age, "The time since the newest good backup."),
        Field("revision", \.revision, "The revision of the newest good backup."),
        Field("size", \.size, "The size of the newest good backup."),
        Field("kept", \.kept, "The number of good backups that are kept."),
        Field("nextTime", \.nextTime, "When the next backup is due."),
        Field("overdue", \.isOverdue, "Whether the next backup is overdue."),
        Field("running", \.running, "The name of the backup that is running."),
        Field("recoverableFrom", \.recoverableFrom, "The earliest point in time that can be restored."),
        Field("recoverableTo", \.recoverableTo, "The latest point in time that can be restored."),
        Field("logged", \.isLogged, "Whether changes between backups are recorded in a change log."),
        Field(
            "loggedFrom", \.loggedFrom,
            "The start of the period in which the change log allows a restore to any point in time."),
    ]
}

/// A finding in the report, with the inspection that found it.
public struct ReportedFinding: Structure {
    /// The finding.
    public var finding = Finding()
    /// The EtcdInspection that found it; empty if the report itself did.
    public var inspection = ""
    /// The code of the cluster's finding that explains this one; nil if it stands for itself.
    public var cause: FindingCode?

    /// Creates an empty finding.
    public init() {}

    /// Creates a reported finding; `inspection` names the EtcdInspection that found it.
    public init(_ finding: Finding, by inspection: String = "") {
        self.finding = finding
        self.inspection = inspection
        if finding.isUnconfirmed {
            self.finding.message += "; these are earlier figures, which the last run did not confirm"
        }
    }

    /// The severity of the finding.
    public var severity: Severity { finding.severity }

    /// The steps of the remedy; a reader gets them from the field `remedy`.
    private var steps: [Remedy.Step] {
        get { finding.remedySteps.steps }
        set {}
    }

    /// The fields: those of a finding, and the inspection.
    public static let fields: [Field<ReportedFinding>] = [
        Field("code", \.finding.code, "The type of finding, for programs; it does not change between versions."),
        Field("severity", \.finding.severity, "The severity: Critical, Warning or Info."),
        Field("members", \.finding.members, "The affected members."),
        Field("message", \.finding.message, "The problem, with figures."),
        Field("remedy", \.finding.remedy, "The remedy: a command, or one step."),
        Field("steps", \.steps, "The remedy as data: texts, and commands as lists of arguments."),
        Field("since", \.finding.since, "Since when the problem has been reported without interruption."),
        Field("inspection", \.inspection, "The EtcdInspection that found it; empty if the report itself did."),
        Field("cause", \.cause, "The code of the cluster's finding that explains this one; missing if none does."),
    ]
}
