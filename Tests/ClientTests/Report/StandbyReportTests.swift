import Model
import Report
import Testing

/// The state of a cluster that follows the source of a migration.
struct StandbyReportTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    @Test(
        "A standby is OK while it is in step with its source and all its members run",
        arguments: [
            (.true, 1, .ok), (.true, 0, .attention), (.false, 1, .attention), (.unknown, 1, .unknown),
        ] as [(ConditionStatus, Int, ReportState)])
    func state(synced: ConditionStatus, running: Int, state: ReportState) {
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
        (cluster.status.phase, cluster.status.restore) = (.restoring, ClusterRestoreStatus())
        cluster.status.restore?.phase = .following
        (cluster.status.members, cluster.status.readyMembers) = ([MemberStatus()], running)
        let report = ReportBuilder(at: Self.now).report(
            [cluster], inspections: [], backups: [], migrations: [migration])
        #expect(report.clusters.map(\.state) == [state] && report.clusters.map(\.phase) == [.standby])
        #expect(report.hasFindings(from: .warning) == (state != .ok))
    }
}
