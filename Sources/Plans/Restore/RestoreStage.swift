package import Model

/// Takes the next step of a restore; after the last one the members serve in the same pass.
package enum RestoreStage: ClusterStage {
    package static let mayChangeMode: Bool = true

    package static func step(_ cluster: EtcdCluster, _ facts: RestoreFacts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, RestoreEffect
    > {
        RestoreStep.step(cluster, facts, now: pass.now)
    }
}
