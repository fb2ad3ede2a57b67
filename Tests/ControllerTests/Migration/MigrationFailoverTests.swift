import Glibc
import Model
import Hosts
import Store
import Telemetry
import Testing

@testable import Controller
@testable import Plans

/// What a failover keeps, and what it does not wait for.
struct MigrationFailoverTests {
    /// The stored record of a migration from "orders" to "orders2".
    private static func migration(in parts: ControllerParts) async throws -> EtcdMigration {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move", namespace: "default")
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.spec.destinationRef = LocalReference(name: "orders2")
        migration.metadata.finalizers = [EtcdMigration.finalizer]
        migration.applyDefaults()
        return try await parts.store.create(migration)
    }

    @Test(
        "Recorded changes stay if a failover could not apply all of them, also if the goal is reset or it is cancelled",
        arguments: [
            (100, .failedOver, .completed, true), (100, .migrated, .completed, true),
            (120, .failedOver, .completed, false), (100, .cancelled, .cancelled, true),
            (120, .cancelled, .cancelled, false),
        ] as [(Int64, MigrationGoal, MigrationPhase, Bool)])
    func recorded(applied: Int64, goal: MigrationGoal, phase: MigrationPhase, isKept: Bool) async throws {
        try await ControllerParts.run { parts in
            var migration = try await Self.migration(in: parts)
            migration.spec.goal = goal
            (migration.status.phase, migration.status.recorded) = (phase, 120)
            migration.status.applied = applied
            let place = try await parts.services.spools.make(
                migration: migration.metadata.uid, seeding: 0, keeping: nil)
            _ = try await parts.services.migrationReconciler.reconcile(&migration)
            let directory = String(place.dropLast(2))
            #expect((access(directory, F_OK) == 0) == isKept)
        }
    }

    @Test(
        "The recorded changes of a deleted migration are quarantined if its destination lacks some of them",
        arguments: [(100, 1), (120, 0)] as [(Int64, Int)])
    func deleted(applied: Int64, entries: Int) async throws {
        try await ControllerParts.run { parts in
            var migration = try await Self.migration(in: parts)
            (migration.status.recorded, migration.status.applied) = (120, applied)
            let place = try await parts.services.spools.make(
                migration: migration.metadata.uid, seeding: 0, keeping: nil)
            migration.metadata.deletionTimestamp = .now
            var facts = MigrationFacts()
            facts.tidying = .done(.ended)
            // The source has not answered.
            facts.done = [.read(.sourceRevision)]
            let effects = MigrationStep.step(migration, facts, now: .now).effects
            // The last pass may be repeated.
            for effect in effects + effects {
                try await parts.services.migrationReconciler.executor.perform(effect, for: migration)
            }
            #expect(access(String(place.dropLast(2)), F_OK) != 0)
            let root = try MemberDirectory(String(parts.members.dropLast("/members".count)))
            let kept = try Quarantine(root: root).entries()
            #expect(kept.count == entries && kept.allSatisfy { $0.reason.contains("20 recorded changes of orders") })
        }
    }

    @Test(
        "A former leader removes the changes of a migration that is deleted, or has ended and does not need them",
        arguments: [(nil, nil, false), (.ready, nil, true), (.completed, nil, false), (.completed, 120, true)]
            as [(MigrationPhase?, Int64?, Bool)])
    func swept(phase: MigrationPhase?, elsewhere: Int64?, isKept: Bool) async throws {
        try await ControllerParts.run { parts in
            var migration = try await Self.migration(in: parts)
            (migration.status.phase, migration.status.applied) = (phase ?? .ready, 100)
            migration.status.recordedElsewhere = elsewhere
            try await parts.store.updateStatus(migration)
            let uid = phase == nil ? "deleted" : migration.metadata.uid
            _ = try await parts.services.spools.make(migration: uid, seeding: 0, keeping: nil)
            try await parts.services.spoolSweeper(quarantineAge: .seconds(60), logger: .silent).sweep()
            #expect(try parts.services.spools.migrations() == (isKept ? [uid] : []))
        }
    }

    @Test("A request for recorded changes cannot name a directory", arguments: ["..", "../spools/x", "", "/"])
    func foreignPath(name: String) async throws {
        try await ControllerParts.run { parts in
            _ = try await parts.services.spools.make(migration: "x", seeding: 0, keeping: nil)
            var query = RecordedChangesQuery()
            query.migration = name
            #expect(try await parts.services.spools.piece(query).isEmpty)
        }
    }

    @Test("A source that is being recorded has all recorded changes")
    func serving() {
        var facts = MigrationFacts()
        var progress = MigrationProgress()
        progress.isFollowing = true
        facts.progress = progress
        #expect(!facts.isSourceServing, "the replication has ended")
        facts.following = .underway
        #expect(facts.isSourceServing)
        facts.progress?.failure = "no answer"
        #expect(!facts.isSourceServing)
    }

    @Test(
        "A failover that waits for the destination does not give up recorded changes sooner",
        arguments: [("ClusterUnavailable", 1), ("RequestRefused", 3)] as [(String, Int64)])
    func waiting(reason: String, failures: Int64) {
        var migration = EtcdMigration()
        migration.spec.goal = .failedOver
        for _ in 0..<3 { migration.count(MigrationFailure(reason, "x", .again)) }
        #expect(migration.status.failures == failures)
    }

    @Test("While a machine is silent, the members stay open after a failed cut-over")
    func silence() async throws {
        try await ControllerParts.run { parts in
            var migration = try await Self.migration(in: parts)
            (migration.status.phase, migration.status.seeding) = (.replaying, 1)
            try await parts.store.updateStatus(migration)
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "orders2", namespace: "default")
            cluster.spec.restore = ClusterRestore()
            cluster.spec.restore?.migrationRef = LocalReference(name: "move")
            var member = MemberStatus()
            (member.name, member.host) = ("orders2-0", "lost")
            (member.endpoint, member.peerURL) = ("http://10.0.0.1:1", "http://10.0.0.1:2")
            cluster.status.members = [member]
            var restore = ClusterRestoreStatus()
            (restore.phase, restore.seeding, restore.isOpen) = (.opening, 1, true)
            cluster.status.restore = restore
            _ = try await parts.take(RestoreStage.self, &cluster)
            #expect(cluster.status.restore?.phase == .opening && cluster.status.restore?.isOpen == true)
            #expect(cluster.status.restore?.message == "waiting for the cut-over")
        }
    }

    @Test(
        "A failover waits only a moment for members that do not serve, if the others have a quorum",
        arguments: [
            (3, 0, false, true), (2, 60, false, false), (2, 5, true, false), (2, 15, true, true), (1, 600, true, false),
        ] as [(Int, Int, Bool, Bool)])
    func quorum(serving: Int, seconds: Int, isFailover: Bool, isEnough: Bool) {
        #expect(
            RestoreWork.areEnough(serving, of: 3, after: .seconds(seconds), isFailover: isFailover) == isEnough)
    }
}
