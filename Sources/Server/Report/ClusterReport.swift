public import Model

public struct ClusterReport: Structure {
    public var namespace = ""
    public var name = ""
    public var labels: [String: String] = [:]
    /// The overall state: the worst of the phase, the verdicts and the findings.
    public var state = ReportState.unknown
    /// The phase from the cluster's status; `Unknown` if the status is stale.
    public var phase = ClusterPhase.unknown
    public var message = ""
    /// Empty unless the cluster is retired.
    public var successor: String = ""
    /// Whether Lodestone runs the members (`Local`) or only observes them (`Imported`).
    public var provider = Provider.local
    /// Whether `spec.paused` is set: the controller makes no changes to the cluster.
    public var paused = false
    public var version = ""
    public var leader = ""
    public var revision: Int64?
    public var dbSize: ByteCount?
    /// The size at which the cluster rejects writes; nil if the members of an Imported cluster do not show it.
    public var quota: ByteCount?
    public var votingMembers = 0
    public var readyMembers = 0
    public var observedTime: Timestamp?
    public var isStale = false
    public var members: [MemberReport] = []
    public var learners: [MemberReport] = []
    public var inspections: [InspectionReport] = []
    public var backup = BackupReport()
    public var loss: PossibleLoss = PossibleLoss()
    /// The result of the last trial restore; nil if there was none and none is scheduled.
    public var drill: DrillReport?
    public var gateways: [GatewaySummary] = []
    /// The findings, most severe first.
    public var findings: [ReportedFinding] = []

    public init() {}

    /// The name, with its namespace unless that is `default`.
    public var displayName: String { Self.displayName(name, in: namespace) }

    static func displayName(_ name: String, in namespace: String) -> String {
        namespace == "default" || namespace.isEmpty ? name : "\(namespace)/\(name)"
    }

    public static let fields: [Field<ClusterReport>] = [
        Field("namespace", \.namespace, "The cluster's namespace."),
        Field("name", \.name, "The cluster's name."),
        Field("labels", \.labels, "The cluster's labels."),
        Field("state", \.state, "The overall state: Critical, Unknown, Attention, OK, Hibernated or Retired."),
        Field("phase", \.phase, "The phase from the cluster's status; Unknown if the status is stale."),
        Field("message", \.message, "The message of the condition Ready."),
        Field("successor", \.successor, "The cluster that serves the clients now; missing unless this one is retired."),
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
        Field("loss", \.loss, "What the cluster would lose if all its members failed now."),
        Field(
            "drill", \.drill, "The result of the last trial restore; missing if there was none and none is scheduled."),
        Field("gateways", \.gateways, "The gateways in front of the cluster."),
        Field("findings", \.findings, "The findings, most severe first."),
    ]
}

public struct MemberReport: Structure {
    /// The member's entry in the cluster's status.
    public var status = MemberStatus()
    /// How many raft entries it is behind the most advanced member; nil if it does not serve or its index is unknown.
    public var lag: Int64?
    public var revisionDiffers: Bool?
    public var keysDiffer: Bool?
    public var areKeysStale: Bool?

    public init() {}

    /// Creates the report of a member; `newest` is the highest raft index of all members.
    public init(_ status: MemberStatus, newest: Int64?) {
        self.status = status
        // The status keeps the last figures of a member that does not answer; its present lag is unknown.
        guard status.phase == .running, status.figuresTime == nil else { return }
        lag = newest.flatMap { newest in status.raftAppliedIndex.map { max(0, newest - $0) } }
    }

    /// Creates the report of a member of `spec.learners`; its lag counts only if the status is recent.
    init(learner: MemberStatus, isCurrent: Bool) { (status, lag) = (learner, isCurrent ? learner.lag?.entries : nil) }

    /// The report with the marks of its revision and its key count.
    package func marked(by differences: MemberDifferences) -> MemberReport {
        var report: MemberReport = self
        (report.revisionDiffers, report.keysDiffer) = (
            differences.revisionDiffers(at: status), differences.keysDiffer(at: status)
        )
        report.status.keyCount = differences.newestCount(of: status)
        report.areKeysStale = report.status.keyCount.map {
            $0.isStale(at: differences.now) || status.figuresTime != nil
        }
        return report
    }

    /// The fields: those of the member's status, the lag, and the marks.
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
        Field(
            "revisionDiffers", \.revisionDiffers,
            "Whether the last comparison found another revision; missing if unknown."),
        Field("keys", \.status.keys, "The number of the member's keys at keysTime."),
        Field(
            "keysRevision", \.status.keysRevision,
            "The revision of that count; missing if etcd's gauge gave it."),
        Field("keysTime", \.status.keysTime, "When that count was last known to hold."),
        Field("keysStale", \.areKeysStale, "Whether that count is older than a minute, or the member is silent."),
        Field(
            "keysDiffer", \.keysDiffer,
            "Whether it differs from the other counts at its revision; missing without such counts."),
        Field(
            "figuresTime", \.status.figuresTime,
            "The time of the revision and the sizes, if the member no longer answers."),
        Field("lag", \.lag, "How many raft entries the member is behind the most advanced one."),
        Field("restarts", \.status.restarts, "How many times the process was restarted."),
        Field("message", \.status.message, "The reason for the phase."),
    ]
}

