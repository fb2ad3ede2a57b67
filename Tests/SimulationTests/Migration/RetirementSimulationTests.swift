import Model
import Testing

@testable import Plans

/// Moves with all defaults, beside forgotten readers, writers and holders of a lock, a controller that is stopped for
/// longer than a lease lives, an administrator who disarms the alarm, and a migration that is deleted.
@Suite struct RetirementSimulationTests {
    private enum Course: CaseIterable {
        case deletion, rollback, disarming, rollbackAndDeletion, disarmingAfterDeletion, withdrawal
    }

    private enum DefaultsScenario: Scenario {
        static let expected = [
            "cut-over", "cut-over back", "deleted", "the alarm is disarmed", "a write is let in", "a risk is removed",
            "event FreezeRestored", "a write is rejected", "the controller is killed",
        ]

        static func live(_ life: Life) { live(life, accepting: []) }

        static func live(_ life: Life, accepting risks: [MigrationRiskType]) {
            let course = Course.allCases[life.index % Course.allCases.count]
            let hasGateways = life.chance(40)
            guard let story = MigrationStory(MigrationStory.world(life), hasGateways: hasGateways) else { return }
            let clients = LockClients(
                story, holder: .init(at: hasGateways && life.chance(50) ? nil : "old"),
                contender: .init(at: hasGateways ? nil : "old"))
            clients.mayLoseLease = true
            story.simulator.add(clients)
            story.simulator.run(for: .seconds(2))
            story.begin { spec in
                spec.acceptedRisks = risks
                spec.cutover.mode = .automatic
            }
            story.run {
                if story.migration?.awaitsAcceptance == true { removeRisk(of: clients, hasGateways: hasGateways, life) }
                return story.phase == .completed
            }
            if !hasGateways, !clients.contender.isDead { clients.contender.cluster = "new" }
            live(for: life.draw(1...10), in: story)
            story.controller.kill(for: 45)
            live(for: 20, in: story)
            take(course, in: story)
            let acknowledged = story.new.clients.acknowledged
            story.settle()
            let serving = story.old.record?.status.retirement == nil ? story.source : story.new.raft
            life.require(
                serving?.state.keys.continues(acknowledged) == true, .writesKept, "the serving side lacks a write")
            life.require(story.migration?.acceptsLostWrites != true, .writesKept, "the rollback was refused")
        }

        /// Does what the status advises.
        private static func removeRisk(of clients: LockClients, hasGateways: Bool, _ life: Life) {
            for client in [clients.holder, clients.contender] where client.cluster != nil && !client.isDead {
                life.count("a risk is removed", "USER stops a client of the lock, or connects it to a gateway")
                if hasGateways { client.cluster = nil } else { client.isDead = true }
            }
        }

        private static func take(_ course: Course, in story: MigrationStory) {
            switch course {
            case .deletion: delete(in: story)
            case .rollback: rollBack(in: story)
            case .disarming: disarm(in: story)
            case .rollbackAndDeletion:
                rollBack(in: story)
                delete(in: story)
            case .disarmingAfterDeletion:
                delete(in: story)
                disarm(in: story)
            case .withdrawal:
                story.directWrites = 0
                story.wish(.rolledBack)
                story.run { story.migration?.status.wayBack?.state == .inStep || story.phase == .rolledBack }
                if story.phase == .completed { story.edit("withdraws the rollback") { $0.goal = .migrated } }
                live(for: 20, in: story)
                rollBack(in: story)
            }
        }

        /// The rollback waits for the forgotten writers, until the user stops them.
        private static func rollBack(in story: MigrationStory) {
            story.wish(.rolledBack)
            live(for: 20, in: story)
            story.directWrites = 0
            story.run { story.phase == .rolledBack }
        }

        private static func delete(in story: MigrationStory) {
            story.delete()
            story.run { story.migration == nil }
            live(for: 10, in: story)
        }

        private static func disarm(in story: MigrationStory) {
            story.disarm()
            guard story.promises.wasDisarmed, story.old.clients.write(to: story.source) else { return }
            story.life.count("a write is let in")
            story.run { story.old.record?.status.retirement?.hasOwnWrites == true }
            story.run { !story.source.state.alarms.isEmpty }
        }

        /// A forgotten writer tries the source in each second, and a forgotten reader has its addresses.
        private static func live(for seconds: Int, in story: MigrationStory) {
            for _ in 0..<seconds where !story.life.hasFailed {
                let isLeft = story.directWrites > 0 && story.phase != .rolledBack && story.source.hasQuorum
                if isLeft, !story.old.clients.write(to: story.source) { story.life.count("a write is rejected") }
                story.tick()
            }
        }
    }

    @Test("With the risk of its leases accepted, the stopped controller lets a lock get two holders")
    func accepted() {
        let isFound = (1...40 as ClosedRange<UInt64>).contains { seed in
            let life = Life(seed: seed)
            DefaultsScenario.live(life, accepting: [.leasesWithoutGateway])
            return life.violation?.invariant == .oneHolder
        }
        #expect(isFound)
    }

    @Test func lives() async { await Simulation<DefaultsScenario>.check(lives: 24, long: 1_000) }
}
