import ControllerRuntime
import Etcd
import Model
import Observers
import Plans

/// Counts the clients that connect in the old way, while a cluster changes between connections with and without TLS.
struct OldClientWatch {
    private static let job = "old clients"
    private static let patience = Duration.seconds(3)

    let services: ControllerServices

    /// Starts a count if one is due.
    func advance(_ cluster: EtcdCluster, at now: Timestamp) async {
        let (members, isEncrypted) = (cluster.plannedMembers, cluster.spec.tls != nil)
        guard members.contains(where: { $0.settings?.tls == .optional }),
            members.allSatisfy({ $0.isMoved(toTLS: isEncrypted) })
        else { return services.oldClients.forget(cluster) }
        _ = await services.changes.takeResult(of: Self.job, for: cluster)
        guard services.oldClients.isDue(cluster, at: now) else { return }
        await services.changes.start(Self.job, for: cluster) { [services] _ in
            let target = try await services.access.target(for: cluster)
            let counts = await withTaskGroup(of: (String, Int?).self) { group in
                for member in members where member.settings?.tls == .optional {
                    group.addTask {
                        // A member without an answer is reported as unknown.
                        let client = try? services.members.client(for: member.endpoint, of: target)
                        let profile = try? await client?.goroutineProfile(timeout: Self.patience)
                        let found = profile.map { ClientConnections(profile: $0) }
                        return (member.name, isEncrypted ? found?.plain : found?.encrypted)
                    }
                }
                return await group.reduce(into: [String: Int?]()) { $0.updateValue($1.1, forKey: $1.0) }
            }
            services.oldClients.put(counts, of: cluster, at: .now)
            return ChangeResult()
        }
    }
}
