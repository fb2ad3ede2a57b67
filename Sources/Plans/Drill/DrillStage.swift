package import Model

/// Takes the next step of the cluster's trial restores.
package enum DrillStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: DrillFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, DrillEffect
    > {
        if DrillStep.isIdle(cluster) { return Step(cluster) }
        let round: (step: Step<EtcdCluster, DrillEffect>, due: Timestamp?) = DrillStep.step(
            cluster, facts, now: pass.now)
        pass.nextDrill = round.due
        return round.step
    }
}
