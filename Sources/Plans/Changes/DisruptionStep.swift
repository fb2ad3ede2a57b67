import Model

/// How a cluster takes, keeps and ends its turn in the budget of disruption.
enum DisruptionStep {
    /// Ends a turn whose work is over.
    ///
    /// - Returns: The request that the budget must answer before the decision is carried out; nil if there is none.
    static func review(_ plan: DisruptionPlan, _ cluster: inout EtcdCluster) -> ClusterDisruption? {
        let turn = cluster.status.disruption
        guard let need = plan.need else {
            if let turn, !plan.continues(turn) { cluster.status.disruption = nil }
            return nil
        }
        guard let turn, turn.state == .active, turn.member == need.member, turn.scopes == need.scopes,
            (turn.cause == .placement) == (need.cause == .placement),
            turn.generation == need.generation || !plan.beginsWork
        else { return need }
        // The raft snapshot before another version is a part of that change.
        if turn.cause != .version || need.cause != .settings { cluster.status.disruption?.cause = need.cause }
        return nil
    }

    /// Stores the answer of the budget.
    ///
    /// - Returns: The decision to carry out; nil if the turn must be stored first.
    static func take(
        _ answer: ClusterDisruption, for plan: DisruptionPlan, _ step: inout Step<EtcdCluster, some Sendable>
    ) -> ClusterPlan.Decision? {
        let former = step.record.status.disruption
        step.record.status.disruption = answer
        guard answer.state == .active else {
            if former?.state != .waiting { step.normal(ClusterDisruption.waitReason, answer.message) }
            return plan.meanwhile(answer)
        }
        // A new change is stored together with its turn, but one that is stored already would be made in this pass.
        if case .act(let action) = plan.decision, step.record.status.action?.isSame(as: action) == true { return nil }
        return plan.decision
    }
}
