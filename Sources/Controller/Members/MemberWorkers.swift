import ControllerRuntime
import Members
import Model
import Observers
import Plans

extension RunStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async -> Facts {
        guard !cluster.spec.paused, cluster.hostedMembers.contains(where: { $0.isJoining && $0.mayRun }),
            let target = try? await parts.access.target(for: cluster)
        else { return Facts(peers: []) }
        // Mostly the list of the last observation.
        let membership = await parts.finder.members(of: target, named: cluster.displayName, timeout: .milliseconds(500))
        return Facts(
            peers: cluster.peers(
                in: (membership.members + membership.learners).map { (id: $0.id, peerURLs: $0.peerURLs) }))
    }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting facts: inout Facts, with parts: ClusterParts)
        async throws
    {
        switch effect {
        case .replan: facts.replanned = try await parts.local.planner.replan(cluster)
        case .members(let effect): try await parts.local.executor.perform(effect, for: cluster)
        }
    }
}

extension MemberEffect: SharedEffect {
    func perform(for cluster: EtcdCluster, with parts: ClusterParts) async throws {
        try await parts.local.executor.perform(self, for: cluster)
    }
}

extension ShutdownEffect: SharedEffect {
    func perform(for cluster: EtcdCluster, with parts: ClusterParts) async throws {
        switch self {
        case .members(let effect): try await parts.local.executor.perform(effect, for: cluster)
        case .cancelJobs:
            _ = await parts.looks.forget(cluster)
            _ = await parts.bootstrap.jobs.forget(cluster)
            if await parts.restores.forget(cluster) { _ = await parts.changes.forget(cluster) }
        case .endChangeLog:
            _ = await parts.logs.forget(cluster)
            _ = await parts.backups.rights.forget(cluster)
        case .keepUsers:
            try await parts.users.keepUnfinishedChange(of: cluster)
            parts.users.watch.forget(cluster)
        case .forgetCertificates: parts.local.processes.use([:], for: cluster)
        }
    }
}
