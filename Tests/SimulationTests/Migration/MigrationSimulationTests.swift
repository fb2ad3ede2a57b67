import Model
import Testing

/// Migrations with methods Exact, Copy and Snapshot, while the controller is killed, clusters are lost, answers are lost,
/// and the user approves, fails over, cancels, rolls back or deletes.
@Suite struct MigrationSimulationTests {
    private enum MigrationScenario: Scenario {
        static let expected = [
            "cut-over", "failover", "event Cancelled", "deleted", "the controller is killed",
            "the status is not stored", "source lost", "lost answer", "late alarm", "no lag", "event LeftoverFreeze",
            "event SourceReturned", "event SourceReleased", "event LateWrites", "event FilledAnew",
            "event WritesAfterCutover", "job applyRecorded", "job keepLeases", "a successor is reached",
            "event DestinationFrozen", "job countNewerKeys", "job countLoss", "event RevisionRaised",
        ]

        private static let turns: [MigrationPlot.Turn] = [
            .nothing, .failover, .cancellation, .failover, .deletion, .nothing, .failover, .rollback, .cancellation,
            .deletion, .deletionOfSource,
        ]

        static func live(_ life: Life) {
            let turn = turns[life.index % turns.count]
            let method: MigrationMethod = life.either(.exact, .exact, .copy, turn == .failover ? .exact : .snapshot)
            guard let story = MigrationStory(MigrationStory.world(life, hasDestination: method == .copy)) else {
                return
            }
            story.begin { spec in
                spec.method = method
                spec.cutover.mode = turn == .failover && life.chance(60) ? .never : life.either(.manual, .automatic)
                spec.cutover.source = life.chance(turn == .nothing ? 75 : 30) ? .released : .frozen
                if method == .exact, life.chance(8) { spec.cutover.freeze = MigrationFreeze.none }
            }
            MigrationPlot(story: story, turn: turn).live()
        }
    }

    @Test func lives() async { await Simulation<MigrationScenario>.check(lives: 77, long: 3_000) }
}
