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
    package init(_ facts: NodeFacts, _ wishes: NodeWishes) { self.init(Inquiry(facts, wishes)) }

    private init(_ inquiry: Inquiry) {
        switch ServingQuestions(inquiry).whichClusterCounts() {
        case .serving(let group): self = MemberQuestions(inquiry, beside: group).whatDoesTheMemberNeed()
        case .noCluster: self = FoundingQuestions(inquiry).whatGivesAMajority()
        case .undecided(let refusal): self = .refuse(refusal)
        }
    }

    /// The next comparison that the choice or its loss depends on; nil if the facts have all of them.
    package static func missingComparison(in facts: NodeFacts, _ wishes: NodeWishes) -> LinePair? {
        let inquiry: Inquiry = Inquiry(facts, wishes)
        let choice: NodeChoice = NodeChoice(inquiry)
        return inquiry.missingComparison
            ?? GivenUpLine.pairs(of: choice, facts, wishes).first { facts.comparisons[$0] == nil }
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
