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
            guard simulator.run(atMost: 60, until: { simulator.gap == nil }), let cluster = controller.record else {
                break
            }
            simulator.run(steps: life.draw(1...3))
            var backup = EtcdBackup(of: cluster, before: "loss", at: life.now)
            backup.metadata.name = "backup-\(controller.backups.records.count)"
            controller.backups.create(backup, of: cluster)
            simulator.run(steps: life.draw(2...5))
            // A member that is away meanwhile has older data than the others.
            if life.chance(50) {
                simulator.faults.strike(in: simulator.raft, among: [.isolation, .hang, .cutHost])
                simulator.run(steps: life.draw(1...4))
            }
            let homes = loseQuorum(in: simulator)
            controller.mishaps = ControllerModel.Mishaps(
                kills: life.either(0, 10, 25), lostAnswers: life.either(0, 0, 30), lostWrites: life.either(0, 0, 15))
            rescuer.restore.failures = life.either(0, 0, 15)
            rescuer.restore.isToolFaulty = life.chance(15)
            for _ in 0..<life.draw(10...45) where !life.hasFailed {
                if life.chance(5) {
                    simulator.faults.strike(
                        in: simulator.raft, among: [.crash, .hang, .silentAgent, .hostOff, .fullDisk])
                }
                rescuer.act()
                simulator.step()
                if simulator.gap == nil { break }
            }
            (rescuer.restore.failures, rescuer.restore.isToolFaulty) = (0, false)
            simulator.settle {
                simulator.endHangingProcesses()
                rescuer.act()
            }
            for (home, keys) in homes where !life.hasFailed && home.incarnation != controller.record?.status.incarnation
            {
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
        for _ in 0..<life.draw(0...4) { world.clients.work(in: world) }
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
            controller.edit { $0.spec.size = $0.spec.size == 1 ? 3 : 5 }
            simulator.run(atMost: 20) { controller.record?.status.learners.first?.mayRun == false }
        }
        for _ in 0..<life.draw(0...4) { world.clients.work(in: world) }
        let kept = learner.data?.state.keys ?? Keyspace()
        for home in world.homes where home !== learner && home.data != nil {
            simulator.faults.strike(home.host.isOwn || life.chance(40) ? .lostData : .lostHost, home)
        }
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostAnswers: life.either(0, 0, 30), lostWrites: life.either(0, 0, 15))
        for _ in 0..<life.draw(10...45) where !life.hasFailed {
            rescuer.act()
            simulator.step()
        }
        simulator.settle { rescuer.act() }
        life.require(
            simulator.raft?.state.keys.continues(kept) ?? false, .writesKept, "writes that the learner had are lost")
    }
}

/// A person who runs `lodestone recover` whenever the cluster has no quorum, and believes what it states.
private final class Rescuer {
    private let simulator: Simulator
    private let user: User
    let restore: RestoreModel
    private var lastRequest: Timestamp?

    init(_ simulator: Simulator) {
        (self.simulator, user) = (simulator, User(simulator))
        restore = RecoveryModel(simulator.controller).restore
    }

    private var life: Life { simulator.life }

    func act() {
        if simulator.controller.record?.status.restore != nil { restore.admitClients() }
        guard let cluster = simulator.controller.record, cluster.metadata.annotations[EtcdCluster.operationKey] == nil,
            cluster.status.operation?.state != .running
        else { return }
        let (operation, recovery) = (cluster.status.operation, cluster.status.recovery)
        if operation?.type == .survey, operation?.state == .succeeded, let choices = recovery?.choices {
            let usable = choices.filter { $0.revision != nil }
            if let choice = life.chance(70) ? usable.first : life.pick(usable) { return approve(choice) }
        }
        guard simulator.raft?.hasQuorum != true || cluster.isRecoveryBegun,
            lastRequest.map({ life.now - $0 >= .seconds(10) }) ?? true
        else { return }
        for host in simulator.world.hosts where host.trouble == .destroyed && !host.isRemoved {
            guard operation?.message.contains("host remove \(host.name)") ?? false else { continue }
            host.isRemoved = true
            life.count("a host is removed", "USER \(host.name) is removed")
        }
        lastRequest = life.now
        life.note("USER a survey is requested")
        user.request(.survey)
    }

    private func approve(_ choice: RecoveryChoice) {
        let clients = simulator.world.clients
        let (lost, stated) = (clients.acknowledged.revision - (choice.revision ?? 0), choice.lostRevisions ?? 0)
        life.count(
            choice.isBackup ? "a backup is chosen" : "a member is chosen",
            "USER \(choice.name) is approved: revision \(choice.revision ?? 0), loss \(choice.loss?.rawValue ?? "") \(stated)"
        )
        life.count("the loss is \(choice.loss?.rawValue ?? "")")
        life.require(stated <= max(0, lost), .writesKept, "\(stated) revisions are stated as lost, and \(lost) are")
        clients.statedLoss = choice.loss == .exact ? Int(stated) : .max
        user.request(.recover) { $0.members = [choice.name] }
    }
}
