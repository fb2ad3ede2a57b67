/// A recurring inspection of one cluster: what to check, how often, and the result.
public struct EtcdInspection: SpecifiedResource {
    public static let summary =
        "A recurring inspection of a cluster: of the health of its members, of the consistency of their data, or a "
        + "checkup for trouble ahead. Its findings have figures and remedies."
    public static let kind = Kind("EtcdInspection", plural: "etcdinspections", shortNames: ["ei"], reportsReady: true)

    @usableFromInline var parts: RecordParts<EtcdInspectionSpec, EtcdInspectionStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdInspectionSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdInspectionStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdInspection>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "What to check and how often.", required: true),
        Field("status", \.status, "The result, written by the controller."),
    ]

    public static let columns: [Column<EtcdInspection>] = [
        Column("Cluster", "The inspected cluster.") { record in .string(record.spec.clusterRef.name) },
        Column("Type", "The type of the inspection: Health, Consistency or Checkup.") { record in
            .string(record.spec.type.rawValue)
        },
        Column("Verdict", "The last verdict.") { record in .string(record.status.verdict.rawValue) },
        Column("Checked", "The time since the last run.", since: { record in record.status.lastRunTime }),
        Column("Findings", "The number of findings.", type: .integer) { record in
            .integer(Int64(record.status.findings.count))
        },
        .age,
        Column("Message", "The reason for the verdict, with figures.", wide: true) { record in
            .string(record.status.message)
        },
    ]

    /// Sets the interval and the timeout, whose defaults depend on the type.
    public mutating func applyDefaults() {
        let standard = InspectionSwitches()[spec.type]
        spec.interval = spec.interval ?? standard.interval
        spec.timeout = spec.timeout ?? standard.timeout
    }
}

public enum InspectionType: String, Choice {
    /// Whether every member serves, and whether the cluster has quorum.
    case health = "Health"
    /// Whether the members agree in revision, key count and hash.
    case consistency = "Consistency"
    /// Whether trouble is ahead, by a catalogue of checks that share one gathering of evidence.
    case checkup = "Checkup"
}

/// The desired state of an inspection.
public struct EtcdInspectionSpec: Structure {
    public var clusterRef = LocalReference()
    public var type = InspectionType.health
    /// The interval between two runs; the default depends on the type.
    public var interval: Duration?
    /// The time limit of one run; the default depends on the type.
    public var timeout: Duration?
    public var thresholds = InspectionThresholds()
    public var checks: [String: CheckSettings] = [:]
    public var historyLimit = 20
    public var suspend = false

    public init() {}

    public static let fields: [Field<EtcdInspectionSpec>] = [
        Field("clusterRef", \.clusterRef, "The cluster to inspect.", required: true, .immutable),
        Field("type", \.type, "What to check: Health, Consistency or Checkup.", required: true, .immutable),
        Field("interval", \.interval, "The interval between two runs.", .between(.seconds(1), .seconds(86400))),
        Field("timeout", \.timeout, "The time limit of one run.", .between(.milliseconds(100), .seconds(3600))),
        Field("thresholds", \.thresholds, "The limits beyond which a value is reported as a finding."),
        Field(
            "checks", \.checks, "The checks of a Checkup whose settings differ from their defaults, by name.",
            .atMost(100)),
        Field("historyLimit", \.historyLimit, "The number of history entries to keep.", .range(0...500)),
        Field("suspend", \.suspend, "Whether the inspection is suspended."),
    ]
}

public struct EtcdInspectionStatus: Structure {
    public var verdict = Verdict.unknown
    public var message = ""
    public var membersStarting: Bool?
    public var observedGeneration: Int64?
    public var lastRunTime: Timestamp?
    public var lastDuration: Duration?
    public var nextRunTime: Timestamp?
    /// The findings, most severe first.
    public var findings: [Finding] = []
    public var checks: [CheckResult] = []
    /// What fills the database, as a checkup found it last; nil before the first analysis.
    @Indirect public var keyspace: KeyspaceReport?
    /// Which keys are written, as a checkup found it last; nil before the first watch.
    public var writes: WriteReport?
    public var connections: [MemberConnections] = []
    public var evidence: [MemberEvidence] = []
    /// What the result is about; nil for a health inspection, and before the first probe.
    @Indirect public var subject: InspectionSubject?
    /// Counts the last runs by their verdicts, newest first; what the runs found is in the journal.
    public var history: [InspectionHistoryEntry] = []
    public var conditions: [Condition] = []

    public init() {}

    public static let fields: [Field<EtcdInspectionStatus>] = [
        Field("verdict", \.verdict, "The verdict."),
        Field("message", \.message, "The reason for the verdict, with figures."),
        Field("membersStarting", \.membersStarting, "True if the last run has found members that still start."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last applied."),
        Field("lastRunTime", \.lastRunTime, "When the last run ended."),
        Field("lastDuration", \.lastDuration, "How long the last run took."),
        Field("nextRunTime", \.nextRunTime, "When the next run is due."),
        Field("findings", \.findings, "The findings, most severe first."),
        Field("checks", \.checks, "The results of the checks of a Checkup."),
        Field("keyspace", indirect: \._keyspace, "What fills the database, as a Checkup found it last."),
        Field("writes", \.writes, "Which keys are written, as a Checkup found it last."),
        Field(
            "connections", \.connections,
            "The client connections of each member of a Local cluster, as the last run of a Checkup found them."),
        Field("evidence", \.evidence, "The observation of each member."),
        Field(
            "subject", indirect: \._subject,
            "The cluster and the members that a comparison or a Checkup has judged. When they change, the verdict is "
                + "Unknown until the next run."),
        Field(
            "history", \.history,
            "Earlier verdicts, newest first; consecutive runs with the same verdict and severity are one entry."),
        Field("conditions", \.conditions, "The conditions of the inspection.", .keyed(by: "type")),
    ]
}

/// Consecutive runs with the same verdict.
public struct InspectionHistoryEntry: Structure {
    /// When the first of these runs ended.
    public var since = Timestamp(secondsSinceEpoch: 0)
    public var until = Timestamp(secondsSinceEpoch: 0)
    public var runs: Int64 = 1
    public var verdict = Verdict.unknown
    public var message = ""

    public init() {}

    public init(verdict: Verdict, message: String, at time: Timestamp) {
        self.verdict = verdict
        self.message = message
        since = time.wholeSeconds
        until = time.wholeSeconds
    }

    public static let fields: [Field<InspectionHistoryEntry>] = [
        Field("since", \.since, "When the first of these runs ended."),
        Field("until", \.until, "When the last of these runs ended."),
        Field("runs", \.runs, "The number of runs."),
        Field("verdict", \.verdict, "The verdict."),
        Field("message", \.message, "The reason for the verdict of the last run, with figures."),
    ]
}

extension [InspectionHistoryEntry] {
    /// Adds the verdict of a run: to the newest entry if it is the same, else as a new first entry.
    ///
    /// Keeps at most `limit` entries. Another severity begins an entry too, so that no message replaces a worse one.
    public mutating func record(
        _ verdict: Verdict, _ message: String, at time: Timestamp, limit: Int, hasOtherSeverity: Bool = false
    ) {
        if let first, first.verdict == verdict, !hasOtherSeverity {
            self[0].until = time.wholeSeconds
            self[0].runs += 1
            self[0].message = message
        } else {
            insert(InspectionHistoryEntry(verdict: verdict, message: message, at: time), at: 0)
        }
        if count > limit { removeLast(count - limit) }
    }
}
