import Etcd
import Inspectors
package import Model
import Transport

extension FindingCode {
    /// The data of a node's member is missing or damaged.
    static let memberDataLost: FindingCode = "MemberDataLost"
    /// A member is in another cluster than the members that list its address.
    package static let memberOfOtherCluster: FindingCode = "MemberOfOtherCluster"
    /// The list of members has a peer URL at which the member does not listen.
    static let peerURLStale: FindingCode = "PeerURLStale"
    /// A member has joined as a learner, and was not promoted.
    static let learnerNotPromoted: FindingCode = "LearnerNotPromoted"
    /// A database remembers members that raft does not have, as after a restore with etcd 3.4.
    static let membersLeftOver: FindingCode = "MembersLeftOver"
}

/// Finds the causes in the data of a node's member, and in the lists of members.
struct MembershipCauses {
    let node: NodeSituation

    /// What etcd logs when members of another cluster call it.
    private static let callsOfStrangers: [String] = ["cluster ID mismatch", "failed to find remote peer in cluster"]

    private var facts: NodeFacts { node.facts }
    private var keepsData: Remedy { "Its present data is kept beside the new one." }

    var all: [NodeCause] {
        if let own = copied ?? removed ?? lostData {
            return distrusted.isEmpty ? [own] : [node.distrusting(distrusted), own]
        }
        return [otherCluster ?? strangers, stalePeerURL, leftovers, neverStarted, silentVoters].compactMap(\.self)
            + learners
    }

    /// The peers whose certificates this node rejects, if no peer answers; new data cannot come from them.
    private var distrusted: [PeerSighting] {
        facts.peers.isEmpty ? facts.sightings.filter { $0.hasUntrustedPeerPort && !$0.member.matches(facts.own) } : []
    }

    // MARK: This member

    private var copied: NodeCause? {
        facts.original.map { original in
            node.cause(
                .memberDataLost, .critical,
                "this disk has the data of \(original.label), which answers at \(original.peerURLs.listed) on another machine",
                remedy: """
                    If this machine is a copy, give its member a name of its own in \(node.settings), and run \
                    \(node.recover()). If that URL leads here through a NAT, set it as --initial-advertise-peer-urls.
                    """, .newData)
        }
    }

    private var removed: NodeCause? {
        let peer: PeerSighting? = facts.peers.first { $0.serves && $0.cluster == node.cluster }
        let isUnlisted: Bool =
            peer.map { peer in
                facts.own.id != 0 && !peer.members.contains(where: facts.own.hasID)
                    && facts.disk.members.contains(where: peer.member.hasID)
            } ?? false
        guard !node.serves, isUnlisted || !node.runs && node.exitReason == .removedFromCluster else { return nil }
        let evidence: String = isUnlisted ? ": \(peer?.member.label ?? "") no longer lists \(facts.own.id)" : ""
        return node.cause(
            .memberRemoved, .critical, "\(node.name) was removed from its cluster\(evidence)\(node.lastWords)",
            remedy: "If the node should be a member, run \(node.recover()). \(keepsData)", .newData)
    }

