import Model

@testable import Plans

/// The ledger of the budget of disruption, like `DisruptionKeeper`; its keys are the names of the clusters.
final class BudgetModel {
    private unowned let controller: ControllerModel
    private var ledger = DisruptionLedger()
    /// The stored turns of clusters that are only a script.
    private var scripted: [String: ClusterDisruption] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.store.clusters.watch { [unowned self] old, new in
            guard old?.status.disruption != new?.status.disruption || new == nil, let name = (new ?? old)?.metadata.name
            else { return }
            guard let new else { return change(name) { $0.note(stored: nil, of: name, at: now) } }
            change(name) { $0.note(written: new.status.disruption, of: name, at: now) }
        }
        controller.store.budgets.watch { [unowned controller] _, _ in controller.clusters.loop.wakeAll() }
        controller.onKill { [unowned self] in readRecords() }
    }

    private var now: Timestamp { controller.life.now }
    private var limits: DisruptionLimits {
        controller.store.budgets[EtcdDisruptionBudget.onlyName]?.spec ?? DisruptionLimits()
    }

    func begin(_ cluster: EtcdCluster) {
        change(cluster.metadata.name) { $0.note(stored: cluster.status.disruption, of: cluster.metadata.name, at: now) }
    }

    func ask(_ request: ClusterDisruption, for name: String) -> ClusterDisruption {
        ledger.ask(request, for: name, within: limits, at: now)
    }

    func end(_ cluster: EtcdCluster) {
        change(cluster.metadata.name) { $0.note(result: cluster.status.disruption, of: cluster.metadata.name, at: now) }
    }

    /// Stores the turn of a cluster that has no record in the world.
    func store(_ turn: ClusterDisruption?, ofScripted name: String) {
        scripted[name] = turn
        change(name) { $0.note(stored: turn, of: name, at: now) }
    }

    private func readRecords() {
        ledger = DisruptionLedger()
        for cluster in controller.store.clusters.all {
            ledger.note(stored: cluster.status.disruption, of: cluster.metadata.name, at: now)
        }
        for (name, turn) in scripted { ledger.note(stored: turn, of: name, at: now) }
    }

    /// Changes what is known about one cluster, and wakes others if that concerns them.
    private func change(_ name: String, _ body: (inout DisruptionLedger) -> Void) {
        let before = ledger.demand(of: name)
        body(&ledger)
        guard ledger.demand(of: name) != before else { return }
        for due in ledger.due(within: limits, at: now) { controller.clusters.loop.wake(due) }
    }
}

extension BudgetStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> ClusterDisruption? { nil }

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting answer: inout ClusterDisruption?,
        _ controller: ControllerModel
    ) {
        switch effect {
        case .ask(let request): answer = controller.budget.ask(request, for: cluster.metadata.name)
        }
    }
}

extension RecordStore {
    /// Stores a budget for so many members of the whole fleet.
    func limitDisruptions(to total: Int) {
        var budget = EtcdDisruptionBudget()
        budget.metadata.name = EtcdDisruptionBudget.onlyName
        budget.spec = DisruptionLimits(perHost: nil, total: total)
        budgets.create(budget)
    }
}
