package import Etcd
package import Model

/// What `lodestone recover` does on a node.
///
/// A serving majority goes before the node's disk, and the newer of that disk and the storage before the older.
package enum NodeChoice: Sendable, Equatable {
    case nothing(ServingGroup)
    /// The member has whole data, and its start gives a majority.
    case start
    /// The member joins as a learner, after these members were removed.
    case join(ServingGroup, removing: [EtcdMember])
    /// The member already runs as a learner.
    case promote(ServingGroup, MemberID)
    /// The member becomes a new cluster; without the disk, it takes the storage.
    case found(fromDisk: Bool)
    case refuse(Refusal)

    package enum Refusal: Sendable, Equatable {
        /// A member is alive, but this node cannot ask it.
        case untrusted(member: String, problem: String)
        case severalClusters([ServingGroup])
        /// A cluster serves that has other or older data.
        case otherCluster(ServingGroup)
        case wrongMembers([String])
        case disputed
        case alarm(String)
        /// The only serving member runs on deleted files.
        case onlyInMemory
        /// The others have no majority without this member.
        case needed
        case nameInUse(EtcdMember)
        /// Enough members answer for a majority, but have none.
        case noLeader
        case newerPeer(PeerSighting)
        case silent([String])
        /// A majority serves, but these members do not answer.
        case silentBeside([String])
        case noPeerURL
        case silentSuccessor(NodeFacts.Successor)
        case unreadStorage(String)
        case otherStorage
        case noData
    }

    package init(_ facts: NodeFacts) {
        let all: [ServingGroup] = ServingGroup.all(among: facts.sightings)
        // A cluster that is only this member has nothing from which to replace it.
        let right: [ServingGroup] = all.filter { group in
            Self.isRight(group, facts) && !(facts.replaces && group.members.allSatisfy(facts.own.matches))
        }
        let hidden: PeerSighting? = facts.sightings.first { seen in
            seen.distrust != nil
                && (seen.member.matches(facts.own)
                    ? !facts.replaces : right.isEmpty && !facts.isGone(seen.member))
        }
        if let hidden {
            self = .refuse(.untrusted(member: hidden.member.label, problem: hidden.distrust ?? ""))
        } else if right.count > 1 {
            self = .refuse(.severalClusters(right))
        } else if let group = right.first {
            self = Self.choose(beside: group, facts)
        } else if let other = all.first(where: {
            !$0.sightings.allSatisfy { $0.member.matches(facts.own) ? facts.replaces : facts.isGone($0.member) }
        }) {
            self = .refuse(.otherCluster(other))
        } else {
            self = Self.chooseWithoutMajority(facts)
        }
    }

    /// The cluster that the member is in, or joins.
    package var group: ServingGroup? {
        switch self {
        case .nothing(let group), .join(let group, _), .promote(let group, _): group
        case .start, .found, .refuse: nil
        }
    }

    /// Whether a serving cluster is this node's, and neither a former one nor one that has started empty.
    private static func isRight(_ group: ServingGroup, _ facts: NodeFacts) -> Bool {
        if let chosen = facts.chosen { return group.isServed(by: chosen) }
        let (id, own): (ClusterID, ClusterID?) = (group.cluster, facts.disk.identity?.cluster)
        func isBehind(_ other: ClusterID?, at revision: Int64?) -> Bool {
            !facts.descends(id, from: other) && group.revision ?? .max < revision ?? 0
        }
        // Until the backups follow a successor, its founding may have been a mistake.
        if facts.recorded ?? facts.stored?.cluster != id,
            (facts.sightings.map(\.cluster) + [facts.stored?.cluster, own]).contains(where: {
                facts.descends($0, from: id)
            })
        {
            return false
        }
        if isBehind(facts.stored?.cluster, at: facts.stored?.revision) { return false }
        // Another member, or this disk, has the cluster that these members have left.
        let hasLeft: Bool = facts.sightings.contains { seen in
            seen.cluster != nil && !group.lists(seen.member) && group.members.allSatisfy(seen.lists)
                && (isBehind(seen.cluster, at: seen.revision)
                    || seen.serves && seen.revision == nil && !facts.descends(id, from: seen.cluster))
        }
        if hasLeft { return false }
        // Without backups, only the remembered members show that a single one was not always alone.
        if facts.stored == nil, group.members.count == 1, facts.peers.isEmpty,
            !facts.remembered.allSatisfy(group.lists), !facts.history.contains(where: { facts.descends(id, from: $0) })
        {
            return false
        }

        if !facts.replaces, isBehind(own, at: facts.disk.revision) { return false }
        let known: Set<ClusterID> =
            facts.disk.members.count > 1
            ? own.map { [$0] } ?? facts.history : facts.history.union([own].compactMap(\.self))
        return group.lists(facts.own) || known.isEmpty || known.contains { facts.areRelated(id, $0) }
    }

    private static func choose(beside group: ServingGroup, _ facts: NodeFacts) -> NodeChoice {
        let (own, serves): (EtcdMember, Bool) = (facts.own, group.isServed(by: facts.own))
        guard group.revision != nil else {
            return .refuse(
                .untrusted(
                    member: group.names[0],
                    problem: "it shows its status only to a user; add --user and --password-file"))
        }
        if serves, facts.disk.isDeleted, group.sightings.count == 1 { return .refuse(.onlyInMemory) }
        if !facts.replaces, !facts.outvoted.contains(own.name), !facts.disk.isDeleted {
            if facts.isDisputed { return .refuse(.disputed) }
            if serves, facts.outvoted.isEmpty, let alarm = group.sightings.flatMap(\.alarms).first {
                return .refuse(.alarm(alarm))
            }
            if serves, facts.outvoted.isEmpty, facts.isMoving, !facts.hasFailedToStart {
                return group.toleratesRestart ? .start : .refuse(.needed)
            }
            if serves { return facts.outvoted.isEmpty ? .nothing(group) : .refuse(.wrongMembers(facts.outvoted)) }
            if let learner = group.members.first(where: { $0.isLearner && $0.id == facts.disk.identity?.member }),
                facts.ownSighting?.cluster == group.cluster
            {
                return .promote(group, learner.id)
            }
        }
        // A new member gets the data of the leader.
        if group.sightings.contains(where: {
            $0.isLeader && $0.member.name != own.name && facts.outvoted.contains($0.member.name)
        }) {
            return .refuse(.wrongMembers(facts.outvoted.filter { $0 != own.name }))
        }
        let alive: [EtcdMember] = facts.peers.filter { $0.cluster == group.cluster }.map(\.member)
        if let twin = alive.first(where: { $0.name == own.name && group.lists($0) }) {
            return .refuse(.nameInUse(twin))
        }
        let former: [EtcdMember] = formerMembers(in: group, facts)
        let gone: [EtcdMember] = group.members.filter {
            facts.isGone($0) && !former.contains($0) && !alive.contains(where: $0.matches)
        }
        let left: Int = group.members.count { !$0.isLearner && !(gone + former).contains($0) }
        if serves, (group.sightings.count - 1) * 2 <= left { return .refuse(.needed) }
        // etcd adds no member while another one is out of reach.
        let silent: [EtcdMember] = group.members.filter {
            !$0.isLearner && !(gone + former + alive).contains(where: $0.matches)
        }
        if startIsEnough(beside: group, facts), gone.isEmpty || !silent.isEmpty { return .start }
        guard silent.isEmpty else { return .refuse(.silentBeside(silent.map(\.label))) }
        if own.peerURLs == [EtcdMember.defaultPeerURL], !group.lists(own) { return .refuse(.noPeerURL) }
        return .join(group, removing: gone + former)
    }

    /// The entries that a new member on this node replaces.
    ///
    /// Only a node without any of them goes by its name, and only if no other member has that name too.
    private static func formerMembers(in group: ServingGroup, _ facts: NodeFacts) -> [EtcdMember] {
        let own: [EtcdMember] = group.members.filter(facts.own.matches)
        let named: [EtcdMember] = group.members.filter { $0.name == facts.own.name }
        return own.isEmpty && named.count == 1 ? named : own
    }

    /// Whether the member is a stopped voter of the serving cluster, with whole data that knows that cluster.
    private static func startIsEnough(beside group: ServingGroup, _ facts: NodeFacts) -> Bool {
        let disk: NodeFacts.Disk = facts.disk
        let isVoter: Bool = group.members.contains {
            $0.id == disk.identity?.member && $0.matches(facts.own) && !$0.isLearner
        }
        // A member that has started empty can have its former ID.
        let knowsCluster: Bool =
            disk.identity?.cluster == group.cluster && (!disk.isBlank || group.revision == 1)
            && group.sightings.contains { seen in disk.members.contains { $0.id == seen.member.id } }
        let isGivenUp: Bool = facts.replaces || facts.hasFailedToStart || facts.outvoted.contains(facts.own.name)
        return facts.ownSighting == nil && disk.isWhole && isVoter && knowsCluster && !isGivenUp
    }

    private static func chooseWithoutMajority(_ facts: NodeFacts) -> NodeChoice {
        let (disk, id): (NodeFacts.Disk, ClusterID?) = (facts.disk, facts.disk.identity?.cluster)
        if let chosen = facts.chosen {
            return .refuse(.untrusted(member: chosen.label, problem: "--join names it, but it does not serve"))
        }
        let isFormer: Bool = (facts.peers.map(\.cluster) + [facts.stored?.cluster]).contains {
            facts.descends($0, from: id)
        }
        let isUsable: Bool =
            disk.revision != nil && !isFormer && !facts.replaces && !facts.outvoted.contains(facts.own.name)
        let fromDisk: Bool =
            isUsable
            && (disk.reach ?? 0 >= facts.stored?.revision ?? 0 || facts.descends(id, from: facts.stored?.cluster))
        let source: ClusterID? = fromDisk ? id ?? facts.stored?.cluster : facts.stored?.cluster ?? id
        let peers: [PeerSighting] = facts.peers.filter { !$0.serves && !facts.descends(source, from: $0.cluster) }
        if let successor = facts.successors.last(where: {
            facts.descends($0.cluster, from: source) && !facts.gone.contains($0.cluster.text)
        }) {
            return .refuse(.silentSuccessor(successor))
        }

        let voters: [EtcdMember] = disk.members.filter { !$0.isLearner }
        let helping: Int = peers.count { $0.cluster == id && voters.contains(where: $0.member.matches) }
        if isUsable, disk.isWhole, voters.contains(where: facts.own.matches), (helping + 1) * 2 > voters.count {
            // The only member needs no other one, so a restart is tried if it hangs.
            if facts.ownSighting == nil || voters.count == 1, !facts.hasFailedToStart,
                fromDisk || peers.contains(where: { $0.revision ?? .max >= facts.stored?.revision ?? 0 })
            {
                return .start
            }
            if facts.ownSighting != nil, helping > 0 { return .refuse(.noLeader) }
        }
        if peers.contains(where: { one in
            peers.count { $0.cluster == one.cluster && !$0.member.isLearner } * 2
                > max(2, one.members.count { !$0.isLearner })
        }) {
            return .refuse(.noLeader)
        }

        // Only the peer's own node can read its write-ahead log.
        let newer: [PeerSighting] = peers.filter { peer in
            let revision: Int64 = peer.revision ?? .max
            return !facts.outvoted.contains(peer.member.name) && revision > (isUsable ? disk.revision ?? 0 : 0)
                && !(facts.isGone(peer.member) && revision < facts.stored?.revision ?? 0)
        }
        if let peer = newer.max(by: { $0.revision ?? 0 < $1.revision ?? 0 }) { return .refuse(.newerPeer(peer)) }
        if let problem = facts.storageProblem { return .refuse(.unreadStorage(problem)) }
        // A blank disk knows only the members of its flags, so the cluster may serve with others.
        guard fromDisk && !disk.isBlank || facts.stored != nil else { return .refuse(.noData) }
        if isUsable, id != nil, let stored = facts.stored, !facts.areRelated(id, stored.cluster) {
            return .refuse(.otherStorage)
        }

        let expected: [EtcdMember] = disk.members + (fromDisk ? [] : facts.remembered) + peers.flatMap(\.members)
        let present: [EtcdMember] = facts.peers.map(\.member) + [facts.own]
        let silent: [String] = expected.filter { !facts.isGone($0) && !present.contains(where: $0.matches) }.map(
            \.label)
        return silent.isEmpty ? .found(fromDisk: fromDisk) : .refuse(.silent(Set(silent).sorted()))
    }
}
