import Members
import Model
import Plans

extension ClusterReconciler {
    /// Shows whether each member has a machine of its own, and notes the ports that clients know.
    func notePlacement(_ cluster: inout EtcdCluster, at now: Timestamp) {
        guard cluster.spec.provider == .local, !cluster.status.clusterID.isEmpty else { return }
        let limit = (cluster.spec.placement ?? ClusterPlacement()).replaceAfter
        let placement = services.local.hosts.placement(for: cluster, at: now)
        guard let verdict = placement.verdict(on: cluster.plannedMembers, replaceAfter: limit) else {
            return cluster.status.conditions.removeAll { $0.type == .placed }
        }
        cluster.status.clientPorts = placement.clientPorts.all
        cluster.status.conditions.set(verdict, at: now, generation: cluster.metadata.generation)
    }
}
