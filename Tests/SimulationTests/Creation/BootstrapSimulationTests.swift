import Model
import Testing

@testable import Plans

@Suite struct BootstrapSimulationTests {
    @Test func newClustersNeverStartEmptyBesideTheirBackups() async {
        await Simulation<BootstrapScenario>.check(lives: 30, long: 2_000)
    }
}

/// A cluster of another controller has stored backups, and may continue for a while; a new record gets its name.
enum BootstrapScenario: Scenario {
    static let expected = [
        "event BackupsExist", "event BackupsUnknown", "event FormerClusterRuns", "event BackupsFound",
        "the controller is killed", "the spec is reached",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4))
        let storage = simulator.world.storages[0]
        var latest = Keyspace(writes: [], revision: 1)
        func backUp() {
            latest = Keyspace(writes: latest.writes + [-Int(latest.revision)], revision: latest.revision + 1)
            var figures = StoredBackup()
            figures.name = "former-\(latest.revision)"
            var owner = BackedUpCluster()
            owner.name = "orders"
            owner.incarnation = "former"
            let trouble = exchange(&storage.trouble, with: nil)
            _ = try? storage.write(figures, latest, of: owner)
            storage.trouble = trouble
        }
        func requireNoMember(for time: Duration) {
            simulator.run(for: time)
            life.require(
                simulator.world.homes.isEmpty, .writesKept, "a member is created although the cluster must wait")
        }
        backUp()
        let isDeclared = life.chance(50)
        if life.chance(30) { storage.trouble = .unavailable }
        simulator.addCluster("orders") {
            $0.spec.size = life.either(1, 3)
            $0.spec.backup = BackupPolicy()
            $0.spec.backup?.interval = .seconds(3600)
            $0.spec.bootstrap = isDeclared ? .restoreOrEmpty : nil
        }
        simulator.disturbRestores()
        if storage.trouble != nil { requireNoMember(for: .seconds(40)) }
        storage.trouble = nil
        if !isDeclared { requireNoMember(for: .seconds(100)) }
        backUp()
        simulator.main.edit { $0.spec.bootstrap = .restoreOrEmpty }
        for _ in 0..<life.either(0, 12) {
            requireNoMember(for: .seconds(5))
            backUp()
        }
        simulator.run(steps: life.draw(5...40))
        simulator.controller.restores.failures = 0
        simulator.settle()
        life.require(
            simulator.main.raft?.state.keys.continues(latest) ?? false, .writesKept, "the cluster lacks the last backup"
        )
        life.require(simulator.main.record?.spec.restore == nil, .converges, "the spec differs from the manifest")
    }
}
