import Model

@testable import Plans

/// A user changes the version in the specs of whole clusters, and a standing rollout paces them while faults strike.
enum StandingScenario: Scenario {
    static let expected = ["a cluster waits for an approval", "the waves have passed"]

    private static let (old, new) = ("3.5.30", "3.5.33")

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1)
        let clusters = ["test", "prod"].map { name in
            simulator.addCluster(name) { cluster in
                cluster.metadata.labels = ["env": name]
                (cluster.spec.size, cluster.spec.backup) = (name == "test" ? 1 : 3, .daily)
                cluster.spec.inspections.checkup.enabled = false
            }
        }
        let prod = clusters[1]
        simulator.controller.inspections.loop.lateness = .seconds(120)
        simulator.settle()
        var rollout = EtcdRollout()
        rollout.metadata = ObjectMeta(name: "fleet")
        rollout.spec.waves = [Wave(name: "test", percent: nil, atOnce: 1), Wave(name: "rest", percent: 100, atOnce: 1)]
        rollout.spec.waves[0].selector = ["env": "test"]
        rollout.spec.waves[1].approval = true
        for index in 0..<2 { rollout.spec.waves[index].soak = .seconds(30) }
        simulator.store.rollouts.create(rollout)
        var stored: EtcdRollout { simulator.store.rollouts["fleet"] ?? EtcdRollout() }
        // The last wave comes first, and the rollout has had no pass yet.
        for cluster in clusters.reversed() {
            cluster.edit { $0.spec.version = new }
            simulator.run(for: .seconds(life.draw(0...5)))
        }
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 2), lostAnswers: life.either(0, 20), lostWrites: life.either(0, 10))
        func requireOld() {
            let early = prod.homes.first { $0.process.map { $0.launch.settings.version != old } ?? false }
            life.require(early == nil, .stopsForHarm, "\(early?.name ?? "") has the version before its wave")
        }
        var steps = 0
        simulator.run(atMost: 1500) {
            steps += 1
            if steps == 100 { simulator.controller.mishaps = ControllerModel.Mishaps() }
            requireOld()
            return stored.status.reason == "ApprovalNeeded"
        }
        life.require(stored.status.reason == "ApprovalNeeded", .converges, "it is at: \(stored.status.message)")
        life.count("a cluster waits for an approval")

        simulator.controller.mishaps = ControllerModel.Mishaps()
        simulator.faults.strike(in: prod.raft, among: [.crash, .lostData])
        simulator.run(for: .seconds(30))
        let isRepaired = simulator.run(atMost: 1500) {
            requireOld()
            return prod.record?.status.readyMembers == 3 && prod.homes.count(where: \.serves) == 3
                && prod.record?.status.conditions[.progressing]?.reason == EtcdRollout.waitReason
        }
        life.require(isRepaired, .converges, "the repair waits for the wave")

        simulator.store.rollouts.edit("fleet") { $0.spec.approved = [$0.approval(of: "rest")] }
        simulator.run(atMost: 1500) { stored.status.phase == .completed || stored.status.phase == .stopped }
        life.require(stored.status.phase == .completed, .converges, "it is at: \(stored.status.message)")
        simulator.settle()
        let late = simulator.world.homes.first { $0.process.map { $0.launch.settings.version != new } ?? false }
        life.require(late == nil, .converges, "\(late?.name ?? "") has the former version")
        life.require(life.counts["a rollout writes", default: 0] == 0, .writtenOnce, "a standing rollout has written")
        life.count("the waves have passed")
    }
}
