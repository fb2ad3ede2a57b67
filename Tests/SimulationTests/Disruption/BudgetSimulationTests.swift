import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct BudgetSimulationTests {
    @Test func plannedWorkWaitsForItsTurnAndRepairsDoNot() async {
        await Simulation<BudgetScenario>.check(lives: 10, long: 5000)
    }
}

/// A cluster shares a budget of one member with a rival, while it is edited and meets faults.
enum BudgetScenario: Scenario {
    static let expected = ["the rival has a turn", "planned work", "repaired without a turn", "the spec is reached"]

    /// What `DisruptionKeeper` does, and the record of the rival.
    private final class Budget {
        private let limits = DisruptionLimits(perHost: nil, total: 1)
        private var ledger = DisruptionLedger()
        private var kills = 0
        private(set) var rival: ClusterDisruption?

        init(_ controller: ControllerModel) {
            controller.features[.connections] = { [self] controller, cluster, pass in
                recall(controller.life)
                ledger.note(stored: cluster.status.disruption, of: "orders", at: pass.now)
                return nil
            }
            controller.features[.budget] = { [self] controller, cluster, pass in
                guard let request = pass.request else { return nil }
                let answer = ledger.ask(request, for: "orders", within: limits, at: pass.now)
                return try controller.take(ClusterStep.step(cluster, .budget(answer), in: &pass), &cluster) { _, _ in }
            }
        }

        /// A controller that was killed knows only the records.
        private func recall(_ life: Life) {
            let count = life.counts["the controller is killed"] ?? 0
            if count != kills { (ledger, kills) = (DisruptionLedger(), count) }
            ledger.note(stored: rival, of: "rival", at: life.now)
        }

        /// A pass over the rival, which ends its turn, or else asks for one.
        func passOverRival(wants: Bool, _ controller: ControllerModel) {
            let life = controller.life
            recall(life)
            ledger.note(written: controller.record?.status.disruption, of: "orders", at: life.now)
            if !wants {
                rival = nil
            } else if rival?.state != .active {
                let request = ClusterDisruption("r", for: .version, hosts: [], at: rival?.requestTime ?? life.now)
                rival = ledger.ask(request, for: "rival", within: limits, at: life.now)
                if rival?.state == .active { life.count("the rival has a turn", "the rival has a turn") }
            }
            ledger.note(stored: rival, of: "rival", at: life.now)
            if ledger.due(within: limits, at: life.now).contains("orders") { controller.wake() }
        }
    }

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 4) { ClusterScenario.configure(&$0, size: 3, life) }
        let (controller, user, budget) = (simulator.controller, User(simulator), Budget(simulator.controller))
        simulator.run(atMost: 30) { simulator.gap == nil }
        func check() {
            guard let status = controller.record?.status else { return }
            let isActive = status.disruption?.state == .active
            life.require(!isActive || budget.rival?.state != .active, .withinBudget, "both clusters have a turn")
            guard let action = status.action, controller.changes.peek(ChangeModel.change).isUnderway else { return }
            let member = status.members.first { $0.name == action.member }
            let isRestart = action.type == .restart && member?.formerSettings != nil && member?.phase == .running
            let planned = status.members.count { !$0.peerURL.isEmpty }
            let isMove = action.type == .join && action.cause == .size && planned > 3
            guard isRestart && action.cause != .repair || isMove else { return }
            life.count("planned work")
            life.require(isActive, .withinBudget, "\(action.type.rawValue) \(action.member) has no stored turn")
        }

        // While the rival keeps its turn, the edit waits and a damaged member is replaced.
        budget.passOverRival(wants: true, controller)
        user.make(life.either(.flag, .version, .drain))
        simulator.run(steps: 4)
        let fault = life.either(Faults.Kind.lostData, .corruptData, .crash)
        let before = simulator.raft?.state.members.map(\.id)
        simulator.faults.strike(in: simulator.raft, among: [fault])
        let isRepaired = simulator.run(atMost: 100) {
            check()
            guard let raft = simulator.raft, fault == .crash || raft.state.members.map(\.id) != before else {
                return false
            }
            return raft.voters.count == 3 && raft.state.members.allSatisfy { raft.home(of: $0.id)?.serves ?? false }
        }
        life.require(isRepaired, .converges, "the repair waits for the budget")
        life.count("repaired without a turn")

        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 15))
        for _ in 0..<60 where !life.hasFailed {
            if life.chance(30) { budget.passOverRival(wants: life.chance(50), controller) }
            if life.chance(2) { user.make(life.either(.flag, .version, .drain)) }
            if life.chance(2) { simulator.faults.strike(in: simulator.raft, among: [.crash, .hang, .silentAgent]) }
            simulator.step()
            check()
        }
        budget.passOverRival(wants: false, controller)
        for host in simulator.world.hosts { host.isDrained = false }
        user.relent()
        simulator.settle {
            check()
            user.help()
        }
        let isFree = simulator.run(atMost: 10) { controller.record?.status.disruption == nil }
        life.require(isFree, .converges, "the turn does not end")
    }
}
