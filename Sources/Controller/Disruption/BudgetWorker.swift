import Model
import Plans

extension BudgetStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> Facts {
        nil
    }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting facts: inout Facts, with parts: ClusterParts)
        async
    {
        switch effect {
        case .ask(let request): facts = await parts.budget.ask(request, for: cluster)
        }
    }
}
