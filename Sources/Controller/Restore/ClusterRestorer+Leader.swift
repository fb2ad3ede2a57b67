import ControllerRuntime
import Members
import Model
import Nodes
import Plans

/// How a restore continues after another controller was elected.
extension ClusterRestorer {
    /// Begins a restore again whose members are on the machine of the former leader, which this controller cannot reach.
    ///
    /// The destination of a migration is filled again by the migration itself.
    ///
    /// - Returns: When the next step is due; nil if this controller reaches the members.
    /// - Throws: `AccessProblem` if no machine fits or no ports are free.
    func beginAgain(_ cluster: inout EtcdCluster) async throws -> Outcome? {
        let own = services.local.hosts.own.name
        let machines = cluster.plannedMembers.map(\.machine)
        guard cluster.spec.restore?.migrationRef == nil, cluster.status.restore?.phase != .failed,
            let former = machines.first(where: { HostName.isController($0) && $0 != own })
        else { return nil }
        cluster.status.clusterID = ""
        cluster.status.incarnation = MemberPlanner.newIncarnation(of: cluster.metadata)
        cluster.status.members = try await services.local.planner.planMembers(of: cluster)
        var restore = ClusterRestoreStatus()
        restore.startTime = cluster.status.restore?.startTime
        cluster.status.restore = restore
        services.events.normal(
            cluster, "RestoreBegunAgain", "the restore began on machine \(former), whose controller no longer leads")
        return .again(after: .zero, because: "the members are stored before the restore begins again")
    }
}
