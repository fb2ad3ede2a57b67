import Model

/// What `lodestone recover` does next on a node: it reads a missing fact and asks again, refuses, or follows a plan.
///
/// A node that is cut off sees the same silence as one whose peers are lost. A new cluster beside a serving majority
/// lacks that majority's writes, so two witnesses are asked first: the change log and the controller.
package enum NodeDecision: Sendable, Equatable {
    /// Make the comparisons that `NodeChoice.missingComparison` names.
    case compare
    /// Wait for `LogGrowth.window`, read the storage and the members again, and set `earlierLogRevisions` to these.
    case watchLog(earlier: [Int64])
    /// Set `controllerView`.
    case askController
    /// A witness shows a majority that this node does not reach.
    case refuse(NodeRefusal)
    case follow(NodeRepairPlan)

    package init(_ facts: NodeFacts, _ wishes: NodeWishes) {
        let choice: NodeChoice = NodeChoice(facts, wishes)
        let founds: Bool = if case .found = choice { true } else { false }
        let isWatching: Bool = choice.group == nil && !facts.earlierLogRevisions.isEmpty
        // A comparison with the storage is worth its time only when the log has ended.
        if founds || isWatching, let decision = Self.ofChangeLog(facts) {
            self = decision
        } else if NodeChoice.missingComparison(in: facts, wishes) != nil {
            self = .compare
        } else if founds, let decision = Self.ofController(facts) {
            self = decision
        } else {
            self = .follow(NodeRepairPlan(facts, wishes))
        }
    }

    /// Nil if the log has ended, or shows nothing: a serving cluster that the user has given up may still write to it.
    private static func ofChangeLog(_ facts: NodeFacts) -> NodeDecision? {
        guard let stored = facts.stored, !facts.groups.contains(where: { $0.cluster == stored.cluster }) else {
            return nil
        }
        let readings: [Int64] = facts.earlierLogRevisions + [stored.revision]
        switch LogGrowth(readings: readings, facts) {
        case .ended: return nil
        case .undecided: return .watchLog(earlier: readings)
        case .continues: return .refuse(.logGrows(revision: stored.revision))
        }
    }

    /// Nil if the controller sees no majority, or may see only the one that the user has given up.
    ///
    /// A recovery needs no controller, so an unknown view does not stop it.
    private static func ofController(_ facts: NodeFacts) -> NodeDecision? {
        guard facts.groups.isEmpty else { return nil }
        guard let view = facts.controllerView else { return .askController }
        return view == .majority ? .refuse(.majorityAtController) : nil
    }
}
