import Admission
import Members
import Model
import Plans
import Store

/// Does what `CreationStep` decides.
struct ClusterCreator: Sendable {
    let store: RecordStore
    let reach: ReachControl
    let local: LocalProvider
    let users: UserKeeper

    func perform(_ effect: CreationEffect, for cluster: EtcdCluster, noting facts: inout CreationFacts) async throws {
        switch effect {
        case .requireReach: try await reach.require(cluster)
        case .findDeleted(let uid):
            let others = try await store.list(EtcdCluster.self).filter { $0.metadata.uid != cluster.metadata.uid }
            let former: EtcdCluster = try await local.remains.deletedCluster(uid, besides: others)
            try await users.resume(in: cluster, from: former)
            facts.former = former
        case .findAdoptable(let wish): facts.adoption = try await local.planner.adoption(wish, for: cluster)
        case .plan: (facts.incarnation, facts.members) = try await local.planner.plan(cluster)
        }
    }
}

extension ClaimStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) -> Bool {
        parts.local.hosts.expectsAnswers
    }
}

extension TakeOverStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> CreationFacts {
        CreationFacts()
    }

    static func perform(
        _ effect: CreationEffect, for cluster: EtcdCluster, noting facts: inout CreationFacts, with parts: ClusterParts
    ) async throws {
        try await parts.creation.perform(effect, for: cluster, noting: &facts)
    }
}

extension InheritanceStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> SuccessionFacts {
        SuccessionFacts()
    }

    static func perform(
        _ effect: SuccessionEffect, for cluster: EtcdCluster, noting facts: inout SuccessionFacts,
        with parts: ClusterParts
    ) async throws {
        do {
            try await parts.succession.perform(effect, for: cluster, noting: &facts)
        } catch  where cluster.spec.restore != nil && !(error is CancellationError || error is StoreError) {
            throw RestoreFailure(error)
        }
    }
}

extension UnreadSourceStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) -> RestoreFacts {
        parts.restorer.firstFacts
    }

    static func perform(
        _ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts, with parts: ClusterParts
    ) async throws {
        try await parts.restorer.perform(effect, for: cluster, noting: &facts)
    }
}

extension PlanningStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> CreationFacts {
        CreationFacts()
    }

    static func perform(
        _ effect: CreationEffect, for cluster: EtcdCluster, noting facts: inout CreationFacts, with parts: ClusterParts
    ) async throws {
        try await parts.creation.perform(effect, for: cluster, noting: &facts)
    }
}

extension UndeletionStage: WorkedStage {}

extension AdoptionStage: WorkedStage {}
