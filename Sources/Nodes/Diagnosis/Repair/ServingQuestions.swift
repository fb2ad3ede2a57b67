import Etcd
import Inspectors
import Model

/// Which of the serving clusters counts.
///
/// Neither its ID, its revision nor its descent decides that, but its writes do.
struct ServingQuestions {
    enum CountingCluster {
        case serving(ServingGroup)
        /// None serves, or the user has given up all that do.
        case noCluster
        case undecided(NodeRefusal)
    }

    private let inquiry: Inquiry
    private var facts: NodeFacts { inquiry.facts }
    private var wishes: NodeWishes { inquiry.wishes }

    init(_ inquiry: Inquiry) { self.inquiry = inquiry }

    func whichClusterCounts() -> CountingCluster {
        if let own = facts.sightings.first(where: { $0.member.matches(facts.own) }), !wishes.replaces,
            let refusal = distrust(of: own)
        {
            return .undecided(refusal)
        }
        if let chosen = whichDidTheUserChoose() { return chosen }
        let kept: [ServingGroup] = facts.groups.filter { group in
            mayBeOurs(group) && !isForeign(group) && !(wishes.givesUp(group, facts) && lacksWritesThatAreKept(group))
        }
        if let best = whichHasAllWrites(among: kept) { return best }
        for seen in facts.sightings where !seen.member.matches(facts.own) && !wishes.isGone(seen.member) {
            if let refusal = distrust(of: seen) { return .undecided(refusal) }
        }
        guard let other = facts.groups.first(where: { !wishes.givesUp($0, facts) }) else { return .noCluster }
        return .undecided(.otherCluster(other))
    }

    private func distrust(of seen: PeerSighting) -> NodeRefusal? {
        seen.distrust.map { .untrusted(member: seen.member.label, problem: $0) }
    }

    /// Nil if the options choose no cluster.
    private func whichDidTheUserChoose() -> CountingCluster? {
        guard let url = wishes.join else {
            return wishes.keeps ? facts.groups.first { $0.isServed(by: facts.own) }.map(CountingCluster.serving) : nil
        }
        let chosen: EtcdMember = facts.joinTarget ?? EtcdMember(clientURLs: [url])
        guard let group = facts.groups.first(where: { $0.isServed(by: chosen) }) else {
            return .undecided(.untrusted(member: chosen.label, problem: "--join names it, but it does not serve"))
        }
        return hasOnlyReplacedMember(group) ? nil : .serving(group)
    }

    // MARK: Each cluster alone

    private func mayBeOurs(_ group: ServingGroup) -> Bool {
        !hasOnlyReplacedMember(group) && !facts.abandoned.contains(group.cluster)
            && !hasLeftLiveMembers(group) && !hasForgottenItsMembers(group)
    }

    /// Such a cluster has nothing from which to replace the member.
    private func hasOnlyReplacedMember(_ group: ServingGroup) -> Bool {
        wishes.replaces && group.members.allSatisfy(facts.own.matches)
    }

    /// Without backups, only a shared write shows that two restored clusters have the same source.
    func isForeign(_ group: ServingGroup) -> Bool {
        let own: Set<ClusterID> = facts.disk.identity.map { [$0.cluster] } ?? []
        // The disk of a single member may be that of a start without data.
        let known: Set<ClusterID> = facts.disk.members.count > 1 && !own.isEmpty ? own : facts.history.union(own)
        let isKnown: Bool = known.isEmpty || known.contains { facts.areRelated(group.cluster, $0) }
        guard !group.lists(facts.own), !isKnown else { return false }
        guard let serving = facts.groups.first(where: { $0.isServed(by: facts.own) }) else { return true }
        guard let writes = inquiry.writes(of: HistoryLine(group), notIn: HistoryLine(serving)).writes else {
            return true
        }
        return writes.sharedRevision == 0
    }

    /// Whether a member outside this cluster has data that goes before it.
    private func hasLeftLiveMembers(_ group: ServingGroup) -> Bool {
        facts.sightings.contains { seen in
            let listsAll: Bool = !group.lists(seen.member) && group.members.allSatisfy(seen.lists)
            // A member that starts empty, or with --force-new-cluster, keeps the ID of the majority that it has left.
            if seen.serves { return listsAll && seen.cluster == group.cluster }
            // The data of a member that does not serve can be compared only on its own node.
            guard let cluster = seen.cluster, !facts.abandoned.contains(cluster), !seen.member.matches(facts.own) else {
                return false
            }
            if facts.descends(cluster, from: group.cluster) { return facts.followed != group.cluster }
            // Only known revisions set a serving cluster aside.
            return listsAll && seen.revision != nil && group.revision != nil
                && facts.lines.ownWrites(of: seen, beside: group.cluster, at: group.revision).mayExist
        }
    }

    /// Without backups, only the remembered members show that a single one was not always alone.
    private func hasForgottenItsMembers(_ group: ServingGroup) -> Bool {
        facts.stored == nil && group.members.count == 1 && facts.peers.isEmpty
            && !facts.remembered.allSatisfy(group.lists)
            && !facts.history.contains { facts.descends(group.cluster, from: $0) }
    }

    /// `--gone` sets a serving cluster aside only for data that it lacks.
    private func lacksWritesThatAreKept(_ group: ServingGroup) -> Bool {
        if isBehindStorage(group) { return true }
        guard !wishes.replaces, facts.disk.hasData, !group.isServed(by: facts.own) else { return false }
        let line: HistoryLine = HistoryLine(group)
        guard inquiry.writes(of: .disk, notIn: line).hasOwn else { return false }
        return wishes.keeps ? true : inquiry.writes(of: line, notIn: .disk).isNone
    }

    // MARK: The clusters beside each other, and beside the storage

    /// Nil without a cluster.
    private func whichHasAllWrites(among groups: [ServingGroup]) -> CountingCluster? {
        let choice: DataChoice<ServingGroup> = DataChoice(among: groups.sorted(by: isPreferred)) {
            inquiry.ownWrites(of: HistoryLine($0), beside: HistoryLine($1))
        }
        switch choice {
        case .keep(let best): return conflictWithStorage(of: best).map(CountingCluster.undecided) ?? .serving(best)
        case .twoHistories(let one, let other):
            return .undecided(inquiry.twoHistories(HistoryLine(one), HistoryLine(other)))
        case .noData: return nil
        }
    }

    /// Every node prefers the same one of clusters with equal writes; one whose revision is unknown comes later.
    private func isPreferred(_ one: ServingGroup, to other: ServingGroup) -> Bool {
        func rank(_ group: ServingGroup) -> (Int, Int, Int) {
            (group.cluster == facts.followed ? 1 : 0, group.sightings.count, group.revision != nil ? 1 : 0)
        }
        guard rank(one) == rank(other) else { return rank(one) > rank(other) }
        switch RevisionOrder(of: one.revision, to: other.revision) {
        case .ahead: return true
        case .behind: return false
        case .level, .unknown: return one.cluster > other.cluster
        }
    }

    private func conflictWithStorage(of group: ServingGroup) -> NodeRefusal? {
        guard isBehindStorage(group) else { return nil }
        guard let stored = facts.stored, facts.areRelated(stored.cluster, group.cluster) || group.lists(facts.own),
            inquiry.writes(of: .storage, notIn: HistoryLine(group)).hasOwn
        else { return .otherCluster(group) }
        return inquiry.twoHistories(HistoryLine(group), .storage)
    }

    private func isBehindStorage(_ group: ServingGroup) -> Bool {
        facts.lines.storageMayBeAhead(of: group, wishes) && inquiry.mayBeAhead(.storage, of: group)
    }
}
