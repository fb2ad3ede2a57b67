import Model
import Testing

@testable import Controller
@testable import Plans
@testable import Telemetry

struct MigrationMetricsTests {
    @Test("The lag has no value while a cluster does not answer", arguments: [nil, "no answer"] as [String?])
    func lag(failure: String?) {
        var migration = EtcdMigration()
        migration.status.phase = .ready
        (migration.status.lagRevisions, migration.status.lag) = (0, .zero)
        MigrationConditions.set(in: &migration, failure: failure, at: Timestamp(secondsSinceEpoch: 1))
        let families = MigrationMetrics.families([migration]).filter {
            ["lodestone_migration_lag_revisions", "lodestone_migration_lag_seconds"].contains($0.name)
        }
        #expect(families.map(\.samples.count) == (failure == nil ? [1, 1] : [0, 0]))
    }

    @Test("A way back that only records has no samples", arguments: [MigrationPhase.seeding, .cutOver])
    func wayBack(phase: MigrationPhase) {
        var migration = EtcdMigration()
        migration.spec.reverses = LocalReference(name: "move")
        migration.status.phase = phase
        #expect(MigrationMetrics.families([migration]).flatMap(\.samples).isEmpty == (phase == .seeding))
    }

    @Test("Differences have no value once they are accepted")
    func differences() {
        func values(_ accepted: [String]) -> [Double]? {
            var migration = EtcdMigration()
            var proof = MigrationProof()
            (proof.verdict, proof.differenceCount) = (.different, 1)
            proof.differences = [MigrationDifference(code: "Leases", subject: "7", message: "it is missing")]
            migration.status.proof = proof
            migration.spec.verification.accept = accepted
            let families = MigrationMetrics.families([migration])
            return families.first { $0.name == "lodestone_migration_equal" }?.samples.map(\.value)
        }
        #expect(values([]) == [0])
        #expect(values(["Leases"]) == [])
    }
}
