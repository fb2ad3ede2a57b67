import Etcd
import Inspectors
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

    func whatDoesTheMemberNeed() -> NodeChoice {
        guard group.revision != nil else {
            let problem: String = "it shows its status only to a user; add --user and --password-file"
            return .refuse(.untrusted(member: group.names[0], problem: problem))
        }
        if let choice = choiceForRunningMember { return choice }
        if isTheLeaderOutvoted { return .refuse(.wrongMembers(facts.outvoted.filter { $0 != own.name })) }
        if let twin = alive.first(where: { $0.name == own.name && group.lists($0) }) {
            return .refuse(.nameInUse(twin))
        }
        if isAStartEnough { return .start(beside: group) }
        let refusal: NodeRefusal? =
            reasonToKeepItsData ?? obstacleToANewMember ?? inquiry.lackOfRoom(for: group.databaseSize)
        return refusal.map(NodeChoice.refuse) ?? .join(group, removing: gone + former)
    }

    /// The choice for a member that runs and keeps its data; nil for any other.
    private var choiceForRunningMember: NodeChoice? {
        if serves, facts.disk.isDeleted, group.sightings.count == 1 { return .refuse(.onlyInMemory) }
        guard !wishes.replaces, !facts.isOutvoted, !facts.disk.isDeleted else { return nil }
        if facts.isDisputed { return .refuse(.disputed) }
        guard serves else {
            let learner: EtcdMember? = group.members.first { $0.isLearner && $0.id == facts.disk.identity?.member }
            return facts.ownSighting?.cluster == group.cluster ? learner.map { .promote(group, $0.id) } : nil
        }
        guard facts.outvoted.isEmpty else { return .refuse(.wrongMembers(facts.outvoted)) }
        if let alarm = group.sightings.flatMap(\.alarms).first { return .refuse(.alarm(alarm)) }
        guard wishes.isMoving, !facts.hasFailedToStart else { return .nothing(group) }
        return group.toleratesRestart ? .start(beside: group) : .refuse(.needed)
    }

    /// A new member gets the data of the leader; a leader on this node hands over first.
    private var isTheLeaderOutvoted: Bool {
        group.sightings.contains {
            $0.isLeader && $0.member.name != own.name && facts.outvoted.contains($0.member.name)
        }
    }

    /// Whether the member is a stopped voter of the cluster, whose data is whole and a beginning of the cluster's.
    private var isAStartEnough: Bool {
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
        return !inquiry.writes(of: .disk, notIn: HistoryLine(group)).hasOwn
    }

    /// Writes that only this disk has make it a second history, unless it is known to be the wrong one.
    private var reasonToKeepItsData: NodeRefusal? {
        guard facts.disk.hasData, !wishes.replaces, !facts.isOutvoted, wishes.join == nil else { return nil }
        let cluster: ClusterID? = facts.lines.cluster(of: .disk)
        if !wishes.keeps, cluster.map(facts.abandoned.contains) == true { return nil }
        let line: HistoryLine = HistoryLine(group)
        let measured: MeasuredWrites = inquiry.writes(of: .disk, notIn: line)
        let hasStartedEmpty: Bool =
            facts.disk.members.count == 1 && group.members.count > 1 && group.lists(own) && cluster == group.cluster
            && measured.writes?.sharedRevision == 0 && !wishes.keeps
        if measured.hasOwn, !hasStartedEmpty, !serves { return inquiry.twoHistories(line, .disk) }
        // A disk whose revision is unknown cannot start a cluster either, and its files stay.
        let seemsAhead: Bool = facts.disk.revision != nil && inquiry.mayBeAhead(.disk, of: group)
        return measured.writes == nil && seemsAhead ? .otherCluster(group) : nil
    }

    private var obstacleToANewMember: NodeRefusal? {
        let leaving: [EtcdMember] = gone + former
        let staying: [EtcdMember] = group.members.filter { !leaving.contains($0) }
        let voters: [EtcdMember] = staying.filter { !$0.isLearner }
        if serves, (group.sightings.count - 1) * 2 <= voters.count { return .needed }
        let silent: [EtcdMember] = voters.filter { !alive.contains(where: $0.matches) }
        guard silent.isEmpty || addsMemberBesideSilentOnes(voters) else { return .silentBeside(silent.map(\.label)) }
        let learners: [EtcdMember] = staying.filter(\.isLearner)
        guard learners.count < facts.mostLearners else { return .otherLearners(learners.map(\.label)) }
        let others: [PeerSighting] = group.sightings.filter { !$0.member.matches(own) }
        if let closed = others.first(where: { !$0.member.foundAt.isEmpty && $0.peerPortFailure != nil }) {
            let problem: String =
                "its peer URL \(closed.member.peerURLs.listed) names no machine, and no peer port answers at "
                + "\(closed.member.foundAt.listed); set --listen-peer-urls and --initial-advertise-peer-urls there"
            return .untrusted(member: closed.member.label, problem: problem)
        }
        let isOnNetwork: Bool = group.members.contains { !$0.namesNoMachine || !$0.foundAt.isEmpty }
        let isUnusable: Bool = own.peerURLs == [EtcdMember.defaultPeerURL] || own.namesNoMachine && isOnNetwork
        return isUnusable && !group.lists(own) ? .noPeerURL : nil
    }

    /// Whether etcd adds a member although some of these voters are silent (`mayAddMember` in etcd's server).
    ///
    /// Older releases, and those of an unknown version, need all voters. Newer ones need a majority of the larger cluster.
    private func addsMemberBesideSilentOnes(_ voters: [EtcdMember]) -> Bool {
        let serving: [PeerSighting] = group.sightings.filter { seen in voters.contains { $0.id == seen.member.id } }
        let areNew: Bool = serving.allSatisfy { seen in
            guard let version = seen.version else { return false }
            return version >= EtcdVersion(3, 6, 11) || (EtcdVersion(3, 5, 30)..<EtcdVersion(3, 6, 0)).contains(version)
        }
        return areNew && serving.count * 2 > voters.count + 1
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
        let alive: [EtcdMember] = alive
        return group.members.filter { member in
            let hasLeft: Bool = wishes.isGone(member) || peers.contains { $0.member.hasAddress(of: member) }
            return !former.contains(member) && !alive.contains(where: member.matches) && hasLeft
        }
    }
}