    private var lostData: NodeCause? {
        let disk: NodeFacts.Disk = facts.disk
        let directory: String = node.machine.dataDirectory
        if node.serves {
            guard disk.isDeleted else { return nil }
            return node.cause(
                .memberDataLost, .critical, "etcd serves, but its files in \(directory) were deleted or moved",
                remedy: "Do not restart etcd. Run \(node.recover()).", .newData)
        }
        // The files of an etcd that works change while they are read.
        let mayWrite: Bool =
            node.runs
            && facts.sightings.contains { $0.member.matches(facts.own) && ($0.cluster != nil || $0.distrust != nil) }
        let isDamaged: Bool = !mayWrite && !disk.isWhole || !node.runs && node.exitReason?.origin == .data
        // Beside a cluster whose revision is unknown, a blank disk may be right.
        let isEmptied: Bool =
            disk.isBlank && node.entry?.isLearner != true
            && RevisionOrder(of: disk.reach, to: node.group?.revision) == .behind
        guard isDamaged || isEmptied || disk.identity == nil else { return nil }
        if disk.identity == nil,
            let added = node.listed.first(where: { !$0.hasStarted && $0.hasAddress(of: facts.own) })
        {
            let isMisnamed: Bool = !added.name.isEmpty && added.name != facts.own.name
            return node.cause(
                .memberNeverStarted, .critical,
                "this node \(added.name.isEmpty ? "was added as" : "is the") member \(added.label), and has never started"
                    + (isMisnamed ? "; its settings name it \(node.name)" : "") + node.lastWords,
                remedy: "Run \(node.recover()); it gives etcd the present list of members.", .newData)
        }
        if disk.identity == nil, let group = node.group,
            !group.members.contains(where: { $0.matches(facts.own) || $0.name == facts.own.name })
        {
            return node.cause(
                .memberNeverStarted, .critical,
                "this node has no data, and the cluster of \(group.names.listed) has no member at its address\(node.lastWords)",
                remedy: "If the node should be a member, run \(node.recover()).", .newData)
        }
        if let reason = node.exitReason, reason.origin == .settings, !node.runs, disk.identity == nil,
            node.listed.isEmpty, facts.stored == nil, facts.remembered.isEmpty
        {
            return node.cause(
                .memberEnds, .critical, "this node has no data, and \(reason.explanation)\(node.lastWords)",
                remedy: """
                    \(reason.remedy) Look in \(node.settings). Then start etcd only if the cluster is new. If it has had \
                    data, run \(node.recover()).
                    """, .newData)
        }
        let backups: Remedy =
            node.group != nil || facts.stored != nil || !distrusted.isEmpty
            ? ""
            : " If no other member has the data, add --from LOCATION --key-file FILE for your backups; for a snapshot file, use \"lodestone restore member\"."
        return node.cause(
            .memberDataLost, .critical,
            "the data in \(directory) is missing or damaged: \(isEmptied ? "it has no keys" : disk.text)\(node.lastWords)",
            remedy: "Do not start etcd on an empty directory. Run \(node.recover()).\(backups)", .newData)
    }

    /// A member that starts empty, or with --force-new-cluster, can keep the ID of a cluster that it has left.
    private var otherCluster: NodeCause? {
        guard let cluster = node.cluster else { return nil }
        let own: [EtcdMember] = facts.ownSighting?.members ?? facts.disk.members
        let apart: [PeerSighting] = facts.peers.filter { peer in
            let isListed: Bool = own.contains(where: peer.member.matches)
            guard peer.cluster == cluster else { return isListed || peer.lists(facts.own) }
            return node.serves && (isListed != peer.lists(facts.own) || !isListed && facts.own.sharesID)
        }
        guard let first = apart.first, let other = first.cluster else { return nil }
        let names: [String] = apart.map(\.member.label)
        let message: String =
            other == cluster
            ? "\(node.name) and \(names.listed) have the cluster ID \(cluster), but are separate clusters"
            : "\(node.name) is in cluster \(cluster), but \(names.listed) in cluster \(other)"
        let isOutnumbered: Bool = apart.count(where: \.serves) >= (node.group?.sightings.count ?? 0)
        // With an unknown revision, the repair begins on the other nodes; it compares both sides there too.
        let isBehind: Bool = apart.contains {
            RevisionOrder(of: $0.revision, to: facts.ownSighting?.revision) == .ahead
        }
        let isAlone: Bool = node.group?.sightings.count ?? 0 <= 1
        let hasOnlyKeys: Bool = apart.allSatisfy {
            $0.revision == 1 && RevisionOrder(of: facts.ownSighting?.revision, to: $0.revision) == .ahead
        }
        guard !node.serves || isOutnumbered && !hasOnlyKeys || isAlone && isBehind else {
            return NodeCause(
                Finding(
                    .memberOfOtherCluster, .critical, members: names, message,
                    remedy: "Run \(node.recoverElsewhere) as root on \(names.listed)."), .advice)
        }
        return node.cause(
            .memberOfOtherCluster, .critical, message,
            remedy: "Run \(node.recover()); it compares both before it changes anything. \(keepsData)", .repair)
    }

