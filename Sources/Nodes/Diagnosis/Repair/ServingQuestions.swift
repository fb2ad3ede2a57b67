import Etcd
import Model

/// Which of the serving clusters counts.
///
/// Neither its ID, its revision nor its descent decides that, but its writes do.
struct ServingQuestions {
    private let inquiry: Inquiry
    private var facts: NodeFacts { inquiry.facts }
    private var wishes: NodeWishes { inquiry.wishes }

    init(_ inquiry: Inquiry) { self.inquiry = inquiry }

    /// Nil if none serves, or if the user has given up all that do.
    func whichClusterCounts() throws(Inquiry.Halt) -> ServingGroup? {
        if let own = facts.sightings.first(where: { $0.member.matches(facts.own) }), !wishes.replaces {
            try canBeAsked(own)
        }
        if let chosen = try whichDidTheUserChoose() { return chosen }
        var kept: [ServingGroup] = []
        for group in facts.groups where mayBeOurs(group) {
            if try isForeign(group) { continue }
            if wishes.givesUp(group, facts), try lacksWritesThatAreKept(group) { continue }
            kept.append(group)
        }
        if let group = try whichHasAllWrites(among: kept) {
            try hasWritesOfStorage(group)
            return group
        }
        for seen in facts.sightings where !seen.member.matches(facts.own) && !wishes.isGone(seen.member) {
            try canBeAsked(seen)
        }
        if let other = facts.groups.first(where: { !wishes.givesUp($0, facts) }) {
            throw .refusal(.otherCluster(other))
        }
        return nil
    }

    private func canBeAsked(_ seen: PeerSighting) throws(Inquiry.Halt) {
        if let problem = seen.distrust { throw .refusal(.untrusted(member: seen.member.label, problem: problem)) }
    }

    private func whichDidTheUserChoose() throws(Inquiry.Halt) -> ServingGroup? {
        guard let url = wishes.join else {
            return wishes.keeps ? facts.groups.first { $0.isServed(by: facts.own) } : nil
        }
        let chosen: EtcdMember = facts.joinTarget ?? EtcdMember(clientURLs: [url])
        guard let group = facts.groups.first(where: { $0.isServed(by: chosen) }) else {
            throw .refusal(.untrusted(member: chosen.label, problem: "--join names it, but it does not serve"))
        }
        return hasOnlyReplacedMember(group) ? nil : group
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
    private func isForeign(_ group: ServingGroup) throws(Inquiry.Halt) -> Bool {
        let own: Set<ClusterID> = facts.disk.identity.map { [$0.cluster] } ?? []
        // The disk of a single member may be that of a start without data.
        let known: Set<ClusterID> = facts.disk.members.count > 1 && !own.isEmpty ? own : facts.history.union(own)
        let isKnown: Bool = known.isEmpty || known.contains { facts.areRelated(group.cluster, $0) }
        guard !group.lists(facts.own), !isKnown else { return false }
        guard let serving = facts.groups.first(where: { $0.isServed(by: facts.own) }) else { return true }
        return try inquiry.writes(of: HistoryLine(group), notIn: HistoryLine(serving)).writes?.sharedRevision ?? 0 == 0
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
            return listsAll && !facts.descends(group.cluster, from: cluster)
                && group.revision ?? .max < seen.revision ?? 0
        }
    }

    /// Without backups, only the remembered members show that a single one was not always alone.
    private func hasForgottenItsMembers(_ group: ServingGroup) -> Bool {
        facts.stored == nil && group.members.count == 1 && facts.peers.isEmpty
            && !facts.remembered.allSatisfy(group.lists)
            && !facts.history.contains { facts.descends(group.cluster, from: $0) }
    }

    /// `--gone` sets a serving cluster aside only for data that it lacks.
    private func lacksWritesThatAreKept(_ group: ServingGroup) throws(Inquiry.Halt) -> Bool {
        if try isBehindStorage(group) { return true }
        guard !wishes.replaces, facts.disk.hasData, !group.isServed(by: facts.own) else { return false }
        let line: HistoryLine = HistoryLine(group)
        guard try inquiry.writes(of: .disk, notIn: line).hasOwn else { return false }
        return wishes.keeps ? true : try inquiry.writes(of: line, notIn: .disk).isNone
    }

    // MARK: The clusters beside each other, and beside the storage

    private func whichHasAllWrites(among groups: [ServingGroup]) throws(Inquiry.Halt) -> ServingGroup? {
        // Every node prefers the same one of clusters with equal writes.
        func rank(_ group: ServingGroup) -> (Int, Int, Int64, ClusterID) {
            (group.cluster == facts.followed ? 1 : 0, group.sightings.count, group.revision ?? 0, group.cluster)
        }
        let ordered: [ServingGroup] = groups.sorted { rank($0) > rank($1) }
        guard var best = ordered.first else { return nil }
        for next in ordered.dropFirst() {
            if try isContained(next, in: best) { continue }
            guard try isContained(best, in: next) else {
                throw try inquiry.choice(between: HistoryLine(best), and: HistoryLine(next))
            }
            best = next
        }
        return best
    }

    /// A compaction can hide the last writes of a cluster from which the present one was restored.
    private func isContained(_ group: ServingGroup, in other: ServingGroup) throws(Inquiry.Halt) -> Bool {
        let own: MeasuredWrites = try inquiry.writes(of: HistoryLine(group), notIn: HistoryLine(other))
        let isReplaced: Bool = other.cluster == facts.followed && facts.descends(other.cluster, from: group.cluster)
        return own.isNone || own.writes?.count == 0 && isReplaced
    }

    private func hasWritesOfStorage(_ group: ServingGroup) throws(Inquiry.Halt) {
        guard try isBehindStorage(group) else { return }
        guard let stored = facts.stored, facts.areRelated(stored.cluster, group.cluster) || group.lists(facts.own),
            try inquiry.writes(of: .storage, notIn: HistoryLine(group)).hasOwn
        else { throw .refusal(.otherCluster(group)) }
        throw try inquiry.choice(between: HistoryLine(group), and: .storage)
    }

    private func isBehindStorage(_ group: ServingGroup) throws(Inquiry.Halt) -> Bool {
        guard let stored = facts.stored, facts.lines.storageMayBeAhead(of: group, wishes) else { return false }
        let own: MeasuredWrites = try inquiry.writes(of: .storage, notIn: HistoryLine(group))
        if own.hasOwn || own.isNone { return own.hasOwn }
        return !facts.descends(group.cluster, from: stored.cluster) && group.revision ?? .max < stored.revision
    }
}
