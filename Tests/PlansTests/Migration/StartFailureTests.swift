import Model
import Testing

@testable import Plans

struct StartFailureTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    private func step(_ migration: EtcdMigration, _ phase: RestorePhase, failures: Int64) -> EtcdMigration {
        var cluster = EtcdCluster()
        cluster.metadata.name = "next"
        cluster.metadata.uid = "uid"
        cluster.spec.restore = ClusterRestore()
        cluster.spec.restore?.migrationRef = LocalReference(name: "move")
        cluster.status.restore = ClusterRestoreStatus()
        cluster.status.restore?.phase = phase
        cluster.status.restore?.failures = failures
        cluster.status.restore?.seeding = 1
        cluster.status.lastOperation = LastOperation(
            type: "Restore", state: "Error", description: "invalid value", at: Self.now)
        let facts = MigrationFacts(
            migration, source: EtcdCluster(), destination: cluster,
            jobs: [MigrationJobID(.record, migration.status, isOpen: false): .underway])
        return MigrationStep.step(migration, facts, now: Self.now).record
    }

    @Test(
        "A migration names the failed start of its destination only until the members have started",
        arguments: [
            (.starting, 1, "DestinationDoesNotStart"), (.starting, 0, "Seeding"), (.restoring, 1, "Seeding"),
            (.following, 0, "Replaying"),
        ] as [(RestorePhase, Int64, String)])
    func reason(phase: RestorePhase, failures: Int64, reason: String) {
        var migration = EtcdMigration()
        migration.metadata.name = "move"
        migration.metadata.finalizers = [EtcdMigration.finalizer]
        migration.status.phase = .seeding
        migration.status.seeding = 1
        migration.status.recordedAfter = 100
        let failing = step(migration, .starting, failures: 1)
        #expect(failing.status.message == "next does not start: invalid value")
        #expect(step(failing, phase, failures: failures).status.conditions[.ready]?.reason == reason)
    }
}
