import Model

@testable import Plans

/// A sound cluster meets one fault or one edit, and must then reach its spec.
///
/// The lives take the events in turn, so that a short run has the rare ones too.
enum SingleEventScenario: Scenario {
    private enum Event {
        case fault(Faults.Kind)
        case edit(User.Edit)
        case operation(ClusterOperation.Kind)
        case deletionWithoutHost
    }

    private static var events: [Event] {
        Faults.Kind.allCases.map(Event.fault) + User.Edit.allCases.map(Event.edit)
            + [.operation(.compact), .operation(.moveLeader), .operation(.defragment), .deletionWithoutHost]
    }

    /// How many lives have each event once.
    static var round: Int { events.count }

    static let expected = ClusterScenario.events + ["an answer is lost", "the status is not stored"]

    static func live(_ life: Life) {
        let event = events[life.index % round]
        let hosts =
            switch event {
            case .fault(let kind) where kind.isOfHost: 4
            case .edit(.drain), .deletionWithoutHost: 4
            case .edit(.encryption): 1
            default: life.either(1, 4)
            }
        let simulator = Simulator(life, hosts: hosts) { ClusterScenario.configure(&$0, size: 3, life) }
        let user = User(simulator)
        simulator.run(atMost: 30) { simulator.gap == nil }
        user.saveRecord()
        // The first round shows the effects of each event undisturbed.
        if life.index >= round {
            simulator.controller.mishaps = ControllerModel.Mishaps(kills: 0, lostAnswers: 60, lostWrites: 25)
        }
        switch event {
        case .fault(let kind):
            // Only a cluster with a history can fill its databases.
            simulator.run(atMost: 30) {
                simulator.faults.strike(in: simulator.main.raft, among: [kind])
                return life.counts[kind.rawValue] != nil
            }
        case .edit(let edit): user.make(edit)
        case .operation(let type): user.request(type) { if type == .compact { $0.all = true } }
        case .deletionWithoutHost:
            simulator.faults.strike(in: simulator.main.raft, among: [.lostHost])
            user.make(.deletion)
        }
        simulator.run(steps: 8)
        user.relent()
        simulator.settle(with: user.help)
    }
}