    /// The first node of kubeadm knows no other member after it has started empty, but those still call it.
    private var strangers: NodeCause? {
        let warnings: [String] = node.machine.lastWords?.warnings ?? []
        guard node.runs, let warning = warnings.last(where: { Self.callsOfStrangers.contains(where: $0.contains) })
        else { return nil }
        let isAlone: Bool = node.listed.count == 1
        // A member that has just joined is unknown to the others for a moment.
        guard isAlone || warning.contains(Self.callsOfStrangers[0]) && !node.serves else { return nil }
        return node.cause(
            .memberOfOtherCluster, .warning,
            "members of another cluster call \(node.name); etcd logs \"\(warning)\"",
            remedy: """
                Run `lodestone check` as root on the other nodes. If they have the right data, run \
                \(node.recover(["--join", "URL"])) here, with the client URL of one of them.
                """, node.serves ? .advice : .repair)
    }

    /// etcd takes its peer URLs from its flags only at its first start.
    private var stalePeerURL: NodeCause? {
        guard let entry = node.entry, node.runs || node.machine.isPlanned && node.group != nil else { return nil }
        let listed: [Endpoint] = entry.peerURLs.compactMap { try? Endpoint(url: $0) }
        let wanted: [Endpoint] = node.urls.advertisedPeer
        let isHidden: Bool = entry.namesNoMachine && wanted.contains { !$0.namesNoMachine }
        let works: Bool =
            facts.ownSighting?.isAtListedPeerURL == true || listed.contains { node.leads($0, to: node.urls.listenPeer) }
        // A URL of another machine can be that of a NAT, unless the flags have replaced it.
        let isReplaced: Bool = !wanted.isEmpty && Set(listed.map(\.url)).isDisjoint(with: wanted.map(\.url))
        let isOfMachine: Bool = listed.flatMap(node.addresses).contains {
            !HostName.isLoopback($0) && node.machine.addresses.contains($0)
        }
        let isDefault: Bool = entry.peerURLs == [EtcdMember.defaultPeerURL]
        guard !listed.isEmpty, isHidden || !works && (isReplaced || isOfMachine || isDefault) else { return nil }
        // Without the flag, a listed URL of this machine is right, and the URLs to listen at are wrong.
        let usable: [Endpoint] = wanted.isEmpty && isDefault ? node.urls.listenPeer : wanted
        let isLocal: Bool = listed.allSatisfy(\.isOnLoopback)
        let urls: [String] = usable.filter { url in
            !url.isWildcard && (isLocal || !url.isOnLoopback) && node.leads(url, to: node.urls.listenPeer)
        }.map(\.url)
        let message: String =
            "the list of members has the peer URL \(entry.peerURLs.listed) for \(node.name), but etcd listens at "
            + "\(node.urls.listenPeer.map(\.url).listed); other members cannot call it"
        guard !urls.isEmpty, node.group != nil else {
            return node.cause(
                .peerURLStale, node.serves ? .warning : .critical, message, remedy: listen(at: listed), .advice)
        }
        return node.cause(
            .peerURLStale, .warning, message,
            remedy: node.machine.starter == .unknown
                ? "Run `etcdctl member update \(shell: entry.id) --peer-urls=\(shell: urls.joined(separator: ","))` with the options for your cluster."
                : "Run \(node.recover()); it changes the peer URL to \(urls.listed).",
            .cure(.updatePeerURLs(of: entry.id, to: urls)))
    }

    /// Without a quorum the list cannot change, so etcd has to listen where the list says.
    private func listen(at listed: [Endpoint]) -> Remedy {
        let urls: String = listed.map(\.url).joined(separator: ",")
        guard !listed.contains(where: { url in node.urls.listenPeer.contains { $0.scheme != url.scheme } }) else {
            return """
                On each member, set the peer URLs in \(node.settings) back to those of the list, here \(urls), and \
                \(node.start). When all serve, change one member after the other, and run \(node.recover()) there each time.
                """
        }
        return "Set --listen-peer-urls in \(node.settings) so that etcd listens at \(urls), and \(node.start)."
    }

    // MARK: All members

    private var leftovers: NodeCause? {
        let all: [EtcdMember] = facts.disk.leftovers
        guard !all.isEmpty else { return nil }
        let listed: [EtcdMember] = all.filter { leftover in node.listed.contains { $0.id == leftover.id } }
        guard !listed.isEmpty else {
            return node.cause(
                .membersLeftOver, .warning,
                "the database remembers the former \(Self.members(all)), which etcd 3.6 will list again",
                remedy:
                    "Upgrade all members to etcd 3.5.26 or a later 3.5, which removes them, before you upgrade to 3.6.",
                .advice)
        }
        return node.cause(
            .membersLeftOver, .warning,
            "etcd lists the former \(Self.members(listed)), which only its database remembers, and raft does not have",
            remedy: "Run \(node.recover()) to remove them; no running member changes.",
            node.group == nil ? .advice : .cure(.remove(listed)))
    }

