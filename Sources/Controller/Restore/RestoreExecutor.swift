import Archive
import ControllerRuntime
import Members
import Model
import Hosts
import Observers
import Plans
import Store

/// Does what `RestoreStep` decides.
struct RestoreExecutor: Sendable {
    let local: LocalProvider
    let sources: RestoreSources
    let jobs: JobBoard<RestoreProgress, RestoreResult>
    let origins: BackupOrigins
    let finder: MemberFinder
    let observer: HealthObserver
    let changes: JobBoard<Never, ChangeResult>
    let users: UserKeeper

    /// The facts before the first effect.
    var firstFacts: RestoreFacts { RestoreFacts(ownHost: local.hosts.own.name) }

    func perform(_ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts) async throws {
        // New members are planned for a cluster that has not formed.
        var unformed = cluster
        unformed.status.clusterID = ""
        switch effect {
        case .read(.migration(let name)):
            facts.migration = try await sources.store.find(
                EtcdMigration.self, named: name, in: cluster.metadata.namespace)
        case .read(.receivedBytes): facts.receivedBytes = try await local.staging.receivedBytes(of: cluster)
        case .read(.processes): facts.processes = Array(try await local.processes.views(of: cluster).values)
        case .read(.job(let name)):
            facts.job = await jobs.collect(name, for: cluster)
            if case .failed(let error) = facts.job { facts.job = .failed(RestoreFailure(error)) }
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
                try await choose(for: cluster, noting: &facts)
                if plansFence, !facts.isLooking { facts.fence = try await local.planner.planFence(of: cluster) }
            } catch  where !(error is CancellationError) {
                facts.failure = RestoreFailure(error)
            }
        case .start(let job, let restore):
            let work = RestoreWork(
                name: job, cluster: cluster, restore: restore, local: local, sources: sources, origins: origins,
                finder: finder, observer: observer, users: users)
            await jobs.start(work, for: cluster)
        case .endJobs: facts.areJobsGone = await jobs.forget(cluster)
        }
    }

    /// Notes the backup of a cluster once a job has found it, and checks that the hosts can restore it.
    private func choose(for cluster: EtcdCluster, noting facts: inout RestoreFacts) async throws {
        guard cluster.spec.restore?.snapshot == nil else {
            return try await local.staging.requireEtcd(for: cluster)
        }
        guard let look = try await sources.firstLook(for: cluster) else {
            facts.isLooking = true
            return
        }
        try await local.staging.requireRoom(
            for: cluster, backupSize: Int(look.choice.backup.file.size),
            isReplayed: cluster.spec.restore?.isRewritten ?? false)
        facts.backup = look.chosen
    }

    private func deleteInspections(of cluster: EtcdCluster) async throws {
        let (store, metadata) = (sources.store, cluster.metadata)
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
