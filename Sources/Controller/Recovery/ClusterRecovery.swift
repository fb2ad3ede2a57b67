import ControllerRuntime
import Members
import Model
import Plans

/// Takes the steps of `RecoveryStep` in their order, and performs their effects.
struct ClusterRecovery: RoundExecutor {
    let local: LocalProvider
    let jobs: JobBoard<RestoreProgress, RestoreResult>
    let job: @Sendable (RecoveryWork, EtcdCluster) -> RecoveryJob
    let searcher: MemberSearcher
    let certificates: CertificateKeeper
    let restorer: RestoreExecutor
    let events: EventRecorder

    /// Takes the next step of a recovery; nil if the cluster has none, or if its members may run meanwhile.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Outcome? {
        if RecoveryStep.isIdle(cluster) { return nil }
        _ = try await rounds(&cluster, from: RecoveryFacts()) { cluster, _ in
            RecoveryStep.takeRequest(cluster, now: now)
        }
        let early = try await rounds(&cluster, from: RecoveryFacts()) { RecoveryStep.step($0, $1, now: now) }
        guard early == nil, RecoveryStep.isRestoring(cluster) else { return early }
        try await certificates.advance(&cluster, at: now)
        var restored = cluster
        restored.spec = RecoveryStep.restoringSpec(of: cluster)
        let outcome = try await restorer.advance(&restored, at: now)
        restored.spec = cluster.spec
        cluster = restored
        let end = try await rounds(&cluster, from: RecoveryFacts()) { cluster, _ in
            RecoveryStep.conclude(cluster, now: now)
        }
        return end ?? outcome
    }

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
