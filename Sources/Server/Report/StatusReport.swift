public import Model

/// The overall state of a cluster or migration; `Unknown` is a state of its own and never counts as OK.
public enum ReportState: String, Choice {
    /// A problem needs action now.
    case critical = "Critical"
    /// The state could not be determined: there is no observation, or none that is recent.
    case unknown = "Unknown"
    /// The cluster works, but a problem needs attention.
    case attention = "Attention"
    /// All checks passed recently.
    case ok = "OK"
    /// The members are stopped on request, so nothing is checked.
    case hibernated = "Hibernated"

    /// The severity that the state counts as for `--fail-on`.
    public var severity: Severity? {
        switch self {
        case .critical: .critical
        case .unknown, .attention: .warning
        case .ok, .hibernated: nil
        }
    }
}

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

    /// Whether any finding, cluster or migration reaches a severity.
    public func hasFindings(from severity: Severity) -> Bool {
        findings.contains { $0.severity >= severity }
            || migrations.contains { $0.state.severity.map { $0 >= severity } ?? false }
            || clusters.contains { cluster in
                cluster.state.severity.map { $0 >= severity } ?? false
                    || cluster.findings.contains { $0.severity >= severity }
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
    public var members = 0
    /// The number of voting members that serve requests; members with a stale status do not count.
    public var serving = 0
    public var criticalFindings = 0
    public var warningFindings = 0
    public var infoFindings = 0

    public init() {}

    /// Creates the summary of clusters, of migrations and of findings that belong to neither.
    ///
    /// A finding that another one explains is not counted.
    init(_ reports: [ClusterReport], _ migrations: [MigrationReport], _ others: [Finding]) {
        let all: [ReportedFinding] = reports.flatMap(\.findings) + migrations.compactMap(\.finding)
        let findings = all.filter { $0.cause == nil } + others.map { ReportedFinding($0) }
        clusters = reports.count
        ok = reports.count { $0.state == .ok }
        attention = reports.count { $0.state == .attention }
        critical = reports.count { $0.state == .critical }
        unknown = reports.count { $0.state == .unknown }
        hibernated = reports.count { $0.state == .hibernated }
        members = reports.reduce(0) { $0 + ($1.state == .hibernated ? 0 : $1.votingMembers) }
        serving = reports.reduce(0) { $0 + ($1.isStale ? 0 : $1.readyMembers) }
        criticalFindings = findings.count { $0.severity == .critical }
        warningFindings = findings.count { $0.severity == .warning }
        infoFindings = findings.count { $0.severity == .info }
    }

    public static let fields: [Field<FleetSummary>] = [
        Field("clusters", \.clusters, "The number of clusters."),
        Field("ok", \.ok, "The number of clusters in state OK."),
        Field("attention", \.attention, "The number of clusters in state Attention."),
        Field("critical", \.critical, "The number of clusters in state Critical."),
        Field("unknown", \.unknown, "The number of clusters in state Unknown."),
        Field("hibernated", \.hibernated, "The number of clusters in state Hibernated."),
        Field("members", \.members, "The number of voting members."),
        Field(
            "serving", \.serving,
            "The number of voting members that serve requests; members with a stale status do not count."),
        Field(
            "criticalFindings", \.criticalFindings, "The number of findings that need action now, without consequences."
        ),
        Field(
            "warningFindings", \.warningFindings, "The number of findings that need attention, without consequences."),
        Field("infoFindings", \.infoFindings, "The number of findings for information."),
    ]
}
