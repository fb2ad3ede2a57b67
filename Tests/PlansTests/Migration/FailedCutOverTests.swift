import Model
import Testing

@testable import Plans

struct FailedCutOverTests {
    private let now = Timestamp(secondsSinceEpoch: 1_000_000)

    /// A migration that follows again after a failed attempt.
    private var waiting: EtcdMigration {
        var migration = EtcdMigration()
        migration.metadata.finalizers = [EtcdMigration.finalizer]
        (migration.spec.method, migration.spec.cutover.mode, migration.spec.cutover.approved) = (.copy, .manual, true)
        (migration.status.phase, migration.status.proof) = (.ready, MigrationProof())
        migration.status.proof?.verdict = .equal
        migration.status.proof?.time = now
        migration.spec.acceptedRisks = [.noWayBack]
        return next(next(next(migration, .failed(MigrationFailure("Unsupported", "it has users", .over)))))
    }

    private func next(_ migration: EtcdMigration, _ verification: MigrationJobState = .none) -> EtcdMigration {
        var facts = MigrationFacts()
        (facts.destinationUID, facts.following, facts.verification) = ("uid", .underway, verification)
        facts.surveyHarmlessSource()
        facts.done = [.read(.otherFreeze)]
        facts.progress = MigrationProgress()
        facts.progress?.isFollowing = true
        return MigrationStep.step(migration, facts, now: now).record
    }

    @Test("The cause stays in the status while the next attempt waits")
    func cause() {
        #expect(waiting.status.conditions[.cutOver]?.reason == "Unsupported")
        #expect(waiting.status.message.hasPrefix("the cut-over is retried at"))
        #expect(waiting.status.message.hasSuffix("it has users"))
    }

    @Test("A change of the spec ends the pause")
    func changed() {
        var migration = waiting
        #expect(next(migration).status.nextCutoverTime != nil)
        migration.metadata.generation = 2
        #expect(next(migration).status.nextCutoverTime == nil)
    }

    @Test("The condition ends with the migration, or with the approval", arguments: [true, false])
    func ended(isCancelled: Bool) {
        var migration = waiting
        if isCancelled { migration.spec.goal = .cancelled } else { migration.spec.cutover.approved = false }
        #expect(next(migration).status.conditions[.cutOver] == nil)
    }
}
