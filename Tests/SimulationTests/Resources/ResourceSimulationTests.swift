import Model
import Testing

@testable import Plans

@Suite struct ResourceSimulationTests {
    @Test func raisedLimitsReachKilledMembers() async {
        await Simulation<MemoryLimitScenario>.check(lives: 16, long: 2_000)
    }

    @Test func clustersInMemoryReturnByThemselves() async {
        await Simulation<LostMemoryScenario>.check(lives: 24, long: 3_000)
    }
}

/// The members need more memory than their limit, until a user raises it.
enum MemoryLimitScenario: Scenario {
    static let expected = ["event MemberOutOfMemory", "event MemoryLimitRaised", "the spec is reached"]

    static func live(_ life: Life) {
        let (low, high) = (ByteCount.mebibytes(256), ByteCount.gibibytes(1))
        let simulator = Simulator(life, hosts: life.either(1, 4)) { cluster in
            cluster.spec.size = life.either(1, 3, 3, 5)
            cluster.spec.resources = ClusterResources(cpu: nil, memory: low)
        }
        let (world, controller) = (simulator.world, simulator.controller)
        guard simulator.run(atMost: 60, until: { simulator.gap == nil }) else { return }
        // Only some members have the clients that need the memory.
        let hungry = world.homes.prefix(life.draw(1...world.homes.count))
        var kills: Int64 = 0
        func kill() {
            // A host raises the limit of a running process to that of its last order.
            for home in hungry where home.process != nil && home.lastLaunch?.settings.resources?.memory == low {
                let count = (home.memoryKills?.count ?? 0) + 1
                home.memoryKills = MemoryKills(count: count, time: life.now.wholeSeconds, member: home.name, limit: low)
                kills += 1
                world.exit(home, .environment)
                world.connect()
            }
        }
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 15), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 25))
        for step in 0..<life.draw(8...20) where !life.hasFailed {
            if step == 6 { simulator.main.edit { $0.spec.resources?.memory = high } }
            kill()
            simulator.step()
        }
        simulator.settle(with: kill)
        let status = simulator.main.record?.status
        life.require(
            world.homes.allSatisfy { $0.process?.launch.settings.resources?.memory == high }
                && status?.conditions[.resourcesEnforced]?.status == .true, .converges, "a member has its former limit")
        life.require(
            status?.memoryKills?.count == kills && status?.memoryKills?.limit == low, .freshEvidence,
            "the status has \(status?.memoryKills?.count ?? 0) of \(kills) kills")
        life.require(world.hosts.allSatisfy(\.quarantine.isEmpty), .quarantined, "a killed member lost its data")
    }
}

/// Machines with members in memory restart, several times, and no user helps.
enum LostMemoryScenario: Scenario {
    static let expected = [
        "event MemoryDataLost", "event RecoverySucceeded", "writes are lost", "it starts empty", "the spec is reached",
    ]

    static func live(_ life: Life) {
        let hasBackups = life.chance(50)
        let simulator = Simulator(life, hosts: life.either(1, 4, 6)) { cluster in
            cluster.spec.size = life.either(1, 3, 3, 5)
            (cluster.spec.storage.medium, cluster.spec.storage.acceptDataLoss) = (.memory, !hasBackups)
        }
        let (world, controller) = (simulator.world, simulator.controller)
        let restore = controller.restores
        var statements = 0
        func believe() {
            guard life.counts["event MemoryDataLost"] ?? 0 > statements else { return }
            (statements, simulator.main.clients.statedLoss) = (life.counts["event MemoryDataLost"] ?? 0, .max)
        }
        for round in 0..<life.either(1, 2, 2) where !life.hasFailed {
            guard simulator.run(atMost: 60, until: { simulator.gap == nil }) else { break }
            simulator.run(steps: life.draw(1...3))
            if hasBackups, round == 0 || life.chance(50) { User(simulator).awaitBackup() }
            for _ in 0..<life.draw(0...6) { simulator.main.clients.work() }
            let isOutage = life.chance(60)
            for host in world.hosts where isOutage || life.chance(40) { restart(host, in: simulator) }
            controller.mishaps = ControllerModel.Mishaps(
                kills: life.either(0, 10), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 15))
            restore.failures = life.either(0, 15)
            for _ in 0..<life.draw(10...30) where !life.hasFailed {
                believe()
                simulator.step()
            }
            restore.failures = 0
            simulator.settle(with: believe)
            if simulator.main.record?.status.recovery?.startsEmpty == true {
                life.count("it starts empty")
                life.require(!hasBackups, .writesKept, "the cluster starts empty without consent")
            }
        }
    }

    private static func restart(_ host: Host, in simulator: Simulator) {
        guard let first = host.homes.first else { return }
        simulator.life.count("a machine restarts", "FAULT \(host.name) restarts")
        for home in host.homes {
            simulator.world.stop(home)
            if home.lastLaunch?.isFenced == false { home.data = nil }
        }
        if host.isOwn { simulator.controller.kill() } else { simulator.faults.strike(.hostOff, first) }
        simulator.main.wake()
    }
}
