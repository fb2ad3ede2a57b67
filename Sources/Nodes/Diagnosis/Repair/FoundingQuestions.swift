import Etcd
import Inspectors
import Model

/// What gives the cluster a majority again: a start of this member, or a new cluster with the right data.
struct FoundingQuestions {
    private enum CountingData {
        case disk
        case storage
        case undecided(NodeRefusal)
    }

    private let inquiry: Inquiry
    private var facts: NodeFacts { inquiry.facts }
    private var wishes: NodeWishes { inquiry.wishes }
    private var disk: NodeFacts.Disk { facts.disk }
    private var id: ClusterID? { disk.identity?.cluster }

    init(_ inquiry: Inquiry) { self.inquiry = inquiry }

    func whatGivesAMajority() -> NodeChoice {
        let mayStart: Bool = doesAStartGiveAMajority
        switch mayStart && isStorageBehindMajority ? .disk : whichDataCounts() {
        case .undecided(let refusal): return .refuse(refusal)
        case .disk where mayStart: return silentSuccessor(of: id).map(NodeChoice.refuse) ?? .start(beside: nil)
        case .disk: return founding(fromDisk: true)
        case .storage: return founding(fromDisk: false)
        }
    }

    /// A new cluster, or the first reason against it.
    private func founding(fromDisk: Bool) -> NodeChoice {
        let source: ClusterID? = fromDisk ? id ?? facts.stored?.cluster : facts.stored?.cluster ?? id
        let survivors: [PeerSighting] = facts.peers.filter { peer in
            !peer.serves && !facts.descends(source, from: peer.cluster)
                && (peer.cluster == source || !isAbandoned(peer))
        }
        if let refusal = silentSuccessor(of: source) { return .refuse(refusal) }
        if areEnoughForAMajority(survivors) { return .refuse(.noLeader) }
        if let peer = newerSurvivor(among: survivors) { return .refuse(.newerPeer(peer)) }
        if let problem = facts.storageProblem { return .refuse(.unreadStorage(problem)) }
        // A blank disk knows only the members of its flags, so the cluster may serve with others.
        guard let size = fromDisk ? disk.byteCount : facts.stored?.byteCount, !disk.isBlank || facts.stored != nil
        else {
            return .refuse(.noData)
        }
        let silent: [String] = silentMembers(beside: survivors, fromDisk: fromDisk)
        guard silent.isEmpty else { return .refuse(.silent(silent)) }
        return inquiry.lackOfRoom(for: size).map(NodeChoice.refuse) ?? .found(fromDisk: fromDisk)
    }

    // MARK: The data of this node

    private var isUsable: Bool { disk.revision != nil && !wishes.replaces && !facts.isOutvoted }

    private var isDiskAbandoned: Bool { !wishes.keeps && id.map(facts.abandoned.contains) == true }

    /// Whether a live member has a cluster that was restored from this disk's.
    private var hasLiveSuccessor: Bool {
        facts.peers.contains { facts.descends($0.cluster, from: id) && !isAbandoned($0) }
    }

    /// The voters of this disk's cluster that run, if they are a majority with this member.
    private var helpers: [PeerSighting]? {
        let voters: [EtcdMember] = disk.members.filter { !$0.isLearner }
        let running: [PeerSighting] = facts.peers.filter {
            !$0.serves && $0.cluster == id && voters.contains(where: $0.member.matches)
        }
        let isVoter: Bool = isUsable && disk.isWhole && voters.contains(where: facts.own.matches)
        return isVoter && (running.count + 1) * 2 > voters.count && !isDiskAbandoned && !hasLiveSuccessor
            ? running : nil
    }

    private var doesAStartGiveAMajority: Bool {
        guard let helpers, !facts.hasFailedToStart else { return false }
        // The only member needs no other one, so a restart is tried if it hangs.
        return facts.ownSighting == nil || helpers.isEmpty
    }

    /// A majority has each acknowledged write, so a member whose revision is unknown is no reason against a start.
    private var isStorageBehindMajority: Bool {
        guard let stored = facts.stored else { return true }
        let revisions: [Int64?] = [disk.revision] + (helpers ?? []).map(\.revision)
        return stored.cluster == id && revisions.contains { RevisionOrder(of: $0, to: stored.revision) != .behind }
    }

