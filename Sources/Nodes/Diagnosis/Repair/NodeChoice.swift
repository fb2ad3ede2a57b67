package import Etcd
package import Model

/// What `lodestone recover` does on a node: the smallest step that works, and that drops no write unseen.
///
/// A disk on which no key was ever written, as after a start of etcd on an erased node, does not count as data.
package enum NodeChoice: Sendable, Equatable {
    case nothing(ServingGroup)
    /// The member starts with its data: beside a serving cluster, or to give the others a majority.
    case start(beside: ServingGroup?)
    /// The member joins as a learner, after these members were removed.
    case join(ServingGroup, removing: [EtcdMember])
    /// The member already runs as a learner.
    case promote(ServingGroup, MemberID)
    /// The member becomes a new cluster; without the disk, it takes the storage.
    case found(fromDisk: Bool)
    case refuse(NodeRefusal)

    /// The choice; lines that were not compared count as unknown.
    package init(_ facts: NodeFacts, _ wishes: NodeWishes) {
        switch Self.answer(Inquiry(facts, wishes, needsComparisons: false)) {
        case .success(let choice): self = choice
        case .failure(.refusal(let refusal)): self = .refuse(refusal)
        case .failure(.comparison): self = .refuse(.noData)
        }
    }

    /// The next comparison that the choice or its loss depends on; nil if the facts have all of them.
    package static func missingComparison(in facts: NodeFacts, _ wishes: NodeWishes) -> LinePair? {
        if case .failure(.comparison(let pair)) = answer(Inquiry(facts, wishes, needsComparisons: true)) { return pair }
        return GivenUpLine.pairs(of: NodeChoice(facts, wishes), facts, wishes).first { facts.comparisons[$0] == nil }
    }

    private static func answer(_ inquiry: Inquiry) -> Result<NodeChoice, Inquiry.Halt> {
        Result { () throws(Inquiry.Halt) in
            guard let group = try ServingQuestions(inquiry).whichClusterCounts() else {
                return try FoundingQuestions(inquiry).whatGivesAMajority()
            }
            return try MemberQuestions(inquiry, beside: group).whatDoesTheMemberNeed()
        }
    }

    /// The serving cluster that the member is in, or gets into.
    package var group: ServingGroup? {
        switch self {
        case .nothing(let group), .join(let group, _), .promote(let group, _): group
        case .start(let group): group
        case .found, .refuse: nil
        }
    }
}
