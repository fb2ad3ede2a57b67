import Members
import Model
import Plans

extension ControllerServices {
    var membership: MembershipReader {
        MembershipReader(finder: members, observer: health) { [access] in try await access.target(for: $0) }
    }

    /// The job that makes the stored change of a cluster.
    func actuator(for cluster: EtcdCluster, _ action: ClusterAction) -> ClusterActuator {
        ClusterActuator(action, of: cluster, reader: membership, executor: local.executor, engine: engine) {
            [origins] in try await origins.suspicion(of: cluster).culprits
        }
    }
}
