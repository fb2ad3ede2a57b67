import Model
import Testing

@testable import Client

/// What `lodestone describe em` says about risks and the rollback.
struct MigrationDescriptionTests {
    private func text(_ change: (inout EtcdMigration) -> Void) -> String {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        migration.spec.destinationRef = LocalReference(name: "orders2")
        change(&migration)
        return RecordDescription(kind: EtcdMigration.kind, now: ReportFixtures.now, paint: Paint(isEnabled: false))
            .migration(migration).joined(separator: "\n")
    }

    @Test("An open risk has its remedy and the command that accepts it", arguments: [false, true])
    func risk(isAccepted: Bool) {
        let shown = text { migration in
            var risk = MigrationRisk()
            risk.message = "orders takes writes"
            risk.remedy = "stop the writers"
            migration.status.risks = [risk]
            migration.spec.acceptedRisks = isAccepted ? [risk.type] : []
        }
        #expect(shown.contains("orders takes writes"))
        #expect(shown.contains("stop the writers") != isAccepted)
        #expect(shown.contains("lodestone migrate approve move --accept SourceWritable") != isAccepted)
    }

    @Test(
        "A rollback is said to lose writes only if the spec accepts that",
        arguments: [
            (.recording, .migrated, false, "it keeps all writes"), (.recording, .migrated, true, "it loses the writes"),
            (.broken, .migrated, false, "it is refused if"),
            (.broken, .rolledBack, false, "refused, because it would lose 3 writes to orders2"),
        ] as [(MigrationWayBackState, MigrationGoal, Bool, String)])
    func rollback(state: MigrationWayBackState, goal: MigrationGoal, acceptsLoss: Bool, expected: String) {
        let shown = text { migration in
            migration.spec.goal = goal
            migration.spec.acceptedRisks = acceptsLoss ? [.lostWrites] : []
            migration.status.phase = .completed
            migration.status.rollbackUntil = ReportFixtures.now + .seconds(60)
            migration.status.wayBack = MigrationWayBack()
            migration.status.wayBack?.state = state
            migration.status.rollbackLoss = goal == .rolledBack ? MigrationRollbackLoss() : nil
            migration.status.rollbackLoss?.writes = 3
        }
        #expect(shown.contains(expected), "\(shown)")
    }
}
