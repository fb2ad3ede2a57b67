package import Etcd
package import Inspectors
package import Model

/// One step of a repair on a node.
package enum RepairStep: Sendable, Equatable {
    /// Stores in the storage that these clusters no longer count.
    case storeChoice(abandoning: Set<ClusterID>)
    case stop
    /// Goes back if the member has taken writes since a comparison that found none of its own.
    case confirmLoss(lastRevision: Int64)
    /// Asks the peers again, and continues only as `FoundingTurn` allows.
    case awaitTurn
    /// Writes the node files that are missing, and the flags for these members; none for a plain start.
    case writeFiles(members: [EtcdMember])
    /// Starts etcd on throwaway data, serving no client, and puts the data back.
    case tryEtcd
    case remove(EtcdMember)
    case addLearner
    /// Builds the data of a new cluster beside the present one.
    case build(fromDisk: Bool)
    /// Notes the new cluster in the record and in the storage, unless another node has noted one.
    case claim
    /// Renames the former data, and puts the built one in its place.
    case setAside
    case start
    case promote

    package var concernsMember: Bool { if case .storeChoice = self { false } else { true } }
}

/// The steps of a choice and what it loses.
///
/// All that can be tried comes before the first step that cannot be taken back.
package struct NodeRepairPlan: Sendable, Equatable {
    package let wishes: NodeWishes
    package let choice: NodeChoice
    package let givenUp: [GivenUpLine]
    /// The standbys that may have writes which a new cluster lacks.
    package let newerStandbys: [StandbyCopy]
    package private(set) var steps: [RepairStep] = []

    package init(_ facts: NodeFacts, _ wishes: NodeWishes) {
        self.wishes = wishes
        choice = NodeChoice(facts, wishes)
        givenUp = GivenUpLine.pairs(of: choice, facts, wishes).map { GivenUpLine($0, facts, wishes) }
        if case .found(let fromDisk) = choice {
            newerStandbys = facts.standbys.filter {
                facts.lines.ownWrites(of: $0, beside: fromDisk ? .disk : .storage).mayExist
            }
        } else {
            newerStandbys = []
        }
        let abandoned: Set<ClusterID> = abandoned(facts)
        let isTakenBack: Bool = choice.group.map { facts.abandoned.contains($0.cluster) } ?? false
        let storing: [RepairStep] = abandoned.isEmpty && !isTakenBack ? [] : [.storeChoice(abandoning: abandoned)]
        // An etcd that runs has proven its program, its ports and its certificates.
        let trial: [RepairStep] = facts.ownSighting == nil ? [.tryEtcd] : []
        switch choice {
        case .refuse: break
        case .nothing: steps = storing
        case .start: steps = storing + [.stop, .writeFiles(members: []), .start]
        case .promote: steps = storing + [.promote]
        case .join(let group, let former):
            let members: [EtcdMember] = group.members.filter { !former.contains($0) } + [facts.own]
            // The others may need the vote of a member that runs, until they have removed it.
            let known: [EtcdMember] = facts.ownSighting.flatMap { $0.cluster == group.cluster ? $0.members : nil } ?? []
            let mayVote: Bool = group.sightings.contains { known.contains(where: $0.member.hasID) }
            let follows: Bool = mayVote && group.members.contains { $0.id == facts.disk.identity?.member }
            let stopping: [RepairStep] =
                [.stop] + (follows ? [] : confirmation(facts, beside: group)) + [.writeFiles(members: members)]
            let removals: [RepairStep] = storing + former.map(RepairStep.remove)
            steps =
                (mayVote ? removals + stopping : stopping + trial + removals) + [
                    .addLearner, .setAside, .start, .promote,
                ]
        case .found(let fromDisk):
            steps =
                [.stop, .awaitTurn] + confirmation(facts, beside: nil) + [.writeFiles(members: [facts.own])] + trial
                + [.build(fromDisk: fromDisk), .awaitTurn, .claim] + storing + [.setAside, .start]
        }
    }

    /// The lines that lose writes although no option has chosen that; only a person's own yes accepts it.
    package var unchosenLoss: [GivenUpLine] {
        // Another serving cluster stays as it is, until its own nodes are repaired.
        givenUp.filter { $0.measured.hasOwn && !$0.isChosen && [.disk, .storage].contains($0.pair.line) }
    }

    /// The same for standbys, which the user gives up with `--gone`.
    package var unchosenStandbys: [StandbyCopy] { newerStandbys.filter { !wishes.gone.contains($0.name) } }

    /// Whether a run that fails after these steps starts etcd again: it ran, and still has its data and its place.
    package func goesBack(after done: [RepairStep], _ facts: NodeFacts) -> Bool {
        let hasLeft: Bool = done.contains { if case .remove = $0 { true } else { $0 == .setAside } }
        return facts.ownSighting != nil && steps.contains(.setAside) && done.contains(.stop) && !hasLeft
            && !facts.disk.isDeleted
    }

    /// Whether the storage has another history under the ID of the chosen cluster, whose backups must then begin again.
    package func replacesStoredHistory(_ facts: NodeFacts) -> Bool {
        choice.group?.cluster == facts.stored?.cluster
            && givenUp.contains { $0.pair.line == .storage && $0.measured.hasOwn }
    }

    package var isPlainStart: Bool { if case .start = choice { true } else { false } }

    /// The clusters that this plan abandons.
    package var abandoning: Set<ClusterID> {
        for case .storeChoice(let clusters) in steps { return clusters }
        return []
    }

    /// A member that runs outside the cluster may take writes until it stops.
    private func confirmation(_ facts: NodeFacts, beside group: ServingGroup?) -> [RepairStep] {
        guard facts.ownSighting != nil, group?.isServed(by: facts.own) != true,
            let disk = givenUp.first(where: { $0.pair.line == .disk }),
            let writes = disk.measured.writes,
            writes.count == 0, writes.comparedRequests == nil, group.map(facts.lines.isContinued) != true
        else { return [] }
        return [.confirmLoss(lastRevision: writes.lastRevision)]
    }

    /// The clusters that must never win by default again.
    ///
    /// The backups of a cluster from which the data came stay good, unless it has gone on with writes of its own.
    private func abandoned(_ facts: NodeFacts) -> Set<ClusterID> {
        guard let kept = keptLine else { return [] }
        let counting: ClusterID? = facts.lines.cluster(of: kept)
        let decided: [ClusterID] = givenUp.compactMap { line in
            guard let cluster = facts.lines.cluster(of: line.pair.line), cluster != choice.group?.cluster else {
                return nil
            }
            let isSource: Bool = cluster == counting || facts.descends(counting, from: cluster)
            // A cluster of only this member ends here; without writes of its own, it needs no person's choice.
            let isEmptied: Bool = line.pair.line == .disk && facts.servesAlone && line.measured.isNone
            // To replace one member is no choice against its cluster.
            let isOnlyMember: Bool = line.pair.line == .disk && wishes.join == nil && !facts.servesAlone
            guard line.isChosen && !isOnlyMember || isEmptied else { return nil }
            return !isSource || line.measured.hasOwn && line.pair.line != .disk ? cluster : nil
        }
        let named: [ClusterID] = facts.successors.map(\.cluster).filter { wishes.gone.contains($0.text) }
        return Set(decided + named).subtracting(facts.abandoned).subtracting([choice.group?.cluster].compactMap(\.self))
    }

    /// The data that counts afterwards; nil for a start without a majority.
    private var keptLine: HistoryLine? {
        guard case .found(let fromDisk) = choice else { return choice.group.map(HistoryLine.init) }
        return fromDisk ? .disk : .storage
    }
}
