import Etcd
import Inspectors
package import Model

/// What the facts of a node show about its lines without a comparison, and which comparisons are worth making.
package struct KnownLines {
    private let facts: NodeFacts
    private var disk: NodeFacts.Disk { facts.disk }

    init(_ facts: NodeFacts) { self.facts = facts }

    package func group(of line: HistoryLine) -> ServingGroup? { facts.groups.first { HistoryLine($0) == line } }

    package func cluster(of line: HistoryLine) -> ClusterID? {
        switch line {
        case .disk: disk.identity?.cluster ?? facts.ownSighting?.cluster
        case .storage: facts.stored?.cluster
        case .cluster(let id, _): id
        }
    }

    // MARK: The facts for `DataChoice`

    /// Whether a line has writes that another one lacks.
    func ownWrites(_ pair: LinePair, _ measured: MeasuredWrites) -> OwnWrites {
        OwnWrites(
            measured: measured.ownWrites, kinship: kinship(pair, measured),
            revision: revision(of: pair.line, beside: pair.other),
            otherRevision: revision(of: pair.other, beside: pair.line))
    }

    /// The same for a member on another node, whose writes only that node can compare.
    func ownWrites(of peer: PeerSighting, beside cluster: ClusterID?, at revision: Int64?) -> OwnWrites {
        OwnWrites(kinship: kinship(of: peer.cluster, to: cluster), revision: peer.revision, otherRevision: revision)
    }

    /// The same for a standby; a disk without a log shows no ID, but it is of a member of the record's cluster.
    func ownWrites(of standby: StandbyCopy, beside line: HistoryLine) -> OwnWrites {
        standby.ownWrites(
            beside: revision(of: line, beside: .storage),
            kinship: kinship(of: standby.followed, to: cluster(of: line) ?? facts.recorded))
    }

    func kinship(of cluster: ClusterID?, to other: ClusterID?) -> OwnWrites.Kinship {
        if cluster != nil, cluster == other { return .sameHistory }
        if facts.descends(other, from: cluster) { return .source }
        return facts.descends(cluster, from: other) ? .successor : .unknown
    }

    private func kinship(_ pair: LinePair, _ measured: MeasuredWrites) -> OwnWrites.Kinship {
        let (own, other): (ClusterID?, ClusterID?) = (cluster(of: pair.line), cluster(of: pair.other))
        let byID: OwnWrites.Kinship = kinship(of: own, to: other)
        if group(of: pair.line) != nil, group(of: pair.other) != nil {
            // Clusters that serve apart are a fork. Only a compaction may hide the last writes of a replaced one.
            return byID == .source && other == facts.followed && measured.writes != nil ? .source : .unknown
        }
        // A disk without a log has no ID, and other tools restore with an unrelated one.
        let sharesWrite: Bool = measured.writes.map { $0.sharedRevision > 0 } ?? false
        return byID == .unknown && sharesWrite && !facts.areRelated(own, other) ? .sameHistory : byID
    }

    /// A serving cluster may have dropped what only the write-ahead log of the disk has.
    private func revision(of line: HistoryLine, beside other: HistoryLine) -> Int64? {
        switch line {
        case .disk: group(of: other) == nil ? disk.reach : disk.revision
        case .storage: facts.stored?.revision
        case .cluster: group(of: line)?.revision
        }
    }

    // MARK: Comparisons

    /// The member whose data stands for a serving cluster: one that is not in doubt, and rather another node's follower.
    package func witness(of line: HistoryLine) -> PeerSighting? {
        let right: [PeerSighting] = (group(of: line)?.sightings ?? []).filter {
            !facts.outvoted.contains($0.member.name)
        }
        let others: [PeerSighting] = right.filter { !$0.member.matches(facts.own) }
        return others.first { !$0.isLeader } ?? others.first ?? right.first
    }

    /// Whether raft has led from the data of this disk to a serving cluster, because most of its voters are still there.
    func isContinued(by group: ServingGroup) -> Bool {
        let voters: [MemberID] = disk.members.filter { !$0.isLearner }.map(\.id)
        let kept: Int = voters.count(where: group.members.map(\.id).contains)
        let isListed: Bool = group.members.contains { $0.id == disk.identity?.member }
        // A damaged database shows no members.
        return group.cluster == disk.identity?.cluster
            && (voters.isEmpty ? isListed : kept > 1 && kept * 2 > voters.count)
    }

    /// Whether what only the write-ahead log of this disk has may be acknowledged writes that the other line loses.
    package func isTailAcknowledged(in pair: LinePair, _ wishes: NodeWishes) -> Bool {
        if pair.other == .storage { return disk.revision != nil || !mayContinueBackupWithLog(wishes) }
        return group(of: pair.other).map(isContinued) != true
    }

    /// The log outlives a damaged database, and may continue the backup further than the change log does.
    package func mayContinueBackupWithLog(_ wishes: NodeWishes) -> Bool {
        let isOfStoredCluster: Bool = disk.identity != nil && disk.identity?.cluster == facts.stored?.cluster
        return !wishes.replaces && !facts.isOutvoted && !disk.isWhole && isOfStoredCluster
    }

    /// Whether the storage has to be compared with a serving cluster.
    ///
    /// It does not if it has only recorded that cluster, or if an earlier repair or a person has already decided.
    func storageMayBeAhead(of group: ServingGroup, _ wishes: NodeWishes) -> Bool {
        guard let stored = facts.stored, !facts.abandoned.contains(stored.cluster) else { return false }
        // A cluster that was forced apart keeps its ID, so the storage may have recorded the other side.
        // No member joins a cluster whose revision is unknown, so that needs no comparison.
        if stored.cluster == group.cluster {
            return wishes.hasChoice || RevisionOrder(of: stored.revision, to: group.revision) == .ahead
        }
        // If no note says where the cluster began, the storage may have gone on since.
        let isStartedFromIt: Bool =
            RestoredCluster.isRestored(group.cluster, from: stored.cluster)
            && RevisionOrder(of: sourceRevision(of: group.cluster), to: stored.revision).hasReached
        return facts.recorded != group.cluster && !isStartedFromIt
    }

    /// The revision at which the change log can show what a compaction has hidden of a pair; nil if it cannot.
    ///
    /// The log has to be that of the line that counts, and a cluster that was forced apart keeps its ID.
    package func revisionForChangeLog(_ pair: LinePair) -> Int64? {
        guard pair.line == .disk, let stored = facts.stored, let writes = facts.comparisons[pair]?.writes,
            writes.unverified > 0, writes.comparedRequests == nil, let own = cluster(of: .disk),
            let other = cluster(of: pair.other)
        else { return nil }
        if other == own {
            let isOneLine: Bool = group(of: pair.other).map(isContinued) ?? true
            return isOneLine && stored.cluster == own ? min(writes.lastRevision, stored.revision) : nil
        }
        guard RestoredCluster.isRestored(other, from: own), let start = sourceRevision(of: other) else { return nil }
        return min(writes.lastRevision, start)
    }

    /// The revision of the data with which a node has started a cluster; nil if no note says so.
    private func sourceRevision(of cluster: ClusterID) -> Int64? {
        facts.successors.filter { $0.cluster == cluster }.compactMap(\.sourceRevision).last
    }
}
