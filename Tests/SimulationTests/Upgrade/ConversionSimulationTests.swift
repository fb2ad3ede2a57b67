import Model
import Testing

@testable import Plans

@Suite struct ConversionSimulationTests {
    @Test func convertedDataServesAgain() async { await Simulation<ConversionScenario>.check(lives: 12, long: 2000) }
}

/// The last member gets a new minor version and converts the data, but ends before the controller has seen it serve.
enum ConversionScenario: Scenario {
    static let expected = ["the data is converted unseen", "event DataConverted", "the spec is reached"]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1) { cluster in
            ClusterScenario.configure(&cluster, size: life.either(1, 1, 3), life)
            cluster.spec.version = "3.4.37"
        }
        let world = simulator.world
        simulator.settle()
        simulator.main.edit { $0.spec.version = "3.5.33" }
        func last() -> Home? {
            guard simulator.main.homes.allSatisfy({ $0.launch?.settings.version == "3.5.33" }) else { return nil }
            return simulator.main.homes.first { $0.process?.readyTime != nil }
        }
        guard simulator.run(atMost: 400, until: { last() != nil }), let home = last() else { return }
        // The controller sees nothing of these starts.
        for _ in 0..<(life.index.isMultiple(of: 2) ? 1 : RolloutPlan.uncertainStarts) {
            while home.process?.answers != true, let next = world.nextEvent {
                life.advance(by: max(.zero, next - life.now))
                world.tick()
            }
            world.exit(home, .crashing(1))
        }
        if simulator.main.raft?.line.minor == 5 { life.count("the data is converted unseen") }
        // The controller decides before the next start.
        home.restartTime = life.now + .seconds(30)
        simulator.settle(with: User(simulator).help)
    }
}
