public import Model

/// The state of the fleet at one time, built from records only.
public struct StatusReport: Structure {
    public var time = Timestamp(secondsSinceEpoch: 0)
    public var summary = FleetSummary()
    /// Findings about the controller and its machine, which belong to no cluster.
    public var findings: [Finding] = []
    public var selfBackup: SelfBackupReport?
    /// The clusters, most severe state first.
    public var clusters: [ClusterReport] = []
    public var migrations: [MigrationReport] = []

    public init() {}

    public static let fields: [Field<StatusReport>] = [
        Field("time", \.time, "The time of the report."),
        Field("summary", \.summary, "The number of clusters, members and findings by state."),
        Field("findings", \.findings, "Findings about the controller and its machine, which belong to no cluster."),
        Field("selfBackup", \.selfBackup, "The controller's own backup; missing in a report on a part of the fleet."),
        Field("clusters", \.clusters, "The clusters, most severe state first."),
        Field("migrations", \.migrations, "Migrations that are under way or need attention."),
    ]

    /// Whether a cluster, a migration or a finding that is not accepted reaches a severity.
    public func hasFindings(from severity: Severity) -> Bool {
        findings.contains { $0.severity >= severity }
            || migrations.contains { $0.state.severity.map { $0 >= severity } ?? false }
            || clusters.contains { cluster in
                cluster.state.severity.map { $0 >= severity } ?? false
                    || cluster.findings.contains { $0.severity >= severity && !$0.isAccepted }
            }
    }
}

/// The number of clusters, members and findings by state.
public struct FleetSummary: Structure {
    public var clusters = 0
    public var ok = 0
    public var attention = 0
    public var critical = 0
    /// The number of clusters in state Unknown.
    public var unknown = 0
    public var hibernated = 0
    public var retired: Int = 0
    public var members = 0
    /// The number of voting members that serve requests; members with a stale status do not count.
    public var serving = 0
    public var criticalFindings = 0
    public var warningFindings = 0
    public var infoFindings = 0
    public var acceptedFindings: Int = 0

    public init() {}

    /// Creates the summary of clusters, of migrations and of findings that belong to neither.
    ///
    /// A finding that another one explains is not counted.
    init(_ reports: [ClusterReport], _ migrations: [MigrationReport], _ others: [Finding]) {
        clusters = reports.count
        for report in reports {
            switch report.state {
            case .ok: ok += 1
            case .attention: attention += 1
            case .critical: critical += 1
            case .unknown: unknown += 1
            case .hibernated: hibernated += 1
            case .retired: retired += 1
            }
            if report.state != .hibernated, report.successor.isEmpty {
                members += report.votingMembers
                if !report.isStale { serving += report.readyMembers }
            }
            for finding in report.findings where finding.cause == nil {
                if finding.isAccepted { acceptedFindings += 1 } else { count(finding.severity) }
            }
        }
        for finding in migrations.compactMap(\.finding) where finding.cause == nil { count(finding.severity) }
        for finding in others { count(finding.severity) }
    }

    private mutating func count(_ severity: Severity) {
        switch severity {
        case .critical: criticalFindings += 1
        case .warning: warningFindings += 1
        case .info: infoFindings += 1
        }
    }

    public static let fields: [Field<FleetSummary>] = [
        Field("clusters", \.clusters, "The number of clusters."),
        Field("ok", \.ok, "The number of clusters in state OK."),
        Field("attention", \.attention, "The number of clusters in state Attention."),
        Field("critical", \.critical, "The number of clusters in state Critical."),
        Field("unknown", \.unknown, "The number of clusters in state Unknown."),
        Field("hibernated", \.hibernated, "The number of clusters in state Hibernated."),
        Field("retired", \.retired, "The number of clusters in state Retired."),
        Field("members", \.members, "The number of voting members, without those of hibernated and retired clusters."),
        Field(
            "serving", \.serving,
            "The number of voting members that serve requests; members with a stale status do not count."),
        Field(
            "criticalFindings", \.criticalFindings, "The number of findings that need action now, without consequences."
        ),
        Field(
            "warningFindings", \.warningFindings, "The number of findings that need attention, without consequences."),
        Field("infoFindings", \.infoFindings, "The number of findings for information."),
        Field("acceptedFindings", \.acceptedFindings, "The number of accepted findings, which the others leave out."),
    ]
}
