package import Model

/// Takes a request for a survey or a recovery.
package enum RecoveryRequestStage: ClusterStage {
    package static let mayChangeMode: Bool = true

    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        guard cluster.metadata.annotations[EtcdCluster.operationKey] != nil else { return step }
        let taken: RecoveryStep.Result = RecoveryStep.takeRequest(cluster, now: pass.now)
        step.record = taken.record
        step.events = taken.events
        return step
    }
}

/// Follows a survey, or a recovery up to its restore; the pass continues only while that restore is under way.
package enum RecoveryStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: RecoveryFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, RecoveryEffect
    > {
        RecoveryStep.step(cluster, facts, now: pass.now)
    }
}

/// Takes the next step of the restore that creates a recovered cluster again.
package enum RebuildStage: ClusterStage {
    package static let mayChangeMode: Bool = true

    package static func step(_ cluster: EtcdCluster, _ facts: RestoreFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, RestoreEffect
    > {
        var step: Step<EtcdCluster, RestoreEffect> = RestoreStep.step(restored(cluster), facts, now: pass.now)
        step.record.spec = cluster.spec
        guard !step.isAskedAgain, step.failure == nil else { return step }
        let end: RecoveryStep.Result = RecoveryStep.conclude(step.record, now: pass.now)
        step.record = end.record
        step.events += end.events
        step.next = end.next ?? step.next
        return step
    }

    /// The cluster as the step of the restore and its effects see it.
    package static func restored(_ cluster: EtcdCluster) -> EtcdCluster {
        var restored: EtcdCluster = cluster
        restored.spec = RecoveryStep.restoringSpec(of: cluster)
        return restored
    }
}

/// Looks for members that the record lacks.
package enum SearchStage: ClusterStage {
    package enum Facts {
        case notSearched
        /// The answer to ``Effect/search(_:)``; nil if no member is known to be missing.
        case searched(MemberSearch.Facts?)
    }

    package enum Effect: Sendable {
        /// Asks all hosts for the members, and allocates ports for those whose client URL is unknown.
        case search(MemberSearch.Question)
        case conclude(MemberSearch.Effect)
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        if case .searched(let found) = facts {
            step.include(MemberSearch.step(cluster, found), as: Effect.conclude)
        } else if let question = MemberSearch.question(about: cluster, pass.observed) {
            return Awaited(effect: Effect.search(question)).step(cluster)
        }
        return step
    }
}
