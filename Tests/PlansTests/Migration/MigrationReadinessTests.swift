import Model
import Testing

@testable import Plans

/// When a migration is Ready, and what it waits for otherwise.
struct MigrationReadinessTests {
    private func ready(
        _ phase: MigrationPhase, _ destination: MigrationFacts.DestinationState = .serving,
        _ change: (inout EtcdMigration) -> Void = { _ in }
    ) -> String {
        var migration = EtcdMigration()
        migration.applyDefaults()
        (migration.status.phase, migration.status.lagRevisions) = (phase, 0)
        migration.status.frozenRevision = phase == .completed ? 100 : nil
        migration.status.proof = MigrationProof()
        migration.status.proof?.verdict = .equal
        change(&migration)
        let condition = MigrationConditions.conditions(of: migration, destination: destination)[.ready]
        return "\(condition?.status.rawValue ?? "") \(condition?.reason ?? "")"
    }

    @Test("Before the cut-over, only a standby is Ready")
    func before() {
        #expect(ready(.seeding) == "False Seeding")
        #expect(ready(.ready) == "False AwaitingApproval")
        #expect(ready(.ready) { $0.spec.cutover.approved = true } == "False CutOverPending")
        #expect(ready(.ready) { ($0.spec.cutover.mode, $0.spec.paused) = (.automatic, true) } == "False Paused")
        #expect(ready(.replaying) { $0.status.proof?.differenceCount = 1 } == "False Replaying")
        #expect(ready(.replaying) { $0.status.proof = difference } == "False EndsDiffer")
        #expect(ready(.ready) { $0.spec.cutover.mode = .never } == "True Standby")
        #expect(ready(.ready) { ($0.spec.cutover.mode, $0.spec.goal) = (.never, .failedOver) } == "False FailingOver")
    }

    private var difference: MigrationProof {
        var proof = MigrationProof()
        (proof.verdict, proof.differenceCount) = (.different, 1)
        return proof
    }

    @Test("After the cut-over, a migration is Ready once all that its spec asks for is done")
    func after() {
        #expect(ready(.completed) == "True Completed")
        #expect(ready(.completed, .opening) == "False Opening")
        #expect(ready(.completed, .gone) == "False DestinationGone")
        #expect(ready(.completed) { $0.status.gateways = MigrationGateways() } == "False SwitchingGateways")
        #expect(ready(.completed) { $0.spec.goal = .rolledBack } == "False RollingBack")
        #expect(ready(.completed) { $0.spec.goal = .cancelled } == "False AlreadyCompleted")
        #expect(ready(.completed) { $0.spec.cutover.source = .removed } == "False RemovingKeys")
        let released = ready(.completed) {
            $0.spec.cutover.source = .released
            $0.noteFreeze(at: Timestamp(secondsSinceEpoch: 1))
        }
        #expect(released == "False ReleasingSource")
        let conflict = ready(.completed) {
            $0.status.lateWrites = MigrationLateWrites()
            $0.status.lateWrites?.conflicts = ["/a"]
        }
        #expect(conflict == "False LateWritesConflict")
    }

    @Test("A rollback and a cancellation that have ended are done")
    func ended() {
        #expect(ready(.rolledBack, .gone) == "True RolledBack")
        #expect(ready(.cancelled) == "True Cancelled")
        #expect(ready(.failed) == "False Failed")
    }
}
