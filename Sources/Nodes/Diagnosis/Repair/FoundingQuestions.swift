import Etcd
import Model

/// What gives the cluster a majority again: a start of this member, or a new cluster with the right data.
struct FoundingQuestions {
    private let inquiry: Inquiry
    private var facts: NodeFacts { inquiry.facts }
    private var wishes: NodeWishes { inquiry.wishes }
    private var disk: NodeFacts.Disk { facts.disk }
    private var id: ClusterID? { disk.identity?.cluster }

    init(_ inquiry: Inquiry) { self.inquiry = inquiry }

    func whatGivesAMajority() throws(Inquiry.Halt) -> NodeChoice {
        if try isAStartEnough() { return .start(beside: nil) }
        let fromDisk: Bool = try doesTheDiskCount()
        let source: ClusterID? = fromDisk ? id ?? facts.stored?.cluster : facts.stored?.cluster ?? id
        let survivors: [PeerSighting] = facts.peers.filter { peer in
            !peer.serves && !facts.descends(source, from: peer.cluster)
                && (peer.cluster == source || !facts.abandoned.contains(peer.cluster ?? 0))
        }
        try hasNobodyStarted(from: source)
        try doTheSurvivorsLackAMajority(survivors)
        try hasNoSurvivorNewerData(survivors)
        try isThereData(fromDisk: fromDisk)
        try areAllOthersAccountedFor(survivors, fromDisk: fromDisk)
        try inquiry.requireRoom(for: fromDisk ? disk.byteCount : facts.stored?.byteCount ?? 0)
        return .found(fromDisk: fromDisk)
    }

    // MARK: The data of this node

    private var isUsable: Bool { disk.revision != nil && !wishes.replaces && !facts.isOutvoted }

    private var isAbandoned: Bool { !wishes.keeps && id.map(facts.abandoned.contains) == true }

    /// Whether a live member has a cluster that was restored from this disk's.
    private var hasLiveSuccessor: Bool {
        facts.peers.contains { facts.descends($0.cluster, from: id) && !facts.abandoned.contains($0.cluster ?? 0) }
    }

    /// The voters of this disk's cluster that run, if they are a majority with this member.
    private var helpers: [PeerSighting]? {
        let voters: [EtcdMember] = disk.members.filter { !$0.isLearner }
        let running: [PeerSighting] = facts.peers.filter {
            !$0.serves && $0.cluster == id && voters.contains(where: $0.member.matches)
        }
        let isVoter: Bool = isUsable && disk.isWhole && voters.contains(where: facts.own.matches)
        return isVoter && (running.count + 1) * 2 > voters.count && !isAbandoned && !hasLiveSuccessor ? running : nil
    }

    private func isAStartEnough() throws(Inquiry.Halt) -> Bool {
        // The only member needs no other one, so a restart is tried if it hangs.
        guard let helpers, facts.ownSighting == nil || helpers.isEmpty, !facts.hasFailedToStart else { return false }
        let newest: Int64 = helpers.map { $0.revision ?? .max }.reduce(disk.revision ?? 0, max)
        let isStorageBehind: Bool = facts.stored.map { $0.cluster == id && $0.revision <= newest } ?? true
        if !isStorageBehind, try !doesTheDiskCount() { return false }
        try hasNobodyStarted(from: id)
        return true
    }

    /// Whether the disk has all writes of the storage, or was chosen.
    private func doesTheDiskCount() throws(Inquiry.Halt) -> Bool {
        guard isUsable else { return false }
        guard let stored = facts.stored else { return true }
        if wishes.keeps || isAbandoned { return wishes.keeps }
        guard id == nil || disk.isBlank || facts.areRelated(id, stored.cluster) else { throw .refusal(.otherStorage) }
        let ofStorage: MeasuredWrites = try inquiry.writes(of: .storage, notIn: .disk)
        let ofDisk: MeasuredWrites = try inquiry.writes(of: .disk, notIn: .storage)
        if ofDisk.hasOwn, ofStorage.hasOwn { throw .refusal(.twoHistories(.disk, .storage)) }
        if ofDisk.hasOwn || ofStorage.hasOwn { return ofDisk.hasOwn }
        // Only now do descent and revisions decide, and the plan says what could not be compared.
        guard !facts.descends(stored.cluster, from: id) else { return false }
        return facts.descends(id, from: stored.cluster) || disk.reach ?? 0 >= stored.revision
    }

    private func isThereData(fromDisk: Bool) throws(Inquiry.Halt) {
        if let problem = facts.storageProblem { throw .refusal(.unreadStorage(problem)) }
        // A blank disk knows only the members of its flags, so the cluster may serve with others.
        guard fromDisk && !disk.isBlank || facts.stored != nil else { throw .refusal(.noData) }
    }

    // MARK: The other nodes

    /// Another node may have started a cluster that serves behind a broken network.
    private func hasNobodyStarted(from source: ClusterID?) throws(Inquiry.Halt) {
        let successor: NodeFacts.Successor? = facts.successors.last { noted in
            // This question is asked only if the user has given up each cluster that serves.
            let serves: Bool = facts.groups.contains { facts.lineage(of: $0.cluster).contains(noted.cluster) }
            let isGivenUp: Bool =
                serves || wishes.gone.contains(noted.cluster.text) || facts.abandoned.contains(noted.cluster)
            return !noted.isOwn && !isGivenUp && facts.descends(noted.cluster, from: source)
        }
        if let successor { throw .refusal(.silentSuccessor(successor)) }
    }

    /// Members that are enough for a majority have another problem, which a new cluster does not remove.
    private func doTheSurvivorsLackAMajority(_ survivors: [PeerSighting]) throws(Inquiry.Halt) {
        let withThisMember: Bool = facts.ownSighting != nil && helpers?.isEmpty == false
        let withoutIt: Bool = survivors.contains { one in
            survivors.count { $0.cluster == one.cluster && !$0.member.isLearner } * 2
                > max(2, one.members.count { !$0.isLearner })
        }
        if withThisMember || withoutIt { throw .refusal(.noLeader) }
    }

    /// Only the peer's own node can read its write-ahead log.
    private func hasNoSurvivorNewerData(_ survivors: [PeerSighting]) throws(Inquiry.Halt) {
        let own: Int64 = isUsable && !isAbandoned ? disk.revision ?? 0 : 0
        let newer: [PeerSighting] = survivors.filter { peer in
            let revision: Int64 = peer.revision ?? .max
            let isGivenUp: Bool = wishes.isGone(peer.member) && (wishes.keeps || revision < facts.stored?.revision ?? 0)
            return revision > own && !isGivenUp && !facts.outvoted.contains(peer.member.name)
        }
        if let peer = newer.max(by: { $0.revision ?? 0 < $1.revision ?? 0 }) { throw .refusal(.newerPeer(peer)) }
    }

    /// Silence is not death: each member answers, or the user has named it as lost.
    private func areAllOthersAccountedFor(_ survivors: [PeerSighting], fromDisk: Bool) throws(Inquiry.Halt) {
        let expected: [EtcdMember] = disk.members + (fromDisk ? [] : facts.remembered) + survivors.flatMap(\.members)
        let present: [EtcdMember] = facts.peers.map(\.member) + [facts.own]
        let silent: [EtcdMember] = expected.filter { !wishes.isGone($0) && !present.contains(where: $0.matches) }
        guard silent.isEmpty else { throw .refusal(.silent(Set(silent.map(\.label)).sorted())) }
    }
}
