import Etcd
import Model
import Testing

@testable import Services

/// When keys may not be written into a cluster.
struct RestoreObstacleTests {
    private static var cluster: EtcdCluster {
        var cluster = EtcdCluster()
        (cluster.metadata.name, cluster.spec.provider, cluster.status.clusterID) = ("orders", .imported, "c1")
        return cluster
    }

    @Test(
        "A migration is an obstacle for its destination, and for its source from the cut-over on",
        arguments: [
            ("orders", MigrationPhase.replaying, false, nil), ("orders", .cutOver, false, "is frozen"),
            ("orders", .completed, true, "is frozen"), ("orders", .rolledBack, false, nil),
            ("old", .replaying, false, "is the destination"), ("old", .completed, true, nil),
        ] as [(String, MigrationPhase, Bool, String?)])
    func migrations(source: String, phase: MigrationPhase, isFrozen: Bool, words: String?) {
        var migration = EtcdMigration()
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = (
            source, source == "old" ? "orders" : "new"
        )
        (migration.status.phase, migration.status.freezeTime) = (phase, isFrozen ? .now : nil)
        migration.spec.cutover.freeze = .alarm
        let obstacle = RestoreObstacle.of(Self.cluster, migrations: [migration], alarms: [], space: nil, bytes: 1)
        #expect(words.map { obstacle?.contains($0) ?? false } ?? (obstacle == nil), "\(obstacle ?? "none")")
    }

    @Test(
        "The keys must fit below the quota; free pages count",
        arguments: [(90, 90, 9, true), (90, 90, 11, false), (99, 10, 50, true), (100, 10, 1, false)])
    func space(size: Int64, inUse: Int64, written: Int, fits: Bool) {
        let space = RestoreObstacle.Space(size: size << 20, inUse: inUse << 20, quota: 100 << 20)
        let obstacle = RestoreObstacle.of(Self.cluster, migrations: [], alarms: [], space: space, bytes: written << 20)
        #expect((obstacle == nil) == fits)
    }

    @Test("An alarm, a pause and a recovery are obstacles")
    func states() {
        var cluster = Self.cluster
        for kind in [EtcdAlarm.Kind.noSpace, .corrupt] {
            let alarms = [EtcdAlarm(memberID: 1, kind: kind)]
            #expect(RestoreObstacle.of(cluster, migrations: [], alarms: alarms, space: nil, bytes: 1) != nil)
        }
        cluster.spec.paused = true
        #expect(RestoreObstacle.of(cluster, migrations: [], alarms: [], space: nil, bytes: 1) != nil)
        #expect(RestoreObstacle.ofMode(cluster) == nil)
        cluster.status.recovery = ClusterRecoveryStatus()
        cluster.status.recovery?.phase = .recovering
        #expect(RestoreObstacle.ofMode(cluster)?.contains("is being recovered") == true)
    }
}
