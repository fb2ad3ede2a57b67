package import Model

/// Keeps the destination of a migration informed of its source.
package enum SuccessionStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _ facts: SuccessionFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, SuccessionEffect
    > {
        SuccessionStep.follow(cluster, facts, now: pass.now)
    }
}
