import Testing

/// Migrations with methods Exact, Copy and Snapshot, while the controller is killed, clusters are lost, answers are lost,
/// and the user approves, fails over, cancels, rolls back or deletes.
@Suite struct MigrationSimulationTests {
    private enum MigrationScenario: Scenario {
        static let expected = [
            "cut-over", "failover", "Cancelled", "deleted", "kill", "failed pass", "source lost", "lost answer",
            "late alarm", "no lag", "LeftoverFreeze", "SourceReturned", "SourceReleased", "LateWrites", "FilledAnew",
            "WritesAfterCutover", "job applyRecorded", "job keepLeases",
        ]

        static func live(_ life: Life) {
            let world = MigrationWorld(in: life)
            for _ in 0..<life.draw(10...70) where !life.hasFailed {
                world.disturb()
                world.tick()
            }
            world.settle()
        }
    }

    @Test func lives() async { await Simulation<MigrationScenario>.check(lives: 350, long: 30_000) }
}
