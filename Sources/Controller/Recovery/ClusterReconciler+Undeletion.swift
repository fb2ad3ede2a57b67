import ControllerRuntime
import Members
import Model
import Observers
import Plans
import Store

/// How a new record takes over the data of a deleted cluster.
///
/// As in an adoption, the members are stored first, and the next pass moves their homes.
extension ClusterReconciler {
    /// Plans the members if the record asks for a deleted cluster; returns false if it does not.
    ///
    /// - Throws: `AccessProblem` if the deleted cluster cannot be restored.
    func planUndeletion(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Bool {
        guard let uid = cluster.metadata.annotations[EtcdCluster.undeletionKey] else { return false }
        let own = cluster.metadata.uid
        let others = try await services.store.list(EtcdCluster.self).filter { $0.metadata.uid != own }
        let former = try await services.local.remains.deletedCluster(uid, besides: others)
        cluster.takeOver(former)
        cluster.status.phase = .creating
        let count = cluster.status.members.count
        let message = "\(count) \(count == 1 ? "member" : "members") of \(former.displayName) with their data"
        cluster.status.lastOperation = LastOperation(
            type: "Undelete", state: "Processing", description: message, at: now)
        services.events.normal(cluster, "Undeleted", message)
        return true
    }

    /// Gives the members their data back, if an undeletion was planned.
    func finishUndeletion(_ cluster: inout EtcdCluster) async throws {
        guard let uid = cluster.metadata.annotations[EtcdCluster.undeletionKey] else { return }
        try await services.local.executor.perform(.takeBack(from: uid), for: cluster)
        cluster.metadata.annotations[EtcdCluster.undeletionKey] = nil
    }
}

extension EtcdCluster {
    /// Takes over the members of a deleted cluster, and what is known about their data.
    mutating func takeOver(_ former: EtcdCluster) {
        status.incarnation = former.status.incarnation
        status.clusterID = former.status.clusterID
        status.revision = former.status.revision
        status.hibernation = former.status.hibernation
        // If restored data requires users, the controller needs a certificate of root.
        if former.status.restore?.phase == .succeeded { status.restore = former.status.restore }
        status.members = former.plannedMembers.map { member in
            var fresh = member
            (fresh.pid, fresh.startTime, fresh.unhealthyTime, fresh.restarts) = (nil, nil, nil, 0)
            (fresh.phase, fresh.role, fresh.message) = (.pending, .unknown, "")
            // The authority was deleted with the record; all members start with certificates of a new one.
            fresh.settings?.trust = ""
            return fresh
        }
    }
}