    private var neverStarted: NodeCause? {
        let added: [EtcdMember] = node.listed.filter { member in
            member.name.isEmpty && !member.matches(facts.own) && !facts.peers.contains { $0.member.matches(member) }
        }
        guard !added.isEmpty else { return nil }
        let ids: [String] = added.map(\.id.text)
        let message: String =
            "\(Self.members(added)) at \(added.flatMap(\.peerURLs).listed) was added and has never started"
        let start: Remedy = "If that node should join, run \(node.recoverElsewhere) as root there."
        let giveUp: ShellCommand = node.recover(["--gone", ids.joined(separator: ",")])
        guard node.group != nil else {
            // The return of another voter can give a quorum, and `--gone` would have to name that one too.
            let isOtherSilent: Bool = node.listed.contains { member in
                !member.isLearner && !member.name.isEmpty && !member.matches(facts.own)
                    && !facts.peers.contains { $0.member.matches(member) }
            }
            guard !isOtherSilent else {
                return NodeCause(
                    Finding(
                        .memberNeverStarted, .warning, members: ids, "\(message); it counts for the quorum",
                        remedy: "If that node should join, start its etcd with --initial-cluster-state=existing."),
                    .advice)
            }
            return NodeCause(
                Finding(
                    .memberNeverStarted, .critical, members: ids, "\(message); without it, there is no quorum",
                    remedy: """
                        If that node should join, start its etcd with --initial-cluster-state=existing. Otherwise run \
                        \(giveUp), which starts the cluster again from this disk.
                        """), .repair)
        }
        let named: [EtcdMember] = added.filter(node.wishes.isGone)
        return NodeCause(
            Finding(
                .memberNeverStarted, .warning, members: ids, message,
                remedy: "\(start) Otherwise remove it with \(giveUp)."), named.isEmpty ? .advice : .cure(.remove(named))
        )
    }

    /// A read can succeed in the moment in which a member that ends at each start gives a quorum.
    private var silentVoters: NodeCause? {
        guard node.serves else { return nil }
        let names: [String] = node.listed.filter { member in
            let seen: PeerSighting? = facts.sightings.first { $0.member.hasID(of: member) && $0.cluster != nil }
            // As in k0s, a member may serve only the clients on its own machine.
            let isHidden: Bool = seen != nil && !member.clientURLs.contains { HostName.isOnNetwork(url: $0) }
            let isVoter: Bool =
                !member.isLearner && !member.name.isEmpty && !facts.disk.leftovers.contains { $0.id == member.id }
            let isApart: Bool = facts.peers.contains { $0.member.hasAddress(of: member) && $0.cluster != node.cluster }
            return isVoter && !member.matches(facts.own) && seen?.serves != true && !isHidden && !isApart
        }.map(\.label)
        guard !names.isEmpty else { return nil }
        return NodeCause(
            Finding(
                .memberUnreachable, .warning, members: names, "this node has not seen \(names.listed) serve",
                remedy: "Run `lodestone check` as root on \(names.listed)."), .advice)
    }

    private var learners: [NodeCause] {
        node.listed.filter(\.isLearner).compactMap { learner in
            let isOwn: Bool = learner.hasID(of: facts.own)
            guard isOwn ? node.runs : !learner.name.isEmpty else { return nil }
            let promote: Remedy = isOwn ? "\(node.recover())" : "\(node.recoverElsewhere) as root on \(learner.label)"
            return NodeCause(
                Finding(
                    .learnerNotPromoted, .warning, members: [learner.label],
                    "\(learner.label) is a learner that was not promoted: it has no vote, and refuses most requests",
                    remedy: "Unless it is joining right now or should stay a learner, promote it: run \(promote)."),
                isOwn ? .repair : .advice)
        }
    }

    private static func members(_ members: [EtcdMember]) -> String {
        "\(members.count == 1 ? "member" : "members") \(members.map(\.id.text).listed)"
    }
}
