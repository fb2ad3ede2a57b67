package import Model

/// Counts the clients that connect in the old way, while a cluster changes between connections with and without TLS.
package enum OldClientStage: ClusterStage {
    /// Whether the last count is too old.
    package typealias Facts = Bool

    package enum Effect: Equatable, Sendable {
        /// Drops the result of the last job.
        case collect
        /// Starts the job that counts, unless it is running.
        case count
        /// Drops the counts.
        case forget
    }

    package static func step(_ cluster: EtcdCluster, _ isDue: Facts, in _: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        if cluster.membersWithOldClients.isEmpty {
            step.effects = [.forget]
        } else {
            step.effects = isDue ? [.collect, .count] : [.collect]
        }
        return step
    }
}
