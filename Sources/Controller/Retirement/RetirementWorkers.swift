import ControllerRuntime
import Members
import Model
import Plans
import Store

extension RetirementStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async -> Facts {
        // The store keeps this list in memory. A migration that cannot be read must not stop the pass.
        var facts: Facts = Facts(
            migrations: try? await parts.store.list(EtcdMigration.self, in: cluster.metadata.namespace))
        guard cluster.status.retirement != nil else { return facts }
        for job in await parts.retirements.jobs(of: cluster).compactMap(RetirementJob.init(rawValue:)) {
            facts.jobs[job] = await parts.retirements.peek(job.rawValue, for: cluster)
        }
        return facts
    }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, with parts: ClusterParts)
        async
    {
        switch effect {
        case .start(let job, let countsReads):
            guard let retirement = cluster.status.retirement else { return }
            let members: RetiredMembers = RetiredMembers(
                cluster: cluster, freezeTag: retirement.freezeTag, store: parts.store, access: parts.access,
                finder: parts.finder, health: parts.observer.health)
            await parts.retirements.start(
                RetirementWatch(job: job, known: retirement, countsReads: countsReads, members: members), for: cluster)
        case .endJobs: _ = await parts.retirements.forget(cluster)
        }
    }
}

extension RetiredStatusStage: WorkedStage {}

extension LastChangesStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        cluster.lacksLastChanges ? try await parts.backups.facts(of: cluster, at: pass.now) : nil
    }
}

extension RetiredStopStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) -> Facts {
        parts.local.hosts.silentHosts(for: cluster)
    }
}

extension RetiredReportStage: WorkedStage {}
