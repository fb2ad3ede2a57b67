import Diagnosis
import Etcd
import Model

/// Reads for one run what its decisions ask for; it withholds the fact on which a missing guard depends.
struct NodeFactReader {
    let node: NodeSite.Node
    let wishes: NodeWishes
    let hasFailedToStart: Bool
    let site: NodeSite
    let missing: RepairModel.Guard?

    private var abandoned: Set<ClusterID> { missing == .storedChoice ? [] : site.abandoned }
    var controllerView: NodeFacts.ControllerView { missing == .controller ? .unknown : site.controllerView }

    /// After an objection, the plan is the one that the run would have followed.
    func decide() -> (facts: NodeFacts, plan: NodeRepairPlan, objection: NodeRefusal?) {
        var facts = look()
        while true {
            switch NodeDecision(facts, wishes) {
            case .compare: compare(&facts)
            case .watchLog(let earlier):
                site.wait()
                facts = look()
                facts.earlierLogRevisions =
                    missing == .endedLog ? earlier.compactMap { _ in facts.stored?.revision } : earlier
            case .askController: facts.controllerView = controllerView
            case .refuse(let refusal): return (facts, NodeRepairPlan(facts, wishes), refusal)
            case .follow(let plan): return (facts, plan, nil)
            }
        }
    }

    func look() -> NodeFacts {
        let state = site.newestState(knowing: abandoned)
        var facts = NodeFacts(
            own: site.entry(of: node), stored: state.map { .init(cluster: $0.cluster, revision: $0.revision) })
        if node.data == nil { facts.own.id = 0 }
        (facts.sightings, facts.disk, facts.abandoned) = (site.sightings(from: node), site.disk(of: node), abandoned)
        facts.joinTarget = facts.sightings.first { $0.member.clientURLs.first == wishes.join }?.member
        facts.remembered = state?.members ?? []
        facts.history = Set((site.stored ?? []).map(\.data.cluster) + site.notes.map(\.cluster))
        facts.successors = site.notes.map {
            .init(cluster: $0.cluster, member: $0.node, isOwn: $0.node == node.name, sourceRevision: $0.sourceRevision)
        }
        facts.hasFailedToStart = hasFailedToStart || node.isDamaged
        if missing != .room { facts.room = .init(free: .gibibytes(node.lacksRoom ? 0 : 9), overhead: .mebibytes(200)) }
        return facts
    }

    /// The data that each line has now.
    func lines(of facts: NodeFacts) -> [HistoryLine: NodeData] {
        var lines: [HistoryLine: NodeData] = [:]
        (lines[.disk], lines[.storage]) = (node.data, site.newestState(knowing: abandoned))
        for group in facts.groups { lines[HistoryLine(group)] = site.node(at: group.sightings[0].member)?.data }
        return lines
    }

    private func compare(_ facts: inout NodeFacts) {
        let lines = lines(of: facts)
        while let pair = NodeChoice.missingComparison(in: facts, wishes) {
            guard let own = lines[pair.line], let other = lines[pair.other],
                !node.isDamaged || ![pair.line, pair.other].contains(.disk)
            else {
                facts.comparisons[pair] = .failed("it cannot be read")
                continue
            }
            let guessed = UnsharedWrites(count: Int(min(9, max(0, own.revision - other.revision))))
            facts.comparisons[pair] = .compared(missing == .comparison ? guessed : own.compared(with: other))
        }
    }
}
