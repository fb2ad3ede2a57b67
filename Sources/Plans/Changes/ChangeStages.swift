package import Model

/// Begins an operation that a user requested.
package enum OperationStage: ClusterStage {
    /// The backups of the cluster's namespace; they are read only if an operation is requested.
    package typealias Facts = [EtcdBackup]

    package static func step(_ cluster: EtcdCluster, _ backups: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ChangeEffect
    > {
        var change: ChangeStep = ChangeStep(cluster, at: pass.now)
        if !change.prepare(backups) { pass.lastSkipped = ChangeStage.self }
        return pass.take(change)
    }
}

/// Follows the job of the stored change; no other change is decided meanwhile.
package enum ActionStage: ClusterStage {
    /// The job, which stays on its board, and when it was read.
    package typealias Facts = (job: JobState<Never, ChangeResult>, time: Timestamp)

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ChangeEffect
    > {
        var change: ChangeStep = ChangeStep(cluster, at: pass.now)
        change.follow(facts.job, at: facts.time)
        if change.wait != nil { pass.lastSkipped = ChangeStage.self }
        return pass.take(change)
    }
}

/// Asks ``ClusterPlan`` for the next change to the members.
package enum DecisionStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: DecisionFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ChangeEffect
    > {
        var change: ChangeStep = ChangeStep(cluster, at: pass.now)
        let plan: DisruptionPlan = change.decide(facts, pass.observed)
        pass.decision = plan.decision
        pass.disruption = plan
        pass.request = change.review(plan)
        return pass.take(change)
    }
}

/// Asks the budget of disruption whether that change may begin.
package enum BudgetStage: ClusterStage {
    /// The answer of the budget; nil before the question.
    package typealias Facts = ClusterDisruption?

    package enum Effect: Equatable, Sendable {
        /// Takes a turn, or a place in the line for one.
        case ask(ClusterDisruption)
    }

    package static func step(_ cluster: EtcdCluster, _ answer: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        guard let request = pass.request, let plan = pass.disruption else { return step }
        guard let answer else { return Awaited(effect: .ask(request)).step(cluster) }
        pass.nextChange = .zero
        if let decision = DisruptionStep.take(answer, for: plan, &step) {
            pass.decision = decision
        } else {
            pass.lastSkipped = ChangeStage.self
        }
        return step
    }
}

/// Stores that change, or starts its job if it was stored before.
package enum ChangeStage: ClusterStage {
    package enum Effect: Equatable, Sendable {
        /// Plans the name, the host and the addresses of the next member (`newMember`).
        case planMember
        case planLearner
        case change(ChangeEffect)
    }

    package static func step(_ cluster: EtcdCluster, _ facts: ChangeFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        if facts.newMember == nil {
            if case .extend = pass.decision { return Awaited(effect: .planMember).step(cluster) }
            if case .learner(.extend) = pass.decision { return Awaited(effect: .planLearner).step(cluster) }
        }
        var change: ChangeStep = ChangeStep(cluster, at: pass.now)
        change.carryOut(pass.decision, facts)
        step.include(pass.take(change), as: Effect.change)
        // The status must not name a backup that was not created.
        step.countsIfEffectFails = false
        return step
    }
}

extension ClusterPass {
    /// Notes when the following step of a change is due.
    fileprivate mutating func take(_ change: ChangeStep) -> ChangeStep.Result {
        nextChange = change.wait
        return change.step
    }
}
