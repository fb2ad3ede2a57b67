import Testing

/// Migrations behind gateways with several instances, with the faults of ``MigrationSimulationTests`` and their own.
@Suite struct GatewaySimulationTests {
    private enum GatewayScenario: Scenario {
        static let expected = [
            "cut-over", "failover", "RolledBack", "Cancelled", "deleted", "kill", "source lost",
            "GatewaysSwitched", "GatewaySilent", "GatewayHoldEnded", "EndsDiffer", "job sealGateways", "lost order",
            "late order", "hold expired", "abandoned hold", "gateway restart", "sealed restart", "gateway cut off",
            "new instance",
        ]

        static func live(_ life: Life) {
            let world = MigrationWorld(in: life, hasGateways: true)
            for _ in 0..<life.draw(20...110) where !life.hasFailed {
                world.disturb()
                world.tick()
            }
            world.settle()
        }
    }

    @Test func lives() async { await Simulation<GatewayScenario>.check(lives: 150, long: 7_500) }
}
