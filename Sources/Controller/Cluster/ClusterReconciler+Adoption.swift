import ControllerRuntime
import Members
import Model
import Observers
import Plans

/// How a new record takes over the members of an earlier one with its name.
///
/// The first pass stores incarnation, members and cluster ID, the next one changes the homes. After a crash in between,
/// the next controller continues.
extension ClusterReconciler {
    /// Plans the adoption if the record asks for one; returns false if it does not.
    ///
    /// - Throws: `AccessProblem` if the members cannot be adopted.
    func planAdoption(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Bool {
        guard let wish = cluster.metadata.annotations[EtcdCluster.adoptionKey] else { return false }
        let adoption = try await services.local.planner.adoption(wish, for: cluster)
        cluster.status.incarnation = adoption.incarnation
        cluster.status.members = adoption.members
        cluster.status.clusterID = adoption.clusterID
        if cluster.spec.restore != nil {
            // The members have the restored data already.
            var restore = cluster.status.restore ?? ClusterRestoreStatus()
            restore.phase = .succeeded
            restore.message = "the restored members were adopted"
            cluster.status.restore = restore
        }
        cluster.status.phase = .unknown
        let count = adoption.members.count
        let lost = adoption.missing.isEmpty ? "" : "; without data: \(adoption.missing.joined(separator: ", "))"
        let message =
            "adopted \(count) \(count == 1 ? "member" : "members") of incarnation \(adoption.incarnation), cluster ID "
            + "\(adoption.clusterID)\(lost)"
        cluster.status.lastOperation = LastOperation(type: "Adopt", state: "Processing", description: message, at: now)
        if adoption.missing.isEmpty {
            services.events.normal(cluster, "Adopted", message)
        } else {
            services.events.warning(cluster, "Adopted", message)
        }
        return true
    }

    /// Makes the record the owner of its members' homes, if an adoption was planned.
    func finishAdoption(_ cluster: inout EtcdCluster) async throws {
        guard cluster.metadata.annotations[EtcdCluster.adoptionKey] != nil else { return }
        try await services.local.executor.perform(.handOver, for: cluster)
        cluster.metadata.annotations[EtcdCluster.adoptionKey] = nil
    }
}
