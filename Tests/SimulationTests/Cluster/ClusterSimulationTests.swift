import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct ClusterSimulationTests {
    @Test func clustersKeepTheirPromisesThroughFaultsAndEdits() async {
        await Simulation<ClusterScenario>.check(lives: 80, long: 25_000)
    }

    @Test func eachFaultAndEditAlone() async {
        let round = SingleEventScenario.round
        await Simulation<SingleEventScenario>.check(lives: 2 * round, long: 20 * round)
    }
}

/// A cluster is created, meets a few edits and faults that overlap, and must then reach its spec.
enum ClusterScenario: Scenario {
    /// All faults and edits, and what follows from them; in a short run ``SingleEventScenario`` must show them.
    static let events =
        Faults.Kind.allCases.map(\.rawValue) + User.Edit.allCases.map(\.rawValue)
        + ClusterAction.Kind.allCases.filter { ![.stop, .enableDowngrade, .cancelDowngrade].contains($0) }
        .map { "change \($0.rawValue)" } + [
            "write", "backup", "quarantine", "event SettingsRefused", "a deletion gives up a host",
            "the spec is reached",
        ]

    static let expected =
        ["the controller is killed", "write", "quarantine", "the spec is reached"]
        + (Soak.isLong ? events + ["an answer is lost", "the status is not stored"] : [])

    static func configure(_ cluster: inout EtcdCluster, size: Int, _ life: Life) {
        cluster.spec.size = size
        cluster.spec.version = life.either("3.4.37", "3.5.30", "3.5.30")
        cluster.spec.backup = .daily
        cluster.spec.placement = ClusterPlacement()
        cluster.spec.placement?.replaceAfter = .seconds(30)
    }

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4, 4)) { cluster in
            configure(&cluster, size: life.either(1, 1, 3, 3, 3, 3, 3, 3, 5), life)
        }
        let user = User(simulator)
        user.isRestoredByCommand = life.index.isMultiple(of: 2)
        // Most faults meet a cluster that has formed.
        if life.chance(85) {
            simulator.run(atMost: 30) { simulator.gap == nil }
        } else if life.chance(30) {
            simulator.run(steps: life.draw(0...6))
            user.make(.badFlag)
        }
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 0, 10, 25), lostAnswers: life.either(0, 0, 30), lostWrites: life.either(0, 0, 15))
        user.saveRecord()
        for _ in 0..<life.draw(1...3) where !life.hasFailed {
            if life.chance(45) {
                simulator.faults.strike(
                    in: simulator.main.raft, among: Faults.Kind.allCases + [.silentAgent, .cutHost, .lostHost])
            } else {
                user.make(
                    life.pick(User.Edit.allCases + [.size, .flag, .operation, .encryption, .olderRecord]) ?? .size)
            }
            simulator.run(steps: life.draw(0...10))
            // The worst moment for a fault is after a change was decided, and before it is made.
            if life.chance(35),
                simulator.run(
                    atMost: 4, until: { simulator.controller.clusters.changes[simulator.main.name].nextEnd != nil })
            {
                simulator.faults.strike(
                    in: simulator.main.raft, among: [.crash, .hang, .isolation, .hostOff, .lostData])
            }
            if life.chance(20) { user.saveRecord() }
        }
        // A deletion meets a host that is away, before or after its member is replaced.
        if simulator.world.hosts.count > 1, life.chance(12) {
            simulator.faults.strike(in: simulator.main.raft, among: [.cutHost, .lostHost])
            simulator.run(steps: life.either(0, 0, 30))
            user.make(.deletion)
        }
        simulator.run(steps: life.draw(0...4))
        user.relent()
        simulator.settle(with: user.help)
    }
}
