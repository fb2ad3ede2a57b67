import Testing

/// The way back of a migration, while the controller is killed, clusters and answers are lost, forgotten clients write
/// to the old source, and the user rolls back, ends the way back or deletes.
@Suite struct WayBackSimulationTests {
    private enum WayBackScenario: Scenario {
        static let expected = [
            "InStep", "NotInStep", "Returning", "Returned", "Broken", "Ended", "lossy rollback", "deleted", "kill",
            "failed pass", "cluster lost", "lost answer", "expiry", "WritesAfterCutover",
        ]

        static func live(_ life: Life) {
            let world = WayBackWorld(in: life)
            for _ in 0..<life.draw(10...70) where !life.hasFailed {
                world.disturb()
                world.tick()
            }
            world.settle()
        }
    }

    @Test func lives() async { await Simulation<WayBackScenario>.check(lives: 300, long: 15_000) }
}
