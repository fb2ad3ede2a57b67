import Model
import Nodes
import Observers
import Plans

/// How deleted clusters are restored from quarantine.
extension LocalProvider {
    /// The deleted clusters whose records are kept with their data, the newest first.
    func deletedClusters() async -> [DeletedCluster] {
        var clusters: [DeletedCluster] = []
        for entry in await quarantined() {
            guard let owner = entry.owner, let text = entry.record, let record = try? Value(json: text) else {
                continue
            }
            let place = owner.cluster.split(separator: "/").map(String.init)
            let index =
                clusters.firstIndex { $0.uid == owner.clusterUID }
                ?? {
                    var cluster = DeletedCluster()
                    (cluster.namespace, cluster.name) = (place.first ?? "", place.last ?? "")
                    (cluster.uid, cluster.deletionTime, cluster.record) = (owner.clusterUID, entry.at, record)
                    clusters.append(cluster)
                    return clusters.count - 1
                }()
            clusters[index].members.append(owner.member)
            clusters[index].members.sort()
            clusters[index].size = ByteCount(clusters[index].size.bytes + (entry.size ?? 0))
        }
        return clusters
    }

    /// The homes in quarantine on all machines that answer, the newest first.
    private func quarantined() async -> [Quarantine.Entry] {
        var entries: [Quarantine.Entry] = []
        await withTaskGroup(of: [Quarantine.Entry].self) { group in
            // What a machine has is unknown if it does not answer.
            for host in machines { group.addTask { (try? await host.quarantined()) ?? [] } }
            for await found in group { entries += found }
        }
        return entries.sorted { $0.at > $1.at }
    }

    /// The deleted cluster that a new record takes over.
    ///
    /// - Parameters:
    ///   - uid: The uid of the deleted record.
    ///   - others: All other clusters.
    /// - Returns: its record.
    /// - Throws: `AccessProblem` if its data is gone, or if its peer ports are in use; the error of a machine.
    func deletedCluster(_ uid: String, besides others: [EtcdCluster]) async throws -> EtcdCluster {
        func refuse(_ problem: String) -> AccessProblem {
            AccessProblem(reason: "UndeletionRefused", description: "the deleted cluster was not restored: \(problem)")
        }
        guard let found = await deletedClusters().first(where: { $0.uid == uid }) else {
            throw refuse(
                "no machine that answers has data of a cluster with uid \(uid); see `lodestone undelete`")
        }
        let former = try EtcdCluster(document: found.record)
        // The members know each other by their peer URLs, so these cannot change. Clients get other ports if necessary.
        for member in former.plannedMembers {
            let ports = Self.ports(of: [member])
            let planned = others.flatMap { other in
                Self.ports(
                    of: other.plannedMembers.filter { $0.machine == member.machine }, other.status.restore?.fence)
            }
            let used = try await host(of: member).portsInUse(among: ports) + planned
            let taken = ports.filter { used.contains($0) }
            guard taken.isEmpty else {
                let list = taken.map { "\($0)" }.joined(separator: ", ")
                throw refuse(
                    "port \(list) of \(member.name) is in use. Find the process with `ss -ltnp` and stop it, or delete "
                        + "the cluster that uses the port")
            }
        }
        return former
    }

    /// Moves the homes of a deleted cluster from quarantine to their former places.
    func takeBack(_ cluster: EtcdCluster, from uid: String) async throws {
        for member in cluster.plannedMembers {
            let host = try host(of: member)
            let entries = try await host.quarantined().filter { entry in
                entry.owner?.clusterUID == uid && entry.owner?.member == member.name && entry.record != nil
            }
            for entry in entries { try await host.takeBack(entry.name, for: identity(of: member, in: cluster)) }
        }
    }
}
