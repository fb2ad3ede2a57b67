import TestSupport
import Testing

/// Rollouts over a modelled fleet, with the real step and the real budget of disruption.
@Suite struct WaveSimulationTests {
    private enum SmallFleet: Scenario {
        static let expected: [String] = [
            "change of the leader", "lost write", "the status is not stored", "lost answer of the budget",
            "edit of a user",
            "wait for the budget", "Completed", "Reverted",
        ]

        static func live(_ life: Life) {
            WaveWorld(clusters: life.draw(10...16), hosts: 6, isBad: life.index % 2 == 0, in: life).live()
        }
    }

    private enum LargeFleet: Scenario {
        static let expected: [String] = ["Reverted"]

        static func live(_ life: Life) {
            // A good release takes many more passes, so only a long run has one.
            WaveWorld(clusters: 1000, hosts: 100, isBad: life.index % 10 != 9, in: life).live()
        }
    }

    @Test("A rollout ends or stops for harm, writes each cluster once, and keeps the edits of users")
    func smallFleets() async {
        await Simulation<SmallFleet>.check(lives: 12, long: 600)
    }

    @Test("A rollout upgrades whole clusters, one member of the fleet at a time")
    func wholeClusters() async {
        await Simulation<RolloutScenario>.check(lives: 3, long: 300)
    }

    @Test("A standing rollout lets no member jump ahead of its wave, also not one that is repaired")
    func manifests() async {
        await Simulation<StandingScenario>.check(lives: 3, long: 300)
    }

    @Test("With 1,000 clusters on 100 hosts, a release that harms one in ten stops in the first wave that meets one")
    func largeFleet() async {
        await Simulation<LargeFleet>.check(lives: 1, long: 10)
    }
}
