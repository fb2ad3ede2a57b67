import Model
import Testing

@testable import Plans

@Suite struct LearnerSimulationTests {
    @Test func learnersFollowAndGiveWay() async {
        await Simulation<LearnerScenario>.check(lives: 20, long: 10_000)
    }
}

/// A cluster with a learner meets edits and faults, and is repaired while its learner is away.
enum LearnerScenario: Scenario {
    static let expected = [
        "a learner is stopped", "repaired without the learner", "the controller is killed", "the spec is reached",
    ]

    /// A cluster that has not formed yet; of six hosts, the last two are in another city.
    static func simulator(_ life: Life, size: Int, hosts: Int) -> Simulator {
        let far = hosts == 1 ? [:] : ["city": "far"]
        let simulator = Simulator(life, hosts: hosts) { cluster in
            ClusterScenario.configure(&cluster, size: size, life)
            cluster.spec.learners = ClusterLearners()
            cluster.spec.learners?.hostSelector = far
        }
        for host in simulator.world.hosts.dropFirst(4) { host.labels = far }
        return simulator
    }

    static func live(_ life: Life) {
        let isDirected = life.index.isMultiple(of: 4)
        let simulator = simulator(
            life, size: isDirected ? 3 : life.either(1, 3, 3, 3), hosts: isDirected ? 6 : life.either(1, 6))
        let (controller, user) = (simulator.controller, User(simulator))
        user.saveRecord()
        if isDirected || life.chance(80) { simulator.run(atMost: 80) { simulator.gap == nil } }
        if isDirected { repairWithoutLearner(simulator) }
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostAnswers: life.either(0, 0, 30), lostWrites: life.either(0, 0, 15))
        for _ in 0..<life.draw(1...3) where !life.hasFailed {
            if life.chance(30) { user.saveRecord() }
            switch life.draw(0...9) {
            case 0...1: strikeLearner(in: simulator)
            case 2...3:
                simulator.faults.strike(in: simulator.main.raft, among: Faults.Kind.allCases.filter { $0 != .lostHost })
            case 4:
                let far = simulator.world.hosts.last?.labels ?? [:]
                simulator.main.edit { cluster in
                    cluster.spec.learners = cluster.spec.learners == nil ? ClusterLearners() : nil
                    cluster.spec.learners?.hostSelector = far
                }
            default:
                let edits = User.Edit.allCases.filter { $0 != .drain } + [.size, .size, .version, .encryption]
                user.make(life.pick(edits) ?? .size)
            }
            simulator.run(steps: life.draw(0...14))
        }
        // One host can be drained, because the members then still fit.
        if !isDirected, life.chance(15) { user.make(.drain) }
        user.relent()
        simulator.settle(with: user.help)
    }

    private static func learner(in simulator: Simulator) -> Home? {
        guard let cluster = simulator.main.record, let learner = cluster.status.learners.first else { return nil }
        return simulator.world.home(of: learner, in: cluster)
    }

    private static func strikeLearner(in simulator: Simulator) {
        guard let home = learner(in: simulator), home.process != nil else { return }
        let kinds = Faults.Kind.allCases.filter { $0 != .lostHost && (!$0.isOfHost || !home.host.isOwn) }
        simulator.faults.strike(simulator.life.pick(kinds) ?? .crash, home)
    }

    /// Destroys the learner's host and the data of a voting member, which must be replaced while the learner stays away.
    private static func repairWithoutLearner(_ simulator: Simulator) {
        let (life, world) = (simulator.life, simulator.world)
        guard let far = learner(in: simulator), let voter = world.homes.first(where: \.serves), let id = voter.data?.id
        else { return life.require(false, .converges, simulator.gap ?? "") }
        let spare = world.hosts.filter { $0.labels == far.host.labels && $0 !== far.host }
        for host in spare { host.isDrained = true }
        simulator.faults.strike(.lostHost, far)
        simulator.faults.strike(.lostData, voter)
        let isRepaired = simulator.run(atMost: 100) {
            let status = simulator.main.record?.status
            return simulator.main.raft?[id] == nil && status?.readyMembers == 3
                && status?.conditions[.progressing]?.reason == "UpToDate"
        }
        life.require(isRepaired, .converges, "the repair waits for the learner")
        let status = simulator.main.record?.status
        life.require(
            status?.conditions[.learnersReady]?.status == .false && status?.learners.first?.lag?.entries == nil,
            .freshEvidence, "a learner that is gone is ready, or has a lag")
        life.count("repaired without the learner")
        for host in spare { host.isDrained = false }
    }
}
