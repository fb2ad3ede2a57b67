import Inspectors
public import Model

/// The records that a report is built from, read at about the same time.
public struct FleetRecords: Sendable {
    public var clusters: [EtcdCluster]
    /// Inspections; the report leaves out those of other clusters.
    public var inspections: [EtcdInspection]
    /// Backups; the report leaves out those of other clusters.
    public var backups: [EtcdBackup]
    public var migrations: [EtcdMigration]
    /// Gateways; the report leaves out those of other clusters.
    public var gateways: [EtcdGateway]
    /// Rollouts over many clusters; their findings belong to the clusters that hold them up.
    public var rollouts: [EtcdRollout] = []
    /// Findings about the controller and its machine.
    public var findings: [Finding]
    /// The controller's finding that keeps it from storing records; a report on a part of the fleet has it too.
    ///
    /// It is `StatusNotStored` if the reader may not see that finding.
    public var storeTrouble: FindingCode?
    /// Nil for a part of the fleet.
    public var selfBackup: SelfBackupReport?
    /// The clusters and migrations, as `namespace/name`, whose records have a word that the reader does not know.
    private var partlyUnknown: Set<String> = []

    public init(
        clusters: [EtcdCluster] = [], inspections: [EtcdInspection] = [], backups: [EtcdBackup] = [],
        migrations: [EtcdMigration] = [], gateways: [EtcdGateway] = [], findings: [Finding] = []
    ) {
        self.clusters = clusters
        self.inspections = inspections
        self.backups = backups
        self.migrations = migrations
        self.gateways = gateways
        self.findings = findings
        storeTrouble = Self.storeTrouble(among: findings)
    }

    /// Creates the records of a report on all clusters.
    ///
    /// Clusters of trial restores are left out, because they exist only for the test of a backup; so are migrations
    /// between clusters that are not in the report. The findings of a gateway whose cluster was deleted join `findings`.
    public static func ofFleet(
        clusters: [EtcdCluster], inspections: [EtcdInspection], backups: [EtcdBackup], migrations: [EtcdMigration],
        gateways: [EtcdGateway] = [], findings: [Finding]
    ) -> FleetRecords {
        // Copying thousands of records takes a tenth of the time of a report.
        let shown = clusters.contains(where: \.isDrill) ? clusters.filter { !$0.isDrill } : clusters
        let alone = gateways.filter { $0.status.conditions[.ready]?.reason == "ClusterMissing" }
        return FleetRecords(
            clusters: shown, inspections: inspections, backups: backups,
            migrations: between(shown, migrations), gateways: gateways,
            findings: findings + alone.flatMap(\.status.findings))
    }

    public static func between(_ clusters: [EtcdCluster], _ migrations: [EtcdMigration]) -> [EtcdMigration] {
        guard !migrations.isEmpty else { return [] }
        let names = Set(clusters.map { "\($0.metadata.namespace)/\($0.metadata.name)" })
        return migrations.filter { migration in
            [migration.spec.sourceRef, migration.spec.destinationRef].contains {
                names.contains("\(migration.metadata.namespace)/\($0.name)")
            }
        }
    }

    public func with(_ rollouts: [EtcdRollout]) -> FleetRecords {
        var all = self
        all.rollouts = rollouts
        return all
    }

    public func with(storeTroubleAmong ofController: [Finding]) -> FleetRecords {
        var all: FleetRecords = self
        all.storeTrouble = Self.storeTrouble(among: ofController)
        return all
    }

    /// Takes the trouble from the controller's own report, which needs no right to the findings about the controller.
    public func with(storeTroubleIn report: StatusReport) -> FleetRecords {
        var all: FleetRecords = self
        let codes: [FindingCode] = report.clusters.flatMap(\.findings).map(\.finding.code)
        if codes.contains(.statusNotStored) { all.storeTrouble = .statusNotStored }
        return all
    }

    private static func storeTrouble(among findings: [Finding]) -> FindingCode? {
        findings.map(\.code).first(where: \.stopsStoring)
    }

    public func with(partlyUnknown: Set<String>) -> FleetRecords {
        var all: FleetRecords = self
        all.partlyUnknown = partlyUnknown
        return all
    }

    /// A cluster that the controller can neither repair nor back up is not OK.
    private func markUnstored(_ cluster: inout ClusterReport, because cause: FindingCode) {
        guard cluster.state == .ok else { return }
        let name: String = cause == .statusNotStored ? "the finding about the controller" : cause.rawValue
        var unstored: ReportedFinding = ReportedFinding(
            Finding(
                .statusNotStored, .warning,
                "the controller cannot store its records, so it cannot repair or back up this cluster",
                remedy: "Run `lodestone report` as an administrator, and follow the remedy of \(name)."))
        if findings.contains(where: { $0.code == cause }) { unstored.cause = cause }
        cluster.findings.insert(unstored, at: 0)
        cluster.state = .attention
    }

    /// Builds the report for a given time; verdicts that are stale at that time are `Unknown`.
    public func report(at now: Timestamp) -> StatusReport {
        var report: StatusReport = ReportBuilder(at: now).report(
            clusters, inspections: inspections, backups: backups, migrations: migrations, gateways: gateways,
            rollouts: rollouts, findings: findings)
        report.selfBackup = selfBackup?.aged(to: now)
        guard !partlyUnknown.isEmpty || storeTrouble != nil else { return report }
        func mark(_ state: inout ReportState, of name: String) {
            if state != .critical, partlyUnknown.contains(name) { state = .unknown }
        }
        for (index, own) in report.clusters.enumerated() {
            mark(&report.clusters[index].state, of: "\(own.namespace)/\(own.name)")
            if let storeTrouble { markUnstored(&report.clusters[index], because: storeTrouble) }
        }
        for (index, own) in report.migrations.enumerated() {
            mark(&report.migrations[index].state, of: "\(own.namespace)/\(own.name)")
        }
        report.clusters.sort { $0.state.rank < $1.state.rank }
        report.migrations.sort { $0.state.rank < $1.state.rank }
        report.summary = FleetSummary(report.clusters, report.migrations, report.findings)
        return report
    }
}
