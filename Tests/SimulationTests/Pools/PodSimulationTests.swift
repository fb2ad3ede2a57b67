import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct PodSimulationTests {
    @Test func eachEventOfKubernetesAlone() async {
        let round = PodEvents.Kind.allCases.count
        await Simulation<SinglePodEventScenario>.check(lives: round, long: 50 * round)
    }

    @Test func clustersInPodsKeepTheirPromises() async {
        await Simulation<PodScenario>.check(lives: 16, long: 1_000)
    }
}

/// A cluster in Pods, or on its way there, meets a few events that overlap, and must then reach its spec.
enum PodScenario: Scenario {
    /// Any end of a Pod destroys a deleted claim, so that event is only safe alone.
    private static let overlapping = PodEvents.Kind.allCases.filter { $0 != .deletedClaims }

    static let expected =
        ["write", "a Pod starts", "the spec is reached"]
        + (Soak.isLong
            ? overlapping.map(\.rawValue) + [
                "an agent stops its member", "a write of the pool fails", "a creation finds its object",
                "a trial Pod is created",
            ] : [])

    /// A cluster that has not formed yet, beside four machines and a pool whose watches may be late.
    static func start(_ life: Life, _ configure: (inout EtcdClusterSpec) -> Void) -> (Simulator, PoolModel) {
        let simulator = Simulator(life, hosts: 4) { cluster in
            cluster.spec.backup = .daily
            cluster.spec.place(in: "kubernetes")
            configure(&cluster.spec)
        }
        let pools = PoolModel(simulator.controller)
        simulator.add(pools)
        simulator.patience = 3000
        for kind in PoolObject.Kind.allCases where life.chance(25) {
            pools.kubernetes.mirror.lags[kind] = .seconds(life.either(1, 1, 20))
        }
        return (simulator, pools)
    }

    static func live(_ life: Life) {
        let isOnMachines = life.chance(15)
        let (simulator, pools) = start(life) { spec in
            spec.size = life.either(1, 3, 3, 3, 3, 5)
            spec.placement?.replaceAfter = .seconds(life.either(30, 30, 300))
            if life.chance(15) { spec.learners = ClusterLearners() }
            if isOnMachines { spec.place(in: "") }
        }
        let events = PodEvents(simulator, pools)
        simulator.run(atMost: life.chance(90) ? 300 : life.draw(1...12)) { simulator.gap == nil }
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 0, 10), lostAnswers: life.either(0, 0, 30), lostWrites: life.either(0, 0, 15))
        events.saveRecords()
        if isOnMachines { events.cause(.move) }
        let kinds = overlapping + [.olderRecords, .emptyList, .silentNode]
        for _ in 0..<life.draw(2...4) where !life.hasFailed {
            events.cause(life.pick(kinds) ?? .eviction)
            simulator.run(steps: life.either(0, life.draw(1...8), life.draw(8...40)))
            if life.chance(20) { events.saveRecords() }
        }
        events.settle()
    }
}

/// One event meets a cluster at rest, which loses neither its quorum nor more than the event takes.
enum SinglePodEventScenario: Scenario {
    static let expected =
        PodEvents.Kind.allCases.map(\.rawValue) + [
            "change Stop", "a Pod is renewed", "a node is empty", "the budget refuses an eviction",
            "a Pod gets another etcd", "a host is deleted", "a claim is quarantined", "a successor is refused",
            "a PersistentVolumeClaim is deleted", "a Service is deleted", "the spec is reached",
        ]

    static func live(_ life: Life) {
        let kinds = PodEvents.Kind.allCases
        let kind = kinds[life.index % kinds.count]
        let size = life.index < kinds.count ? 3 : life.either(1, 3, 3, 5)
        let (simulator, pools) = PodScenario.start(life) { $0.size = size }
        let events = PodEvents(simulator, pools)
        simulator.settle()
        func members() -> [MemberID] { simulator.main.raft?.voters.map(\.id) ?? [] }
        func pods() -> [String] { pools.kubernetes.pods.map(\.uid) }
        let before = (members: members(), pods: pods())
        events.saveRecords()
        if kind == .olderRecords {
            events.cause(.drainedHost)
            events.settle()
        }
        // A hibernation stops all members.
        pools.expectsQuorum = size > 1 && kind != .edit
        events.cause(kind)
        simulator.run(steps: kind == .badImage || kind == .silentNode ? 40 : 10)
        events.settle()
        if kind == .move {
            events.cause(.move)
            events.settle()
        }
        life.require(!kind.keepsMembers || members() == before.members, .quarantined, "a member was replaced")
        life.require(!kind.keepsPods || pods() == before.pods, .deletedOnPurpose, "a Pod was replaced")
        let isPlanned = [.eviction, .drains, .image, .resources].contains(kind)
        life.require(
            !isPlanned || life.counts["an agent stops its member"] == nil, .oneAtATime,
            "a Pod has ended before its member handed over")
        pools.expectsQuorum = false
        if life.index.isMultiple(of: 5) { events.deleteCluster() }
    }
}
