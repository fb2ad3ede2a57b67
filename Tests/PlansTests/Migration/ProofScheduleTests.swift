import Model
import Testing

@testable import Plans

struct ProofScheduleTests {
    @Test(
        "Only a large migration for which no person waits leaves its first comparison to the verification",
        arguments: [
            (.automatic, 1024, 0, true), (.automatic, 1, 0, false), (.automatic, 1024, 1, false),
            (.manual, 1024, 0, false), (.never, 1024, 0, false),
        ]
            as [(MigrationCutoverMode, Int64, Int64, Bool)])
    func firstComparison(mode: MigrationCutoverMode, mebibytes: Int64, failures: Int64, isLeft: Bool) {
        var (migration, facts, restore) = (EtcdMigration(), MigrationFacts(), ClusterRestoreStatus())
        migration.spec.cutover.mode = mode
        (migration.status.phase, migration.status.cutoverFailures) = (.replaying, failures)
        (facts.destinationUID, facts.following, facts.sourceSize) = ("uid", .underway, mebibytes << 20)
        facts.surveyHarmlessSource()
        facts.progress = MigrationProgress()
        facts.progress?.isFollowing = true
        #expect(MigrationPlan.next(migration, facts, at: .now) == (isLeft ? .advance(.opening) : .prove))
        guard isLeft else { return }
        (migration.status.phase, restore.isOpen) = (.opening, true)
        facts.restore = restore
        #expect(MigrationPlan.next(migration, facts, at: .now) == .verify)
    }
}
