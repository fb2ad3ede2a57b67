import Model
import Nodes
import Observers
import Plans

extension LocalProvider {
    /// Rejects a cluster at whose addresses only processes of others listen.
    ///
    /// After a copy of the record store, the members of the original cluster answer there, with the same cluster ID.
    /// This controller must not back them up, migrate them or report them as its own.
    ///
    /// - Throws: `AccessProblem` if no member runs here and one of the addresses is in use.
    func requireOwnAddresses(of cluster: EtcdCluster) async throws {
        guard cluster.spec.provider == .local, !cluster.status.clusterID.isEmpty,
            cluster.plannedMembers.allSatisfy({ $0.machine == hosts.own.name })
        else { return }
        for member in cluster.plannedMembers {
            guard try await !host(of: member).isRunning(identity(of: member, in: cluster)) else { return }
        }
        var taken: [MemberStatus] = []
        for member in cluster.plannedMembers {
            let used = try await host(of: member).portsInUse(among: Self.ports(of: [member]))
            if !used.isEmpty { taken.append(member) }
        }
        guard !taken.isEmpty else { return }
        throw AccessProblem(
            reason: "AddressesInUse",
            description:
                "no member of this cluster runs under this controller, but other processes listen at the addresses of "
                + "\(taken.map(\.name).joined(separator: ", ")) (\(taken.map(\.endpoint).joined(separator: ", "))). The "
                + "controller does not use them. If another controller runs the cluster, because the record store was "
                + "copied, stop this controller. Otherwise find the processes with `ss -ltnp` and stop them")
    }
}
