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

    /// A cluster that is only a script, so that it can keep its turn for any time.
    private final class Rival {
        private(set) var turn: ClusterDisruption?

        /// A pass over it, which ends its turn, or else asks for one.
        func pass(wants: Bool, _ controller: ControllerModel) {
            let life = controller.life
            if !wants {
                turn = nil
            } else if turn?.state != .active {
                let request = ClusterDisruption("r", for: .version, hosts: [], at: turn?.requestTime ?? life.now)
                turn = controller.budget.ask(request, for: "rival")
                if turn?.state == .active { life.count("the rival has a turn", "the rival has a turn") }
            }
            controller.budget.store(turn, ofScripted: "rival")
        }
    }

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 4) { ClusterScenario.configure(&$0, size: 3, life) }
        let (controller, user, rival) = (simulator.controller, User(simulator), Rival())
        simulator.store.limitDisruptions(to: 1)
        simulator.run(atMost: 30) { simulator.gap == nil }
        func check() {
            guard let status = simulator.main.record?.status else { return }
            let isActive = status.disruption?.state == .active
            life.require(!isActive || rival.turn?.state != .active, .withinBudget, "both clusters have a turn")
            guard let action = status.action,
                simulator.controller.clusters.changes[simulator.main.name].peek(ChangeModel.change).isUnderway
            else { return }
            let member = status.members.first { $0.name == action.member }
            let isRestart = action.type == .restart && member?.formerSettings != nil && member?.phase == .running
            let planned = status.members.count { !$0.peerURL.isEmpty }
            let isMove = action.type == .join && action.cause == .size && planned > 3
            guard isRestart && action.cause != .repair || isMove else { return }
            life.count("planned work")
            life.require(isActive, .withinBudget, "\(action.type.rawValue) \(action.member) has no stored turn")
        }

        // While the rival keeps its turn, the edit waits and a damaged member is replaced.
        rival.pass(wants: true, controller)
        user.make(life.either(.flag, .version, .drain))
        simulator.run(steps: 4)
        let fault = life.either(Faults.Kind.lostData, .corruptData, .crash)
        let before = simulator.main.raft?.state.members.map(\.id)
        simulator.faults.strike(in: simulator.main.raft, among: [fault])
        let isRepaired = simulator.run(atMost: 100) {
            check()
            guard let raft = simulator.main.raft, fault == .crash || raft.state.members.map(\.id) != before else {
                return false
            }
            return raft.voters.count == 3 && raft.state.members.allSatisfy { raft.home(of: $0.id)?.serves ?? false }
        }
        life.require(isRepaired, .converges, "the repair waits for the budget")
        life.count("repaired without a turn")

        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 15))
        for _ in 0..<60 where !life.hasFailed {
            if life.chance(30) { rival.pass(wants: life.chance(50), controller) }
            if life.chance(2) { user.make(life.either(.flag, .version, .drain)) }
            if life.chance(2) {
                simulator.faults.strike(in: simulator.main.raft, among: [.crash, .hang, .silentAgent])
            }
            simulator.step()
            check()
        }
        rival.pass(wants: false, controller)
        for host in simulator.world.hosts { host.isDrained = false }
        user.relent()
        simulator.settle {
            check()
            user.help()
        }
        let isFree = simulator.run(atMost: 10) { simulator.main.record?.status.disruption == nil }
        life.require(isFree, .converges, "the turn does not end")
    }
}
