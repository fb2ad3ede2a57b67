package import Model

/// Starts the members that do not run.
package enum RunStage: ClusterStage {
    package enum Effect: Equatable, Sendable {
        /// Plans other ports if another process listens on them and no member has held data (`replanned`).
        case replan
        case members(MemberEffect)
    }

    package struct Facts: RoundFacts {
        package var done: [Effect] = []
        /// The members with which a new one is started; empty if none joins, or if they are unknown.
        let peers: [MemberPeer]
        /// The ports on which other processes listen, and the members with new ones; nil if they keep theirs.
        package var replanned: (taken: [Int], members: [MemberStatus])?

        package init(peers: [MemberPeer]) { self.peers = peers }
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in _: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        if cluster.spec.paused {
            step.effects = [.members(.leaveAlone)]
        } else if cluster.status.clusterID.isEmpty, facts.done.isEmpty {
            return Awaited(effect: .replan).step(cluster)
        } else if let plan = facts.replanned {
            let old: String = plan.taken.map { String($0) }.joined(separator: ", ")
            step.record.status.members = plan.members
            step.warning(
                "PortsTaken",
                "another process listens on \(old); the cluster has not formed yet, so its members get other ports")
            step.next = .again(after: .zero, because: "the plan is stored before members start")
        } else {
            step.effects = [.members(.run(joining: facts.peers))]
        }
        return step
    }

    /// Members that cannot be started are an obstacle; those that do run are still observed.
    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        guard let problem = error as? AccessProblem else { return Step(cluster, failing: error) }
        pass.observed.obstacle = .init(reason: problem.reason, message: problem.description)
        pass.lastSkipped = RunStage.self
        return Step(cluster)
    }
}

extension EtcdCluster {
    /// The members with which a new one is started, by a member list; empty if no list is known.
    ///
    /// etcd rejects a new member that knows more or fewer members than there are, and others may have added or removed
    /// some. Their names do not matter to etcd, and a member that has never started has none, so they are named by their
    /// ID.
    package func peers(in list: [(id: MemberID?, peerURLs: [String])]) -> [MemberPeer] {
        let list = list.compactMap { entry in
            entry.id.map { (id: $0.text, peerURLs: entry.peerURLs) }
        }
        guard !list.isEmpty else { return [] }
        // The list may be older than the member that joins.
        let present = plannedMembers.filter { member in
            member.mayRun
                && (member.isJoining || list.contains { $0.id == member.id || $0.peerURLs.contains(member.peerURL) })
        }
        let others = list.compactMap { entry -> MemberPeer? in
            guard let url = entry.peerURLs.first,
                !plannedMembers.contains(where: { $0.id == entry.id || entry.peerURLs.contains($0.peerURL) })
            else { return nil }
            return MemberPeer(name: entry.id, url: url)
        }
        return present.map { MemberPeer(name: $0.name, url: $0.peerURL) } + others
    }
}
