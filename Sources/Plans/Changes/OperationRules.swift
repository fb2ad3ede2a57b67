package import Model

/// Which operations a cluster can carry out.
extension ClusterOperation {
    /// Why the cluster cannot carry out the operation; nil if it can.
    ///
    /// Recoveries have conditions of their own.
    package func problem(for cluster: EtcdCluster) -> String? {
        if let refusal = cluster.retirementRefusal { return refusal }
        guard ![.survey, .recover].contains(type) else { return nil }
        let spec = cluster.spec
        if cluster.status.clusterID.isEmpty { return "the cluster has not formed yet" }
        if spec.hibernated { return "the members are stopped because spec.hibernated is true" }
        if spec.paused { return "the controller makes no changes because spec.paused is true" }
        if type == .restart, spec.provider == .imported {
            return "Lodestone does not run the members of an Imported cluster; restart them where they run"
        }
        if type == .compact, cluster.status.isFollowing {
            return "a standby is compacted together with its source; compact the source"
        }
        let names = (cluster.status.members + cluster.status.learners).map(\.name)
        let takesMembers = [.restart, .moveLeader, .defragment, .removeMember].contains(type)
        if !takesMembers, !members.isEmpty { return "\(type.rawValue) applies to the cluster; remove members" }
        if let unknown = members.first(where: { !names.contains($0) }) {
            return "the cluster has no member \"\(unknown)\"; its members are \(names.joined(separator: ", "))"
        }
        if type == .defragment, let learner = members.first(where: cluster.status.hasLearner(named:)) {
            let removal = cluster.metadata.command("remove-member \(cluster.metadata.name) \(learner)")
            return "etcd does not defragment a learner; to give \(learner) a new copy of the data, run \(removal)"
        }
        if type != .compact, revision != nil || keep != nil { return "revision and keep apply only to Compact" }
        if revisionBump != nil { return "revisionBump applies only to Recover" }
        if all == true, type != .compact || revision != nil || keep != nil {
            return "all applies only to Compact, without revision and keep"
        }
        if type == .removeMember { return removalProblem(in: cluster) }
        return type == .moveLeader ? leadershipProblem(in: cluster) : type == .compact ? revisionProblem : nil
    }

    private func leadershipProblem(in cluster: EtcdCluster) -> String? {
        if members.count > 1 { return "only one member can lead; name one" }
        let voters = cluster.status.members.filter(\.isVoter).map(\.name)
        if voters.count < 2 { return "the cluster has no other voting member" }
        if let target = members.first, !voters.contains(target) {
            return "\(target) is a learner and cannot lead; use one of \(voters.joined(separator: ", "))"
        }
        return nil
    }

    private func removalProblem(in cluster: EtcdCluster) -> String? {
        guard cluster.spec.provider == .local else {
            return "Lodestone does not change the members of an Imported cluster; remove the member with etcdctl"
        }
        guard members.count == 1 else { return "name exactly one member" }
        guard cluster.plannedMembers.contains(where: { members == [$0.name] }) else { return nil }
        return "the controller runs \(members[0]) and would add it again; to have fewer members, lower spec.size"
    }

    private var revisionProblem: String? {
        if revision != nil, keep != nil { return "revision and keep exclude each other; remove one" }
        if let revision, revision < 1 { return "revision \(revision) does not exist; the first one is 1" }
        if let keep, keep <= .zero { return "keep must be longer than 0s; old revisions are needed by watches" }
        return nil
    }
}
