import ControllerRuntime
import Etcd
import Model
import Observers
import Plans

/// Counts the clients that connect in the old way, while a cluster changes between connections with and without TLS.
struct OldClientWatch: Sendable {
    let access: ClusterAccess
    let finder: MemberFinder
    let jobs: JobBoard<Never, ChangeResult>
    let board: OldClientBoard

    /// Starts a count if one is due.
    func advance(_ cluster: EtcdCluster, at now: Timestamp) async {
        guard !cluster.membersWithOldClients.isEmpty else { return board.forget(cluster) }
        let count = Count(watch: self, cluster: cluster)
        _ = await jobs.collect(count.name, for: cluster)
        if board.isDue(cluster, at: now) { await jobs.start(count, for: cluster) }
    }

    private struct Count: Job {
        let name: String = "old clients"
        let watch: OldClientWatch
        let cluster: EtcdCluster

        @concurrent func run(_ handle: JobHandle<Never>) async throws -> ChangeResult {
            let target = try await watch.access.target(for: cluster)
            let counts = await withTaskGroup(of: (String, Int?).self) { group in
                for member in cluster.membersWithOldClients {
                    group.addTask {
                        // A member without an answer is reported as unknown.
                        let client = try? watch.finder.client(for: member.endpoint, of: target)
                        let profile = try? await client.map(EtcdPages.init)?.goroutineProfile(timeout: .seconds(3))
                        let found = profile.map { ConnectionsByTLS(profile: $0) }
                        return (member.name, cluster.spec.tls != nil ? found?.plain : found?.encrypted)
                    }
                }
                return await group.reduce(into: [String: Int?]()) { $0.updateValue($1.1, forKey: $1.0) }
            }
            watch.board.put(counts, of: cluster, at: handle.clock.now)
            return ChangeResult()
        }
    }
}
