import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct EncryptionSimulationTests {
    @Test func aChangeSurvivesAFaultAtEachStep() async {
        await Simulation<EncryptionScenario>.check(lives: 35, long: 10_000)
    }

    @Test("If the probes miss one of these facts, the simulation complains", arguments: World.BlindSpot.allCases)
    func blindSpots(spot: World.BlindSpot) {
        let complains = (0..<60).contains { number in
            let life = Life(seed: TestSeed.of("life \(number) without \(spot)"))
            EncryptionScenario.live(life, fault: spot == .peerURLs ? .lostMove : .member, blindSpot: spot)
            return life.violation?.invariant == .reachable
        }
        #expect(complains)
    }
}

/// TLS is turned on or off, something happens at one of the steps, and the change ends without a person.
enum EncryptionScenario: Scenario {
    enum Fault: String, CaseIterable {
        case member = "a member is killed"
        case leader = "the leader is killed"
        case all = "all members are killed"
        case controller = "the controller ends"
        case edit = "the spec changes again"
        case operation = "an operation comes between"
        case lostMove = "a move is not noted, and TLS is turned back"
    }

    static let expected = Fault.allCases.map(\.rawValue) + [World.oneWayStart, "the spec is reached"]

    static func live(_ life: Life) { live(life, fault: Fault.allCases[life.index % Fault.allCases.count]) }

    static func live(_ life: Life, fault: Fault, blindSpot: World.BlindSpot? = nil) {
        let simulator = Simulator(life, hosts: 1) { cluster in
            cluster.spec.size = life.either(1, 3, 3, 3)
            cluster.spec.version = life.either("3.4.23", "3.4.23", "3.5.30")
            if life.chance(35) { cluster.spec.tls = .withOwnAuthority }
        }
        let (cluster, user) = (simulator.main, User(simulator))
        simulator.world.blindSpot = blindSpot
        if life.chance(50) { user.turnUsers(on: true) }
        simulator.settle()
        user.make(.encryption)
        if fault == .lostMove {
            loseMove(simulator, user)
        } else {
            // Three members have about 30 states, and one has 10.
            var (rest, last) = (life.draw(0...9 * (cluster.record?.spec.size ?? 1)), state(of: cluster))
            simulator.run(atMost: 400) {
                check(cluster)
                if state(of: cluster) != last { (rest, last) = (rest - 1, state(of: cluster)) }
                return rest <= 0 || simulator.gap == nil
            }
            strike(fault, simulator, user)
            simulator.run(steps: life.draw(0...4))
            if life.chance(40) { strike(life.either(.member, .controller, .edit, .operation), simulator, user) }
        }
        simulator.settle { check(cluster) }
        check(cluster)
    }

    private static func state(of cluster: SimulatedCluster) -> [String] {
        let members = cluster.record?.status.members ?? []
        return members.map { "\($0.settings?.tls.rawValue ?? "") \($0.formerSettings == nil) \($0.endpoint)" }
            + [cluster.record?.status.action?.reason ?? ""]
    }

    private static func strike(_ fault: Fault, _ simulator: Simulator, _ user: User) {
        let (life, cluster) = (simulator.life, simulator.main)
        life.count(fault.rawValue, "FAULT \(fault.rawValue)")
        var victims: [Home?] = []
        switch fault {
        case .member: victims = [life.pick(cluster.homes)]
        case .leader: victims = [cluster.raft.flatMap { $0.home(of: $0.leader) }]
        case .all: victims = cluster.homes
        case .controller: simulator.controller.kill(for: life.either(1, 20))
        case .edit where cluster.record?.spec.auth?.enabled == true && life.chance(50): user.turnUsers(on: false)
        case .edit, .lostMove: user.make(.encryption)
        case .operation: user.make(.operation)
        }
        for home in victims.compactMap(\.self) { simulator.world.exit(home, .environment) }
        simulator.world.connect()
    }

    /// etcd has a new peer URL, and the controller ends before it has stored that.
    private static func loseMove(_ simulator: Simulator, _ user: User) {
        let cluster = simulator.main
        simulator.controller.mishaps.lostAnswers = 60
        let isLost = simulator.run(atMost: 400) {
            let members = cluster.record?.status.members ?? []
            return members.allSatisfy { $0.isMoved(toTLS: cluster.record?.spec.tls != nil) }
                || members.contains { cluster.raft?[$0.knownID ?? 0]?.peerURL == $0.otherPeerURL }
        }
        guard isLost else { return }
        simulator.controller.kill(for: 1)
        strike(.lostMove, simulator, user)
    }

    private static func check(_ cluster: SimulatedCluster) {
        let life = cluster.world.life
        let stop = cluster.record?.status.rollout?.stopReason ?? ""
        life.require(stop.isEmpty, .converges, "the change has stopped: \(stop)")
        for home in cluster.homes {
            guard let process = home.process, let data = home.data else { continue }
            life.require(
                !process.isOneWay || life.now - process.startTime < .seconds(300), .reachable,
                "\(home.name) has rejected clients without TLS for five minutes")
            let listed = data.raft[data.id]?.peerURL
            life.require(
                process.launch.settings.tls == .optional || listed == process.launch.peerURL, .reachable,
                "\(home.name) does not listen at \(listed ?? "")")
        }
    }
}
