import ControllerRuntime
import Members
import Model
import Hosts
import Observers
import Plans
import Store

/// Does what `RestoreStep` decides.
struct RestoreExecutor: Sendable {
    let reader: RestoreReader
    let origins: BackupOrigins
    let destination: KubernetesKeySearch.Destination
    let finder: MemberFinder
    let observer: HealthObserver
    let changes: JobBoard<Never, ChangeResult>
    let users: UserKeeper

    private var local: LocalProvider { reader.local }

    /// The facts before the first effect.
    var firstFacts: RestoreFacts { RestoreFacts(ownHost: local.hosts.own.name) }

    func perform(_ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts) async throws {
        // New members are planned for a cluster that has not formed.
        var unformed = cluster
        unformed.status.clusterID = ""
        switch effect {
        case .read(let question): try await reader.answer(question, of: cluster, in: &facts)
        case .members(let effect): try await local.executor.perform(effect, for: cluster)
        case .planFence: facts.fence = try await local.planner.planFence(of: cluster)
        case .extendFence(let names):
            for name in names {
                var single = cluster
                single.status.members.removeAll { $0.name != name }
                // The other members must still be observed, and the next pass asks again.
                facts.fence[name] = (try? await local.planner.planFence(of: single))?[name]
            }
        case .endUpkeep:
            facts.isUpkeepOver = await changes.forget(cluster)
            try await deleteInspections(of: cluster)
        case .planAgain:
            facts.incarnation = MemberPlanner.newIncarnation(of: cluster.metadata)
            unformed.status.incarnation = facts.incarnation
            facts.members = try await local.planner.planMembers(of: unformed)
        case .replan: facts.members = try await local.planner.replan(unformed)?.members
        case .choose(let plansFence):
            do {
                try await reader.choose(for: cluster, noting: &facts)
                if plansFence, !facts.isLooking { facts.fence = try await local.planner.planFence(of: cluster) }
            } catch  where !(error is CancellationError) {
                facts.failure = RestoreFailure(error)
            }
        case .start(let job, let restore):
            let work = RestoreWork(
                name: job, cluster: cluster, restore: restore, local: local, sources: reader.sources, origins: origins,
                finder: finder, observer: observer, users: users)
            await reader.jobs.start(work, for: cluster)
        case .askForKubernetes(let job, let migration):
            await reader.jobs.start(
                KubernetesKeySearch(name: job, migration: migration, destination: destination), for: cluster)
        case .endJobs: facts.areJobsGone = await reader.jobs.forget(cluster)
        }
    }

    private func deleteInspections(of cluster: EtcdCluster) async throws {
        let (store, metadata) = (reader.sources.store, cluster.metadata)
        for type in InspectionType.allCases {
            let name = EtcdCluster.inspectionName(type, of: metadata.name)
            guard let inspection = try await store.find(EtcdInspection.self, named: name, in: metadata.namespace),
                inspection.metadata.ownerReferences.contains(where: { $0.uid == metadata.uid })
            else { continue }
            try await store.delete(inspection)
        }
    }
}

extension RestoreStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) -> RestoreFacts {
        parts.restorer.firstFacts
    }

    static func perform(
        _ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts, with parts: ClusterParts
    ) async throws {
        try await parts.restorer.perform(effect, for: cluster, noting: &facts)
    }
}
