package import Model

/// Renews lasting jobs whose way to the cluster is not the one in its record and Secrets.
package enum ConnectionStage: ClusterStage {
    package enum Effect: Sendable {
        case review
    }

    package static func step(_ cluster: EtcdCluster, _: Void, in _: inout ClusterPass) -> Step<EtcdCluster, Effect> {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        step.effects = [.review]
        return step
    }
}
