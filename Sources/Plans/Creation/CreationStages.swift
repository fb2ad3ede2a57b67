package import Model

/// Adds the finalizer to a new cluster.
package enum ClaimStage: ClusterStage {
    /// Whether a host has not had the time to say what it has.
    package typealias Facts = Bool

    package static func step(_ cluster: EtcdCluster, _ expectsAnswers: Facts, in _: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        CreationStep.claim(cluster, expectsAnswers: expectsAnswers)
    }
}

/// Takes the members of a deleted cluster, or those whose record was lost, if the record asks for them.
package enum TakeOverStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: CreationFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, CreationEffect
    > {
        CreationStep.takeOver(cluster, facts, now: pass.now)
    }

    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        PlanningStage.step(cluster, after: error, in: &pass)
    }
}

/// Completes the record of a new copy from its source.
package enum InheritanceStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: SuccessionFacts, in _: inout ClusterPass) -> Step<
        EtcdCluster, SuccessionEffect
    > {
        SuccessionStep.prepare(cluster, facts)
    }

    /// A ``RestoreFailure`` of a cluster with a restore is left to the next stage.
    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        guard cluster.spec.restore != nil, let failure = error as? RestoreFailure else {
            return PlanningStage.step(cluster, after: error, in: &pass)
        }
        pass.unreadSource = failure
        return Step(cluster)
    }
}

/// Ends or delays the restore of a new cluster whose source cannot be read.
package enum UnreadSourceStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: RestoreFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, RestoreEffect
    > {
        guard let failure = pass.unreadSource else { return Step(cluster) }
        return RestoreStep.step(cluster, refusedBy: failure, facts, now: pass.now)
    }

    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        PlanningStage.step(cluster, after: error, in: &pass)
    }
}

/// Plans new members; the pass always ends with it.
package enum PlanningStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: CreationFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, CreationEffect
    > {
        CreationStep.plan(cluster, facts, now: pass.now)
    }

    /// Shows why the cluster gets no members.
    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        guard let problem = error as? AccessProblem else { return Step(cluster, failing: error) }
        var step: Step<EtcdCluster, Never> = Step(cluster)
        var builder: ClusterStatusBuilder = ClusterStatusBuilder(now: pass.now)
        builder.obstacle = .init(reason: problem.reason, message: problem.description)
        builder.update(&step.record)
        if problem.reason == Placement.waiting {
            step.next = .again(after: .seconds(2), because: problem.description)
        } else {
            step.failure = problem
        }
        return step
    }
}

/// Gives the members their data back, if an undeletion was planned.
package enum UndeletionStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in _: inout ClusterPass) -> Step<
        EtcdCluster, MemberEffect
    > {
        cluster.finishing(EtcdCluster.undeletionKey) { .takeBack(from: $0) }
    }
}

/// Makes the record the owner of its members' homes, if an adoption was planned.
package enum AdoptionStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in _: inout ClusterPass) -> Step<
        EtcdCluster, MemberEffect
    > {
        cluster.finishing(EtcdCluster.adoptionKey) { _ in .handOver }
    }

    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        RunStage.step(cluster, after: error, in: &pass)
    }
}

extension EtcdCluster {
    /// The step that removes the annotation of a request after the homes were changed.
    fileprivate func finishing(_ key: String, by change: (String) -> MemberEffect) -> Step<EtcdCluster, MemberEffect> {
        var step: Step<EtcdCluster, MemberEffect> = Step(self)
        guard let request = metadata.annotations[key] else { return step }
        step.record.metadata.annotations[key] = nil
        step.effects = [change(request)]
        step.countsIfEffectFails = false
        return step
    }
}
