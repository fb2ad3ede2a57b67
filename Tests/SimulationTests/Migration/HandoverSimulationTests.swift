import Model
import Testing

/// Migrations behind gateways with several instances, with the faults of ``MigrationSimulationTests`` and their own.
@Suite struct HandoverSimulationTests {
    private enum HandoverScenario: Scenario {
        static let expected = [
            "cut-over", "failover", "event RolledBack", "event Cancelled", "deleted", "the controller is killed",
            "source lost", "event GatewaysSwitched", "event GatewaySilent", "event GatewayHoldEnded",
            "event EndsDiffer", "job sealGateways", "lost order", "late order", "hold expired", "abandoned hold",
            "gateway restart", "sealed restart", "gateway cut off", "new instance",
        ]

        private static let turns: [MigrationPlot.Turn] = [
            .nothing, .rollback, .failover, .cancellation, .rollback, .deletion, .rollback, .deletionOfSource,
        ]

        static func live(_ life: Life) {
            let turn = turns[life.index % turns.count]
            let method: MigrationMethod = life.either(.exact, .exact, .copy, turn == .failover ? .exact : .snapshot)
            let simulator = MigrationStory.world(life, hasDestination: method == .copy)
            guard let story = MigrationStory(simulator, hasGateways: true) else { return }
            // Beside the gateways, leases expire at the source, and a few clients write to it directly.
            story.directWrites = 8
            story.begin { spec in
                spec.method = method
                spec.padRevisions = method == .copy
                spec.cutover.mode = turn == .failover && life.chance(60) ? .never : .automatic
                spec.cutover.freeze = life.chance(60) ? .gateway : .alarm
                spec.cutover.source = life.either(.frozen, .frozen, .released)
            }
            simulator.add(InstanceFaults(simulator))
            MigrationPlot(story: story, turn: turn).live()
        }
    }

    /// Breaks instances, most often in the few steps in which they hold or are sealed.
    private final class InstanceFaults: Activity {
        private unowned let simulator: Simulator

        init(_ simulator: Simulator) { self.simulator = simulator }

        func work() {
            guard simulator.controller.migrations.hasFaults else { return }
            let instances = simulator.world.gateways
            let permille =
                instances.contains(where: \.isSealed) ? 250 : instances.contains(where: \.holdsWrites) ? 30 : 4
            if simulator.life.draw(1...1000) <= permille { simulator.gateways.disturb() }
        }
    }

    @Test func lives() async { await Simulation<HandoverScenario>.check(lives: 56, long: 2_000) }
}
