package import Model

/// Renews the long jobs whose settings, Secrets or way to the cluster are not the present ones.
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
