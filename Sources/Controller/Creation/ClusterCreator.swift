import Admission
import ControllerRuntime
import Members
import Model
import Plans
import Store

/// Takes the steps of `CreationStep` in their order, and performs their effects.
struct ClusterCreator: RoundExecutor {
    let store: RecordStore
    let reach: ReachControl
    let local: LocalProvider
    let succession: SuccessionExecutor
    let events: EventRecorder

    /// Plans a Local cluster that lacks its members or its finalizer; the pass always ends with it.
    func plan(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Outcome? {
        let expectsAnswers = local.hosts.expectsAnswers
        if let end = try await take(&cluster, { new, _ in CreationStep.claim(new, expectsAnswers: expectsAnswers) }) {
            return end
        }
        do {
            if let end = try await take(&cluster, { CreationStep.takeOver($0, $1, now: now) }) { return end }
            if let end = try await succession.prepare(&cluster, at: now) { return end }
            return try await take(&cluster) { CreationStep.plan($0, $1, now: now) }
        } catch let problem as AccessProblem {
            return try await take(&cluster) { new, _ in CreationStep.refuse(new, problem, now: now) }
        }
    }

    func finishUndeletion(_ cluster: inout EtcdCluster) async throws {
        _ = try await take(&cluster, CreationStep.finishUndeletion)
    }

    func finishAdoption(_ cluster: inout EtcdCluster) async throws {
        _ = try await take(&cluster, CreationStep.finishAdoption)
    }

    func perform(_ effect: CreationEffect, for cluster: EtcdCluster, noting facts: inout CreationFacts) async throws {
        switch effect {
        case .requireReach: try await reach.require(cluster)
        case .findDeleted(let uid):
            let others = try await store.list(EtcdCluster.self).filter { $0.metadata.uid != cluster.metadata.uid }
            facts.former = try await local.remains.deletedCluster(uid, besides: others)
        case .findAdoptable(let wish): facts.adoption = try await local.planner.adoption(wish, for: cluster)
        case .plan: (facts.incarnation, facts.members) = try await local.planner.plan(cluster)
        case .members(let effect): try await local.executor.perform(effect, for: cluster)
        }
    }

    private func take(
        _ cluster: inout EtcdCluster, _ step: (EtcdCluster, CreationFacts) -> CreationStep.Result
    ) async throws -> Outcome? {
        try await rounds(&cluster, from: CreationFacts(), step)
    }
}
