import ControllerRuntime
import Etcd
import Members
import Model
import Nodes
import Plans
import Store

/// The members that were replaced while their machine was away, and are still there when it answers again.
///
/// A member is retired only if its cluster has a record, and a quorum of this cluster answers. The member's ID must be
/// missing in the member list, or the cluster must have been created again since (`ClusterRecovery`). Everything else
/// belongs to a person.
struct FormerMembers {
    let services: ControllerServices
    let host: any MemberHost

    /// Stops these members and moves their data into quarantine.
    ///
    /// - Returns: Whether all of them were retired. Without a quorum, nothing confirms the member list.
    /// - Throws: the error of the machine or of the store.
    func retire() async throws -> Bool {
        // A record is stored before its members' homes are created, so the homes are listed first.
        let owners = Set(try await host.homes().compactMap(\.owner))
        guard !owners.isEmpty else { return true }
        var isDone = true
        for cluster in try await services.store.list(EtcdCluster.self) where !cluster.status.clusterID.isEmpty {
            let own = owners.filter { Self.isFormer($0, of: cluster, on: host.name) }
            guard !own.isEmpty else { continue }
            do {
                try await retire(own, of: cluster)
            } catch  where !(error is CancellationError) {
                isDone = false
            }
        }
        return isDone
    }

    /// Whether the record has no such member on the machine.
    static func isFormer(_ owner: MemberIdentity, of cluster: EtcdCluster, on host: String) -> Bool {
        guard owner.clusterUID == cluster.metadata.uid else { return false }
        return owner.incarnation != cluster.status.incarnation
            || !cluster.plannedMembers.contains { $0.name == owner.member && $0.host == host }
    }

    private func retire(_ owners: Set<MemberIdentity>, of cluster: EtcdCluster) async throws {
        let membership = try await services.membership.membership(of: cluster)
        let present = Set(membership.members.map(\.id))
        for found in try await host.examine(cluster.displayName) {
            guard let owner = found.home.owner, owners.contains(owner), let identity = found.identity else { continue }
            let isOwn = String(identity.cluster, radix: 16) == cluster.status.clusterID
            guard isOwn ? !present.contains(identity.member) : owner.incarnation != cluster.status.incarnation else {
                continue
            }
            let member = FormerMember(
                name: owner.member, incarnation: owner.incarnation, host: host.name, ports: found.addresses?.ports ?? []
            )
            let message = try await services.local.executor.outcome(of: .retireFormer(member), for: cluster)
            services.events.normal(cluster, "MemberRetired", message)
        }
    }
}
