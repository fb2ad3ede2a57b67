import ControllerRuntime
import Members
import Model
import Plans

/// Does what `RecoveryStep` decides.
struct ClusterRecovery: Sendable {
    let local: LocalProvider
    let jobs: JobBoard<RestoreProgress, RestoreResult>
    let job: @Sendable (RecoveryWork, EtcdCluster) -> RecoveryJob
    let searcher: MemberSearcher

    func perform(_ effect: RecoveryEffect, for cluster: EtcdCluster, noting facts: inout RecoveryFacts) async throws {
        switch effect {
        case .collect(let work): facts.job = await jobs.collect(work.rawValue, for: cluster)
        case .start(let work): await jobs.start(job(work, cluster), for: cluster)
        case .search: facts.search = await searcher.facts(of: cluster, for: MemberSearch.Question(listed: nil))
        case .found(let effect): searcher.perform(effect, for: cluster)
        case .members(let effect): try await local.executor.perform(effect, for: cluster)
        case .planIncarnation: facts.incarnation = MemberPlanner.newIncarnation(of: cluster.metadata)
        case .planPlaces(var begun, let plansFence):
            do {
                try await local.planner.replaceSilentHosts(of: &begun)
                if plansFence { facts.fence = try await local.planner.planFence(of: begun) }
            } catch {
                facts.failure = error
            }
            facts.members = begun.status.members
        }
    }
}

extension RecoveryRequestStage: WorkedStage {}

extension RecoveryStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> RecoveryFacts {
        RecoveryFacts()
    }

    static func perform(
        _ effect: RecoveryEffect, for cluster: EtcdCluster, noting facts: inout RecoveryFacts, with parts: ClusterParts
    ) async throws {
        try await parts.recovery.perform(effect, for: cluster, noting: &facts)
    }
}

extension RebuildStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) -> RestoreFacts {
        parts.restorer.firstFacts
    }

    static func perform(
        _ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts, with parts: ClusterParts
    ) async throws {
        try await parts.restorer.perform(effect, for: restored(cluster), noting: &facts)
    }
}
