import Model

@testable import Plans

/// A rollout upgrades a few whole clusters that share a budget of one member, while members and the controller fail.
enum RolloutScenario: Scenario {
    static let expected = ["a rollout writes", "a cluster waits for its turn", "the rollout is completed"]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4))
        let clusters = ["first", "second", "third"].map { name in
            simulator.addCluster(name) { cluster in
                cluster.metadata.labels = ["fleet": "a"]
                (cluster.spec.size, cluster.spec.backup) = (name == "first" ? 1 : 3, .daily)
                // Members have no metrics, from which a checkup would count the requests of clients.
                cluster.spec.inspections.checkup.enabled = false
            }
        }
        simulator.controller.inspections.loop.lateness = .seconds(120)
        simulator.store.limitDisruptions(to: 1)
        simulator.settle()
        var rollout = EtcdRollout()
        rollout.metadata = ObjectMeta(name: "new")
        (rollout.spec.selector, rollout.spec.change.version) = (["fleet": "a"], "3.5.33")
        rollout.spec.waves = [Wave(name: "canary", percent: 1, atOnce: 1), Wave(name: "rest", percent: 100, atOnce: 2)]
        for index in 0..<2 { rollout.spec.waves[index].soak = .seconds(30) }
        simulator.store.rollouts.create(rollout)
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 2), lostAnswers: life.either(0, 20), lostWrites: life.either(0, 10))
        var status: EtcdRolloutStatus? { simulator.store.rollouts["new"]?.status }
        var steps = 0
        simulator.run(atMost: 1500) {
            steps += 1
            if steps == 150 { simulator.controller.mishaps = ControllerModel.Mishaps() }
            let turns = clusters.compactMap { $0.record?.status.disruption?.state }
            if turns.contains(.waiting) { life.count("a cluster waits for its turn") }
            let restarting = clusters.flatMap(\.homes).filter { $0.process?.isChange == true }.map(\.name)
            life.require(
                turns.count { $0 == .active } <= 1 && restarting.count <= 1, .withinBudget,
                "the turns are \(turns), and \(restarting) restart")
            life.require(status?.phase != .stopped, .stopsForHarm, "it stopped without harm: \(status?.message ?? "")")
            return status?.phase.isFinal ?? false
        }
        life.require(status?.phase == .completed, .converges, "the rollout is at: \(status?.message ?? "")")
        life.require(
            life.counts["a rollout writes"] == clusters.count, .writtenOnce, "not each cluster is written once")
        simulator.settle()
        let old = simulator.world.homes.first { $0.process?.launch.settings.version != "3.5.33" }
        life.require(old == nil, .converges, "\(old?.name ?? "") has the former version")
        life.count("the rollout is completed")
    }
}
