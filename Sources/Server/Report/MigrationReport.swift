import Inspectors
public import Model

/// One migration in the report: one that is under way or needs attention.
public struct MigrationReport: Structure {
    public var namespace = ""
    public var name = ""
    public var source = ""
    public var destination = ""
    public var method = MigrationMethod.exact
    public var state = ReportState.unknown
    public var phase = MigrationPhase.preflight
    public var lagRevisions: Int64?
    public var verdict: MigrationVerdict?
    public var comparedTime: Timestamp?
    public var message = ""
    /// The problem of the migration; nil if it has none.
    public var finding: ReportedFinding?

    public init() {}

    /// Creates the report of a migration for a given time.
    public init(_ migration: EtcdMigration, at now: Timestamp) {
        let status = migration.status
        namespace = migration.metadata.namespace
        name = migration.metadata.name
        source = migration.spec.sourceRef.name
        destination = migration.spec.destinationRef.name
        method = migration.spec.method
        phase = status.phase
        lagRevisions = status.phase.isOver ? nil : status.lagRevisions
        verdict = status.proof?.verdict
        comparedTime = status.proof?.time
        let judge: MigrationJudge = MigrationJudge(migration, at: now)
        message = judge.message
        state = judge.state
        finding = judge.finding.map { ReportedFinding($0) }
    }

    /// The findings that say that a cluster does not serve.
    private static let outages: Set<FindingCode> = [.clusterQuorumLost, .quorumLost, .clusterUnreachable]

    /// The report with the cause of its finding, if that is an outage of an end, or a write to the retired one.
    func explained(by clusters: [ClusterReport], of migration: EtcdMigration, at now: Timestamp) -> MigrationReport {
        let hasLateWrites: Bool = MigrationJudge(migration, at: now).hasLateWrites
        guard finding?.severity == .warning && !phase.isOver || hasLateWrites else { return self }
        let ends = clusters.filter {
            $0.namespace == namespace && ($0.name == source || $0.name == destination)
        }
        var report = self
        let causes: Set<FindingCode> = hasLateWrites ? [.retiredClusterChanged] : Self.outages
        report.finding?.cause = ends.flatMap(\.findings).map(\.finding.code).first { causes.contains($0) }
        return report
    }

    public static let fields: [Field<MigrationReport>] = [
        Field("namespace", \.namespace, "The namespace."),
        Field("name", \.name, "The name."),
        Field("source", \.source, "The cluster that the data comes from."),
        Field("destination", \.destination, "The cluster that the data goes to."),
        Field("method", \.method, "The method by which the data is moved."),
        Field("state", \.state, "The overall state: Critical, Unknown, Attention or OK."),
        Field("phase", \.phase, "The phase of the migration."),
        Field("lagRevisions", \.lagRevisions, "How many revisions the destination is behind."),
        Field("verdict", \.verdict, "The verdict of the last comparison of source and destination."),
        Field("comparedTime", \.comparedTime, "When source and destination were last compared."),
        Field("message", \.message, "The progress, or what delays it."),
        Field("finding", \.finding, "The problem of the migration, with its remedy; missing if it has none."),
    ]

    /// Whether the report shows the migration: it is under way, or it ended with a problem.
    var isNews: Bool { !phase.isOver || state != .ok }
}