extension MemberStatus {
    /// The status of a member that has not been observed since a time.
    func unobserved(since time: Timestamp?) -> MemberStatus {
        var status: MemberStatus = self
        if revision != nil { status.figuresTime = figuresTime ?? time }
        return status
    }

    /// The status of a stopped member with the figures of its last backup, where they are newer than its own.
    func stopped(after backup: EtcdBackupStatus?) -> MemberStatus {
        var status: MemberStatus = self
        if let backup, let saved = backup.revision, let time = backup.startTime {
            // The backup shows only that its own member has reached the revision.
            if backup.member == name { status.revision = max(saved, revision ?? saved) }
            if let count = backup.keys, keysRevision.map({ $0 < saved }) ?? (keysTime ?? time <= time) {
                status.keyCount = KeyCount(count, at: saved, time: time)
            }
        }
        return status
    }
}

public struct InspectionReport: Structure {
    /// The name of the EtcdInspection; empty if it does not exist yet.
    public var name = ""
    public var type = InspectionType.health
    /// The present verdict; `Unknown` if the last run is too long ago.
    public var verdict = Verdict.unknown
    public var lastVerdict = Verdict.unknown
    public var time: Timestamp?
    public var age: Duration?
    public var interval: Duration?
    public var isStale = false
    public var message = ""
    public var comparison: LastComparison?

    public init() {}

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
        Field(
            "comparison", \.comparison,
            "The last comparison of the members' values, which can be older than the last run."),
    ]
}

public struct BackupReport: Structure {
    public var isScheduled = false
    /// The source of a standby, which needs no backups of its own; empty for other clusters.
    public var standbyOf: String = ""
    public var name = ""
    public var time: Timestamp?
    public var age: Duration?
    public var revision: Int64?
    public var size: ByteCount?
    public var kept = 0
    public var location: String = ""
    public var nextTime: Timestamp?
    public var lock: LockReport?
    public var isOverdue = false
    public var running = ""
    public var recoverableFrom: Timestamp?
    public var recoverableTo: Timestamp?
    public var isLogged = false
    public var loggedFrom: Timestamp?
    public var isUnchecked: Bool = false
    public var earlierSpans: [RestoreSpan] = []
    public var gaps: [RestoreGap] = []
    public var copies: [BackupCopyReport] = []

    public init() {}

    public static let fields: [Field<BackupReport>] = [
        Field("scheduled", \.isScheduled, "Whether scheduled backups are enabled."),
        Field("standbyOf", \.standbyOf, "The source of a standby, which needs no backups of its own."),
        Field("name", \.name, "The name of the newest good backup."),
        Field("time", \.time, "When the newest good backup was completed."),
        Field("age", \.age, "The time since the newest good backup."),
        Field("revision", \.revision, "The revision of the newest good backup."),
        Field("size", \.size, "The size of the newest good backup."),
        Field("kept", \.kept, "The number of good backups that are kept."),
        Field("location", \.location, "The storage to which new backups go; missing until it has one."),
        Field("nextTime", \.nextTime, "When the next backup is due."),
        Field("lock", \.lock, "What object lock protects; missing if the newest good backup has no lock."),
        Field("overdue", \.isOverdue, "Whether the next backup is overdue."),
        Field("running", \.running, "The name of the backup that is running."),
        Field("recoverableFrom", \.recoverableFrom, "The earliest point in time that can be restored."),
        Field("recoverableTo", \.recoverableTo, "The latest point in time that can be restored."),
        Field("logged", \.isLogged, "Whether changes between backups are recorded in a change log."),
        Field(
            "loggedFrom", \.loggedFrom,
            "The start of the period in which the change log allows a restore to any point in time."),
        Field("unchecked", \.isUnchecked, "Whether the storage cannot be checked, so that no time is promised."),
        Field(
            "earlierSpans", \.earlierSpans, "Other periods in which any point in time can be restored, oldest first."),
        Field("gaps", \.gaps, "The periods that cannot be restored, with their causes, oldest first."),
        Field("copies", \.copies, "The copies in further storages."),
    ]
}

/// A finding in the report, with the inspection that found it.
public struct ReportedFinding: Structure {
    public var finding = Finding()
    /// The EtcdInspection that found it; empty if the report itself did.
    public var inspection = ""
    /// The code of the cluster's finding that explains this one; nil if it stands for itself.
    public var cause: FindingCode?
    /// The entry of the spec that accepts the finding or its cause; nil if the finding counts.
    public var accepted: FindingAcceptance?
    /// Why the finding counts although the spec lists it; empty otherwise.
    public var acceptanceLapse: String = ""

    public init() {}

    /// Creates a reported finding; `inspection` names the EtcdInspection that found it.
    public init(_ finding: Finding, by inspection: String = "") {
        self.finding = finding
        self.inspection = inspection
        if finding.isUnconfirmed {
            self.finding.message += "; these are earlier figures, which the last run did not confirm"
        }
    }

    public var severity: Severity { finding.severity }

    public var isAccepted: Bool { accepted != nil }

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
        Field("cause", \.cause, "The code of the finding that explains this one; missing if none does."),
        Field("accepted", \.accepted, "The entry of spec.acceptedFindings; missing if the finding counts."),
        Field("acceptanceLapse", \.acceptanceLapse, "Why the finding counts although spec.acceptedFindings lists it."),
    ]
}
