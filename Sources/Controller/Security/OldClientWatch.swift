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
