import Model
import Testing

@testable import Plans

@Suite struct RecoverySimulationTests {
    @Test func recoveriesLoseOnlyWhatTheyState() async {
        await Simulation<RecoveryScenario>.check(lives: 75, long: 5_000)
    }

    @Test func clustersServeFromTheirLearner() async {
        await Simulation<LostCityScenario>.check(lives: 8, long: 2_000)
    }
}

/// A cluster loses its quorum, for a while or for ever, and a user asks for a recovery until it serves again.
enum RecoveryScenario: Scenario {
    static let expected = [
        "event RecoverySucceeded", "event SurveyFailed", "writes are lost", "a member is chosen", "a backup is chosen",
        "the loss is Unknown", "the controller is killed", "the spec is reached",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 1, 4, 6)) { $0.spec.size = life.either(1, 3, 3, 3, 5) }
        let (controller, rescuer) = (simulator.controller, Rescuer(simulator))
        for _ in 0..<life.either(1, 1, 1, 2) where !life.hasFailed {
            guard simulator.run(atMost: 60, until: { simulator.gap == nil }) else { break }
            simulator.run(steps: life.draw(1...3))
            User(simulator).awaitBackup()
            simulator.run(steps: life.draw(2...5))
            // A member that is away meanwhile has older data than the others.
            if life.chance(50) {
                simulator.faults.strike(in: simulator.main.raft, among: [.isolation, .hang, .cutHost])
                simulator.run(steps: life.draw(1...4))
            }
            let homes = loseQuorum(in: simulator)
            controller.mishaps = ControllerModel.Mishaps(
                kills: life.either(0, 10, 25), lostAnswers: life.either(0, 0, 30), lostWrites: life.either(0, 0, 15))
            controller.restores.failures = life.either(0, 0, 15)
            controller.restores.isToolFaulty = life.chance(15)
            for _ in 0..<life.draw(10...45) where !life.hasFailed {
                if life.chance(5) {
                    simulator.faults.strike(
                        in: simulator.main.raft, among: [.crash, .hang, .silentAgent, .hostOff, .fullDisk])
                }
                rescuer.act()
                simulator.step()
                if simulator.gap == nil { break }
            }
            (controller.restores.failures, controller.restores.isToolFaulty) = (0, false)
            simulator.settle {
                simulator.endHangingProcesses()
                rescuer.act()
            }
            for (home, keys) in homes
            where !life.hasFailed && home.incarnation != simulator.main.record?.status.incarnation {
                let kept = home.host.quarantine.contains { $0.home === home && !$0.isCopy }
                life.require(
                    kept && home.data?.state.keys.continues(keys) == true, .quarantined,
                    "the former data of \(home.name) is not in quarantine")
            }
        }
    }

    /// Takes a majority of the members away, mostly with their data; returns the data that is left.
    private static func loseQuorum(in simulator: Simulator) -> [(home: Home, keys: Keyspace)] {
        let (life, world) = (simulator.life, simulator.world)
        var homes = world.homes.filter { $0.data != nil }
        // The controller has not seen the last writes.
        for _ in 0..<life.draw(0...4) { simulator.main.clients.work() }
        for _ in 0..<min(homes.count, homes.count / 2 + life.either(1, 1, 1, 2)) {
            let home = homes.remove(at: life.draw(0...homes.count - 1))
            var kinds: [Faults.Kind] = [.lostData, .lostHome, .corruptData, .panics, .panics, .isolation]
            if !home.host.isOwn, world.hosts.count > 4 { kinds += [.lostHost, .hostOff] }
            simulator.faults.strike(life.pick(kinds) ?? .lostData, home)
        }
        return world.homes.compactMap { home in home.data.map { (home, $0.state.keys) } }
    }
}

/// All voting members are destroyed, and only the learner is left; it may have been cut off or have made room before.
enum LostCityScenario: Scenario {
    static let expected = ["event RecoverySucceeded", "a member is chosen", "the spec is reached"]

    static func live(_ life: Life) {
        let simulator = LearnerScenario.simulator(life, size: life.either(1, 3, 3), hosts: life.either(1, 6))
        let (controller, world, rescuer) = (simulator.controller, simulator.world, Rescuer(simulator))
        let isFormed = simulator.run(atMost: 80) { simulator.gap == nil }
        guard isFormed, let learner = world.homes.first(where: { $0.name.contains("learner") }) else {
            return life.require(false, .converges, simulator.gap ?? "")
        }
        simulator.run(steps: life.draw(1...4))
        if life.chance(30) { simulator.faults.strike(.isolation, learner) }
        if life.chance(30) {
            simulator.main.edit { $0.spec.size = $0.spec.size == 1 ? 3 : 5 }
            simulator.run(atMost: 20) { simulator.main.record?.status.learners.first?.mayRun == false }
        }
        for _ in 0..<life.draw(0...4) { simulator.main.clients.work() }
        let kept = learner.data?.state.keys ?? Keyspace()
        for home in world.homes where home !== learner && home.data != nil {
            simulator.faults.strike(home.host.isOwn || life.chance(40) ? .lostData : .lostHost, home)
        }
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostAnswers: life.either(0, 0, 30), lostWrites: life.either(0, 0, 15))
        // The cluster also has a backup, which is older.
        rescuer.favourite = learner.name
        rescuer.rescue(disturbedFor: life.draw(10...45))
        life.require(
            simulator.main.raft?.state.keys.continues(kept) ?? false, .writesKept,
            "writes that the learner had are lost")
    }
}