    /// The disk counts if it has all writes of the storage, or was chosen.
    private func whichDataCounts() -> CountingData {
        guard isUsable else { return .storage }
        guard let stored = facts.stored, !wishes.keeps else { return .disk }
        if isDiskAbandoned { return .storage }
        guard id == nil || disk.isBlank || facts.areRelated(id, stored.cluster) else {
            return .undecided(.otherStorage)
        }
        // Of two lines with the same writes, clients may have seen the revision of the higher one.
        let prefersDisk: Bool =
            !facts.descends(stored.cluster, from: id)
            && (facts.descends(id, from: stored.cluster)
                || RevisionOrder(of: disk.reach, to: stored.revision).hasReached)
        let lines: [HistoryLine] = prefersDisk ? [.disk, .storage] : [.storage, .disk]
        switch DataChoice(among: lines, ownWrites: inquiry.ownWrites) {
        case .keep(let line): return line == .disk ? .disk : .storage
        case .twoHistories: return .undecided(inquiry.twoHistories(.disk, .storage))
        case .noData: return .undecided(.noData)
        }
    }

    // MARK: The other nodes

    private func isAbandoned(_ peer: PeerSighting) -> Bool { peer.cluster.map(facts.abandoned.contains) == true }

    /// Another node may have started a cluster that serves behind a broken network.
    private func silentSuccessor(of source: ClusterID?) -> NodeRefusal? {
        let successor: NodeFacts.Successor? = facts.successors.last { noted in
            // This question is asked only if the user has given up each cluster that serves.
            let serves: Bool = facts.groups.contains { facts.lineage(of: $0.cluster).contains(noted.cluster) }
            let isGivenUp: Bool =
                serves || wishes.gone.contains(noted.cluster.text) || facts.abandoned.contains(noted.cluster)
            return !noted.isOwn && !isGivenUp && facts.descends(noted.cluster, from: source)
        }
        return successor.map(NodeRefusal.silentSuccessor)
    }

    /// Members that are enough for a majority have another problem, which a new cluster does not remove.
    private func areEnoughForAMajority(_ survivors: [PeerSighting]) -> Bool {
        let withThisMember: Bool = facts.ownSighting != nil && helpers?.isEmpty == false
        let withoutIt: Bool = survivors.contains { one in
            survivors.count { $0.cluster == one.cluster && !$0.member.isLearner } * 2
                > max(2, one.members.count { !$0.isLearner })
        }
        return withThisMember || withoutIt
    }

    /// The survivor on whose node the repair has to begin, because only that node can read its write-ahead log.
    ///
    /// Without data on this disk, even an empty survivor goes first.
    private func newerSurvivor(among survivors: [PeerSighting]) -> PeerSighting? {
        let hasData: Bool = isUsable && !isDiskAbandoned
        let newer: [PeerSighting] = survivors.filter { peer in
            // A disk without a log shows no ID, but it is of a member of this cluster.
            let cluster: ClusterID? = id ?? peer.cluster
            let hasOwn: Bool = !hasData || facts.lines.ownWrites(of: peer, beside: cluster, at: disk.revision).mayExist
            // The repair of a survivor of another history compares its writes later, and leaves the choice to a person.
            let isApart: Bool = hasData && facts.lines.kinship(of: peer.cluster, to: cluster) == .unknown
            let isBehindStorage: Bool = RevisionOrder(of: peer.revision, to: facts.stored?.revision) == .behind
            let isGivenUp: Bool = wishes.isGone(peer.member) && (wishes.keeps || isBehindStorage || isApart)
            return hasOwn && !isGivenUp && !facts.outvoted.contains(peer.member.name)
        }
        let highest: Int64? = newer.compactMap(\.revision).max()
        return newer.first { $0.revision == highest }
    }

    /// Silence is not death: each member has to answer, unless the user has named it as lost.
    private func silentMembers(beside survivors: [PeerSighting], fromDisk: Bool) -> [String] {
        let expected: [EtcdMember] = disk.members + (fromDisk ? [] : facts.remembered) + survivors.flatMap(\.members)
        let present: [EtcdMember] = facts.peers.map(\.member) + [facts.own]
        let silent: [EtcdMember] = expected.filter { !wishes.isGone($0) && !present.contains(where: $0.matches) }
        return Set(silent.map(\.label)).sorted()
    }
}
