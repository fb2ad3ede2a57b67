import Model
import Report
import Testing

/// The state of a cluster that follows the source of a migration.
struct StandbyReportTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    @Test(
        "A standby is OK while it is in step with its source and probes show that all its members work",
        arguments: [
            (.true, .standby, 0, .ok), (.true, .degraded, 0, .attention), (.true, .restoring, 0, .attention),
            (.true, .standby, 600, .unknown), (.false, .standby, 0, .attention), (.unknown, .standby, 0, .unknown),
        ] as [(ConditionStatus, ClusterPhase, Int, ReportState)])
    func state(synced: ConditionStatus, phase: ClusterPhase, age: Int, state: ReportState) {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "a-to-b", namespace: "default")
        migration.status.phase = .ready
        migration.status.proof = MigrationProof()
        migration.status.proof?.verdict = .equal
        migration.status.conditions.set(
            Condition(.synced, synced, reason: "x", message: "x"), at: Self.now, generation: 1)
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "b", namespace: "default")
        cluster.spec.restore = ClusterRestore()
        cluster.spec.restore?.migrationRef = LocalReference(name: "a-to-b")
        (cluster.status.phase, cluster.status.restore) = (phase, ClusterRestoreStatus())
        cluster.status.restore?.phase = .following
        (cluster.status.members, cluster.status.observedTime) = ([MemberStatus()], Self.now - .seconds(age))
        (cluster.spec.inspections.health.enabled, cluster.spec.inspections.consistency.enabled) = (false, false)
        cluster.spec.backup = BackupPolicy()
        migration.spec.sourceRef = LocalReference(name: "a")
        let report = ReportBuilder(at: Self.now).report(
            [cluster], inspections: [], backups: [], migrations: [migration])
        #expect(report.clusters.map(\.state) == [state])
        #expect(report.clusters.map(\.phase) == [age > 0 ? .unknown : phase == .degraded ? .degraded : .standby])
        #expect(report.clusters.map(\.backup.standbyOf) == ["a"])
        #expect(!report.clusters.flatMap(\.findings).contains { $0.finding.code.rawValue.contains("Backup") })
        #expect(report.hasFindings(from: .warning) == (state != .ok))
    }
}
