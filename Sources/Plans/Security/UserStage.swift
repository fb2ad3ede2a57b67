package import Model

/// Takes the next step for the users and roles in etcd.
package enum UserStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: UserFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, UserEffect
    > {
        let decision: UserStep = UserStep(cluster, facts, now: pass.now)
        var step: Step<EtcdCluster, UserEffect> = decision.step
        if facts.job.hasEnded { step.effects.insert(.collect, at: 0) }
        if decision.sequel == .now {
            step.effects.append(.readAgain)
            step.isAskedAgain = true
        }
        pass.hasNextStep = decision.sequel == .nextPass
        return step
    }
}
