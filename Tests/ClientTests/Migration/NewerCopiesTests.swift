import Model
import Testing

@testable import Client

/// What `lodestone recover` says about the standbys of its cluster.
struct NewerCopiesTests {
    private func warnings(at revision: Int64?, _ change: (inout EtcdMigration) -> Void = { _ in }) -> [String] {
        var cluster = EtcdCluster()
        (cluster.metadata.name, cluster.status.clusterID) = ("orders", "a1")
        var migration = EtcdMigration()
        (migration.metadata.name, migration.metadata.namespace) = ("spare", "shop")
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.spec.destinationRef = LocalReference(name: "standby")
        (migration.status.phase, migration.status.sourceClusterID, migration.status.applied) = (.replaying, "a1", 21)
        change(&migration)
        return NewerCopies.warnings(for: cluster, at: revision, among: [migration])
    }

    @Test(
        "A standby is named if it has more than the chosen data",
        arguments: [(nil, 1), (1, 1), (20, 1), (21, 0), (22, 0)] as [(Int64?, Int)])
    func newer(revision: Int64?, count: Int) { #expect(warnings(at: revision).count == count) }

    @Test("The warning has both revisions and the command that keeps the writes")
    func text() {
        let expected =
            "etcdcluster/standby has revision 21 of orders, but the recovery has only revision 1; to keep these "
            + "writes, do not recover, and run `lodestone migrate failover spare -n shop`"
        #expect(warnings(at: 1) == [expected])
    }

    @Test(
        "The way back from the cluster is named if it has more than the chosen data",
        arguments: [(.inStep, 20, 1), (.recording, 29, 1), (.recording, 30, 0), (.broken, 1, 0)]
            as [(MigrationWayBackState, Int64, Int)])
    func wayBack(state: MigrationWayBackState, revision: Int64, count: Int) {
        let found = warnings(at: revision) { migration in
            var wayBack = MigrationWayBack()
            wayBack.state = state
            wayBack.applied = 21
            wayBack.recorded = state == .recording ? 30 : nil
            migration.spec.sourceRef = LocalReference(name: "old")
            migration.spec.destinationRef = LocalReference(name: "orders")
            migration.status.phase = .completed
            migration.status.wayBack = wayBack
        }
        #expect(found.count == count)
        #expect(found.allSatisfy { $0.hasSuffix("run `lodestone migrate rollback spare -n shop`") })
    }

    @Test("A destination that does not follow this history is not named")
    func others() {
        #expect(warnings(at: 1) { $0.spec.sourceRef = LocalReference(name: "other") } == [])
        #expect(warnings(at: 1) { $0.status.sourceClusterID = "b2" } == [])
        #expect(warnings(at: 1) { $0.status.phase = .completed } == [])
        #expect(warnings(at: 1) { $0.status.applied = nil } == [])
        #expect(warnings(at: 1) { $0.spec.method = .snapshot } == [])
    }
}
