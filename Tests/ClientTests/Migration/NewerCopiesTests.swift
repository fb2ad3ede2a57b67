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
        let wayBack = warnings(at: 1) { $0.spec.reverses = LocalReference(name: "move") }
        #expect(wayBack.first?.hasSuffix("run `lodestone migrate rollback move -n shop`") == true)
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
