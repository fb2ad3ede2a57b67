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

    func perform(_ effect: OldClientStage.Effect, for cluster: EtcdCluster) async {
        switch effect {
        case .collect: _ = await jobs.collect(Count.name, for: cluster)
        case .count: await jobs.start(Count(watch: self, cluster: cluster), for: cluster)
        case .forget: board.forget(cluster)
        }
    }

    /// Asks a member for its connections; nil without an answer.
    ///
    /// The controller first closes its own idle ones in the old way. Work that began before the change may have opened
    /// one again, and that stays for as long as anything keeps its client, such as the member list of a migration.
    static func connections(to endpoint: String, of target: ClusterTarget, _ finder: MemberFinder) async
        -> ConnectionsByTLS?
    {
        try? finder.client(for: MemberStatus.otherScheme(of: endpoint), of: target).close()
        let profile: String? = try? await EtcdPages(finder.client(for: endpoint, of: target)).goroutineProfile(
            timeout: .seconds(3))
        return profile.map { ConnectionsByTLS(profile: $0) }
    }

    private struct Count: Job {
        static let name: String = "old clients"

        var name: String { Self.name }
        let watch: OldClientWatch
        let cluster: EtcdCluster

        @concurrent func run(_ handle: JobHandle<Never>) async throws -> ChangeResult {
            let target = try await watch.access.target(for: cluster)
            let counts = await withTaskGroup(of: (String, Int?).self) { group in
                for member in cluster.membersWithOldClients {
                    group.addTask {
                        let found: ConnectionsByTLS? = await OldClientWatch.connections(
                            to: member.endpoint, of: target, watch.finder)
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

extension OldClientStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) -> Bool {
        parts.oldClients.board.isDue(cluster, at: pass.now)
    }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Bool, with parts: ClusterParts)
        async
    {
        await parts.oldClients.perform(effect, for: cluster)
    }
}
