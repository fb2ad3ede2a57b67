import Model

/// How a cluster with TLS leaves the loopback address at which it was created.
///
/// A member on another host must reach all others. So each hidden member first moves within the controller's host: its
/// successor gets the present address of that host. A cluster that needs no other host keeps its addresses.
extension Placement {
    /// Whether a member with TLS listens on a loopback address although its host has another one now.
    func isHidden(_ member: MemberStatus) -> Bool {
        member.peerURL.hasPrefix("https://") && !HostName.isOnNetwork(url: member.peerURL)
            && host(of: member)?.isLoopback == false
    }

    /// What decides where members run once none of them is hidden.
    var afterLoopback: Placement {
        var placement: Placement = self
        placement.hiddenMember = nil
        placement.isLeavingLoopback = false
        return placement
    }

    /// Whether only hidden members keep a voting member or a learner from another host.
    func leavesLoopback(_ cluster: EtcdCluster) -> Bool {
        let members: [MemberStatus] = cluster.plannedMembers
        guard let hidden = members.first(where: isHidden), let own = host(of: hidden), own.isOwn else { return false }
        let size: Int = cluster.spec.size ?? 3
        // A cordoned host gets successors, but no further members that could stay there.
        if own.isCordoned, members.count < size, !mustLeave(hidden) { return false }
        var later: Placement = afterLoopback
        // As for any move, a host that misses a call does not undo what has begun.
        for index in later.hosts.indices where members.count > size { later.hosts[index].silentSince = nil }
        if let move = later.nextMove(of: members.filter { !$0.isJoining }), move.target != own.name { return true }
        let staying: Int = later.forLearners.staying(cluster.status.learners).count
        return staying < cluster.spec.learners?.count ?? 0
            && (try? later.nextForLearner(of: cluster.status))?.isOwn == false
    }
}
