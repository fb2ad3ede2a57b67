import Model
import Testing

@testable import Plans

/// The way back of a migration, while the controller is killed, clusters and answers are lost, forgotten clients write
/// to the old source, and the user rolls back, ends the way back or deletes.
@Suite struct WayBackSimulationTests {
    private enum WayBackScenario: Scenario {
        static let expected = [
            "InStep", "NotInStep", "Returning", "Returned", "Broken", "Ended", "lossy rollback", "deleted",
            "the controller is killed", "the status is not stored", "source lost", "destination lost", "lost answer",
            "expiry", "event WritesAfterCutover", "cut-over back",
        ]

        static func live(_ life: Life) {
            guard let story = MigrationStory(MigrationStory.world(life), hasGateways: life.chance(15)) else { return }
            story.begin { spec in
                spec.wayBack = life.index % 3 > 0
                spec.cutover.mode = .automatic
                spec.rollbackWindow = .seconds(life.either(40, 86400, 86400, 86400))
            }
            // The first cut-over has its own simulation.
            story.run { story.phase == .completed }
            story.directWrites = 0
            let leases = OldLeases(story)
            story.simulator.add(leases)
            story.beginFaults()
            let forgottenUntil = life.now + .seconds(life.either(0, 3, 12))
            let turn = life.draw(5...35)
            for second in 0..<turn + life.draw(5...25) where !life.hasFailed {
                if life.now < forgottenUntil { writeToOldSource(story) }
                if second == turn { act(life.index % 10, in: story) }
                disturb(story)
                story.tick()
            }
            story.settle()
        }

        private static func writeToOldSource(_ story: MigrationStory) {
            if story.source.hasQuorum { story.old.clients.write(to: story.source) }
        }

        private static func disturb(_ story: MigrationStory) {
            story.heal()
            switch story.life.draw(0...(story.back?.status.phase == .cutOver ? 60 : 200)) {
            case 0...5: story.set(story.life.either(story.old, story.new), isLost: true)
            case 6...9: story.controller.kill()
            case 10...11:
                story.life.note("FAULT a forgotten client writes to the old source")
                writeToOldSource(story)
            case 12...15: act(story.life.draw(0...11), in: story)
            default: break
            }
        }

        private static func act(_ choice: Int, in story: MigrationStory) {
            switch choice {
            case 0, 1: story.delete()
            case 2: story.delete(MigrationPromises.backName)
            case _ where story.phase != .completed: break
            case 3: story.edit("lets the way back only record") { $0.wayBack = false }
            case 4, 5:
                story.wish(.rolledBack)
                story.acceptLoss()
            case 9:
                story.set(story.new, isLost: true)
                story.life.note("FAULT a client falls back to the old source")
                writeToOldSource(story)
                story.controller.kill()
            case 10: story.deleteSource()
            case 11 where story.migration?.status.rollback?.decisionTime == nil:
                story.edit("withdraws the rollback") { $0.goal = .migrated }
            default: story.edit("rolls back") { $0.goal = .rolledBack }
            }
        }
    }

    /// The leases of the old source, which expire with a revision of their own if no job renews them.
    private final class OldLeases: Activity {
        private static let timeToLive = Duration.seconds(20)

        private unowned let story: MigrationStory
        private var renewal: Timestamp
        /// Whether a job has renewed them since the last step.
        private var wereRenewed = true

        init(_ story: MigrationStory) {
            (self.story, renewal) = (story, story.life.now)
            story.controller.onKill { [unowned self] in wereRenewed = false }
        }

        private var areRenewed: Bool {
            let model = story.controller.migrations
            let (first, second) = (story.migration.map(model.jobs), story.back.map(model.jobs))
            return first?.runs(.keepSourceLeases) == true || second?.runs(.follow) == true
                || second?.runs(.keepLeases) == true
        }

        func work() {
            let life = story.life
            // Members that start give each lease its whole time again.
            if wereRenewed || story.isSourceLost { renewal = life.now }
            wereRenewed = areRenewed
            guard life.now - renewal > Self.timeToLive, !story.isSourceLost,
                let migration = story.migration, migration.metadata.deletionTimestamp == nil,
                [.recording, .waiting, .inStep, .notInStep].contains(migration.status.wayBack?.state),
                let back = story.back, !back.status.phase.isOver, back.metadata.deletionTimestamp == nil
            else { return }
            life.count("expiry", "a lease expires at the old source")
            // A series of restarts is an outage too.
            life.require(
                life.now - story.controller.startTime < Self.timeToLive, .writesKept, "no job renews the leases")
            renewal = life.now
            story.old.clients.write(to: story.source)
        }
    }

    @Test func lives() async { await Simulation<WayBackScenario>.check(lives: 70, long: 2_000) }
}
