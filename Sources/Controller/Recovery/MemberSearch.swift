import ControllerRuntime
import Members
import Model
import Nodes
import Observers
import Plans

/// Asks all machines for the members of a Local cluster, and adds those to its record that are missing there.
struct MemberSearch {
    let services: ControllerServices

    /// Searches if the observation suggests that the record is older than the cluster.
    ///
    /// - Returns: Whether the members of the record have changed.
    func advance(_ cluster: inout EtcdCluster, _ builder: ClusterStatusBuilder) async -> Bool {
        guard cluster.spec.provider == .local, !cluster.spec.paused, !cluster.status.clusterID.isEmpty,
            let health = builder.health
        else { return false }
        guard health.members.contains(where: { $0.isServing && !health.isForeign($0) }) else {
            let isOneAway = builder.processes.values.contains { $0.pid == nil }
            return isOneAway ? await takeOver(&cluster, listed: nil) : false
        }
        let planned = cluster.plannedMembers.filter { !(builder.processes[$0.name]?.trouble?.isLossOfData ?? false) }
        let isOneUnknown = health.members.contains { member in
            !planned.contains { $0.name == member.name }
        }
        return isOneUnknown ? await takeOver(&cluster, listed: Set(health.members.compactMap(\.id))) : false
    }

    /// Adds the missing members to the record.
    ///
    /// - Parameters:
    ///   - cluster: The cluster.
    ///   - listed: The member IDs that a serving quorum lists; nil if none serves.
    /// - Returns: Whether the members of the record have changed.
    func takeOver(_ cluster: inout EtcdCluster, listed: Set<UInt64>?) async -> Bool {
        // After an error the next pass searches again, and a recovery reports it.
        guard let found = try? await services.local.hosts.foundMembers(of: cluster) else { return false }
        let unrecorded = UnrecordedMembers(of: cluster, among: found)
        let missing = unrecorded.missing(listed: listed)
        var plain = cluster
        plain.spec.restore = nil
        guard !missing.isEmpty,
            let adoption = try? await services.local.planner.adoption(cluster.status.incarnation, for: plain)
        else { return false }
        let members = unrecorded.members(taking: adoption.members, listed: listed)
        guard members != cluster.status.members else { return false }
        (cluster.status.members, cluster.status.action) = (members, nil)
        services.members.refresh(cluster.displayName)
        services.observations.invalidate(cluster.displayName)
        services.events.warning(
            cluster, "MembersFound",
            "the record was older than the cluster; it now has "
                + missing.map { "\($0.name) on machine \($0.host)" }.joined(separator: ", "))
        return true
    }
}
