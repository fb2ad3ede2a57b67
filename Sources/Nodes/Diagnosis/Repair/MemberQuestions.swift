import Etcd
import Model

/// What the member of this node needs beside a serving cluster: nothing, a start, a promotion, or new data.
struct MemberQuestions {
    private let inquiry: Inquiry
    private let group: ServingGroup
    private let peers: [PeerSighting]
    private var facts: NodeFacts { inquiry.facts }
    private var wishes: NodeWishes { inquiry.wishes }
    private var own: EtcdMember { facts.own }
    private var serves: Bool { group.isServed(by: own) }

    init(_ inquiry: Inquiry, beside group: ServingGroup) {
        self.inquiry = inquiry
        self.group = group
        peers = inquiry.facts.peers
    }

    func whatDoesTheMemberNeed() throws(Inquiry.Halt) -> NodeChoice {
        try showsItsStatus()
        if let step = try doesItRunWithGoodData() { return step }
        try isTheLeaderRight()
        try isTheNameFree()
        if try isAStartEnough() { return .start(beside: group) }
        try mayItsDataBeSetAside()
        try canTheClusterTakeANewMember()
        try inquiry.requireRoom(for: group.databaseSize)
        return .join(group, removing: gone + former)
    }

    private func showsItsStatus() throws(Inquiry.Halt) {
        guard group.revision == nil else { return }
        let problem: String = "it shows its status only to a user; add --user and --password-file"
        throw .refusal(.untrusted(member: group.names[0], problem: problem))
    }

    /// The step for a member that runs and keeps its data; nil for any other.
    private func doesItRunWithGoodData() throws(Inquiry.Halt) -> NodeChoice? {
        if serves, facts.disk.isDeleted, group.sightings.count == 1 { throw .refusal(.onlyInMemory) }
        guard !wishes.replaces, !facts.isOutvoted, !facts.disk.isDeleted else { return nil }
        if facts.isDisputed { throw .refusal(.disputed) }
        guard serves else {
            let learner: EtcdMember? = group.members.first { $0.isLearner && $0.id == facts.disk.identity?.member }
            return facts.ownSighting?.cluster == group.cluster ? learner.map { .promote(group, $0.id) } : nil
        }
        guard facts.outvoted.isEmpty else { throw .refusal(.wrongMembers(facts.outvoted)) }
        if let alarm = group.sightings.flatMap(\.alarms).first { throw .refusal(.alarm(alarm)) }
        guard wishes.isMoving, !facts.hasFailedToStart else { return .nothing(group) }
        guard group.toleratesRestart else { throw .refusal(.needed) }
        return .start(beside: group)
    }

    /// A new member gets the data of the leader.
    private func isTheLeaderRight() throws(Inquiry.Halt) {
        let others: [String] = facts.outvoted.filter { $0 != own.name }
        if group.sightings.contains(where: { $0.isLeader && others.contains($0.member.name) }) {
            throw .refusal(.wrongMembers(others))
        }
    }

    private func isTheNameFree() throws(Inquiry.Halt) {
        if let twin = alive.first(where: { $0.name == own.name && group.lists($0) }) {
            throw .refusal(.nameInUse(twin))
        }
    }

    /// Whether the member is a stopped voter of the cluster, whose data is whole and a beginning of the cluster's.
    private func isAStartEnough() throws(Inquiry.Halt) -> Bool {
        let disk: NodeFacts.Disk = facts.disk
        let isVoter: Bool = group.members.contains {
            $0.id == disk.identity?.member && $0.matches(own) && !$0.isLearner
        }
        // A member that has started empty can have its former ID.
        let knowsCluster: Bool =
            disk.identity?.cluster == group.cluster && (!disk.isBlank || group.revision == 1)
            && group.sightings.contains { seen in disk.members.contains { $0.id == seen.member.id } }
        let isGivenUp: Bool = wishes.replaces || facts.hasFailedToStart || facts.isOutvoted
        guard facts.ownSighting == nil, disk.isWhole, isVoter, knowsCluster, !isGivenUp else { return false }
        return try !inquiry.writes(of: .disk, notIn: HistoryLine(group)).hasOwn
    }

    /// Writes that only this disk has make it a second history, unless it is known to be the wrong one.
    private func mayItsDataBeSetAside() throws(Inquiry.Halt) {
        guard facts.disk.hasData, !wishes.replaces, !facts.isOutvoted, wishes.join == nil else { return }
        let cluster: ClusterID? = facts.lines.cluster(of: .disk)
        if !wishes.keeps, cluster.map(facts.abandoned.contains) == true { return }
        let line: HistoryLine = HistoryLine(group)
        let measured: MeasuredWrites = try inquiry.writes(of: .disk, notIn: line)
        let hasStartedEmpty: Bool =
            facts.disk.members.count == 1 && group.members.count > 1 && group.lists(own) && cluster == group.cluster
            && measured.writes?.sharedRevision == 0 && !wishes.keeps
        if measured.hasOwn, !hasStartedEmpty, !serves { throw try inquiry.choice(between: line, and: .disk) }
        let seemsAhead: Bool =
            !facts.descends(group.cluster, from: cluster) && facts.disk.revision ?? 0 > group.revision ?? .max
        if measured.writes == nil, seemsAhead { throw .refusal(.otherCluster(group)) }
    }

    private func canTheClusterTakeANewMember() throws(Inquiry.Halt) {
        let leaving: [EtcdMember] = gone + former
        let staying: [EtcdMember] = group.members.filter { !leaving.contains($0) }
        if serves, (group.sightings.count - 1) * 2 <= staying.count(where: { !$0.isLearner }) {
            throw .refusal(.needed)
        }
        // etcd adds no member while another one is out of reach.
        let silent: [EtcdMember] = staying.filter { !$0.isLearner && !alive.contains(where: $0.matches) }
        guard silent.isEmpty else { throw .refusal(.silentBeside(silent.map(\.label))) }
        let learners: [EtcdMember] = staying.filter(\.isLearner)
        guard learners.count < facts.mostLearners else { throw .refusal(.otherLearners(learners.map(\.label))) }
        if own.peerURLs == [EtcdMember.defaultPeerURL], !group.lists(own) { throw .refusal(.noPeerURL) }
    }

    /// The other members of the cluster that answer.
    ///
    /// One that has started empty or with `--force-new-cluster` keeps the cluster's ID. It has left all the same: it serves
    /// apart, or knows none of the members that serve.
    private var alive: [EtcdMember] {
        let apart: [PeerSighting] = facts.peers(apartFrom: group)
        let serving: Set<MemberID> = Set(group.sightings.map(\.member.id))
        return peers.filter { peer in
            let knowsCluster: Bool = peer.members.isEmpty || !serving.isDisjoint(with: peer.members.map(\.id))
            return knowsCluster && !apart.contains(peer)
        }.map(\.member)
    }

    /// The entries that a new member on this node replaces.
    ///
    /// Only a node without any of them goes by its name, and only if no other member has that name too.
    private var former: [EtcdMember] {
        let matching: [EtcdMember] = group.members.filter(own.matches)
        let named: [EtcdMember] = group.members.filter { $0.name == own.name }
        return matching.isEmpty && named.count == 1 ? named : matching
    }

    /// The entries that do not answer, and that the user has named as lost or whose nodes now run in another cluster.
    private var gone: [EtcdMember] {
        let former: [EtcdMember] = former
        return group.members.filter { member in
            let hasLeft: Bool = wishes.isGone(member) || peers.contains { $0.member.hasAddress(of: member) }
            return !former.contains(member) && !alive.contains(where: member.matches) && hasLeft
        }
    }
}
