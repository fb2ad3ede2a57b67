import Model

@testable import Plans

/// How the world or the status of one cluster differs from its spec.
struct ClusterGap {
    let subject: SimulatedCluster

    private var world: World { subject.world }

    /// Whether a deleted cluster had removed this member while its host was away, or had an older record without it.
    ///
    /// The controller reports such a home as `OrphanMembers`, and leaves it to a person.
    private func isOrphan(_ home: Home) -> Bool {
        let deleted = subject.controller.store.clusters.deleted.last { $0.metadata.name == subject.name }
        guard let deleted, let data = home.data else { return false }
        let wasReplaced = home.host.hasBeenSilent && data.raft[data.id] == nil
        return (wasReplaced || home.isForgotten)
            && !deleted.hostedMembers.contains { world.home(of: $0, in: deleted) === home }
    }

    /// Nil if it does not differ.
    var text: String? {
        guard let cluster = subject.record else {
            return subject.homes.first { $0.data != nil && $0.host.answers && !isOrphan($0) }.map {
                "\($0.name) is left after the deletion"
            }
        }
        let (spec, status) = (cluster.spec, cluster.status)
        if cluster.metadata.deletionTimestamp != nil { return "the record is not deleted" }
        if let gap = subject.controller.retirements.gap(of: cluster) { return gap }
        if cluster.isRetired { return nil }
        if spec.hibernated {
            guard status.phase == .hibernated else { return "the cluster is \(status.phase.rawValue), not hibernated" }
            let homes = cluster.hostedMembers.compactMap { world.home(of: $0, in: cluster) }.filter(\.host.answers)
            return homes.first { $0.process != nil }.map { "\($0.name) runs" }
        }
        guard status.isFollowing ? status.phase.isWhole : status.phase == .running else {
            return "the cluster is \(status.phase.rawValue)"
        }
        guard spec.provider == .local else { return nil }
        if !status.isFollowing, let users = gapOfUsers(in: cluster) { return users }
        let progress = status.conditions[.progressing]
        guard progress?.reason == "UpToDate", status.observedGeneration == cluster.metadata.generation else {
            return "Progressing: \(progress?.message ?? "")"
        }
        if status.operation?.state == .running || cluster.metadata.annotations[EtcdCluster.operationKey] != nil {
            return "the operation has not ended"
        }
        let raft = subject.raft
        guard let raft, raft.voters.count == spec.size, raft.state.alarms.isEmpty,
            raft.state.members.count - raft.voters.count == spec.learners?.count ?? 0
        else {
            return "etcd has \(raft?.state.members.count ?? 0) members and \(raft?.state.alarms.count ?? 0) alarms"
        }
        for member in raft.state.members where member.isLearner {
            guard let home = raft.home(of: member.id), let settings = home.process?.launch.settings,
                (settings.version, settings.args) == (spec.version, spec.args), !home.host.isDrained,
                settings.tls == (cluster.appliedTLS == nil ? .off : .required),
                status.conditions[.learnersReady]?.status == .true
            else { return "the learner \(member.name) does not follow as the spec says" }
        }
        for member in raft.voters {
            guard let home = raft.home(of: member.id), home.serves, let launch = home.process?.launch else {
                return "\(member.name) does not serve"
            }
            let settings = launch.settings
            let quota = cluster.appliedSpec.storage.quota
            guard (settings.version, settings.args, settings.quota) == (spec.version, spec.args, quota),
                settings.tls == (cluster.appliedTLS == nil ? .off : .required), launch.isFenced == status.isFollowing,
                !home.host.isDrained
            else { return "\(member.name) does not run as the spec says" }
        }
        let left = subject.homes.first { home in
            home.host.answers && home.data != nil && !raft.connected.contains { $0 === home }
        }
        return left.map { "the data of \($0.name) on \($0.host.name) is not in quarantine" }
    }

    /// Whether etcd really accepts the password is an invariant of its own.
    private func gapOfUsers(in cluster: EtcdCluster) -> String? {
        let (controller, condition) = (subject.controller, cluster.status.conditions[.usersReady])
        guard cluster.spec.auth?.enabled ?? false else { return condition.map { "UsersReady: \($0.message)" } }
        guard condition?.status == .true else { return "UsersReady: \(condition?.message ?? "it is missing")" }
        // A password that changes during a job is found only by the second pass after it.
        guard controller.users.book(of: cluster)?.rootPassword == controller.store.password(of: cluster) else {
            return "the password in the Secret is not applied"
        }
        let isBusy = controller.clusters.loop.isWoken(subject.name) || !controller.users.isIdle(cluster)
        return isBusy ? "the controller has not finished with the users" : nil
    }
}

extension SimulatedCluster {
    var gap: String? { ClusterGap(subject: self).text }
}
