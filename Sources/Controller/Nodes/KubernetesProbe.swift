import Archive
import Transport
import Etcd
package import Model
import Observers

/// Finds out from its keys whether Kubernetes uses a cluster.
package struct KubernetesProbe: Sendable {
    private static let timeout: Duration = .seconds(3)

    let access: ClusterAccess

    /// Asks one member that serves; nil if it does not answer, or if a search could hold it for too long.
    package func hasKeys(in cluster: EtcdCluster) async -> Bool? {
        let engine: HTTPEngine = HTTPEngine(name: "checklist")
        defer { engine.shutdown() }
        let finder: MemberFinder = MemberFinder(engine: engine)
        guard let member = cluster.status.members.first(where: { $0.phase == .running }),
            let client = try? finder.client(for: member.endpoint, of: await access.target(for: cluster))
        else { return nil }
        return try? await Self.hasKeys(at: client, HoldRule(of: cluster))
    }

    private static func hasKeys(at member: EtcdClient, _ rule: HoldRule) async throws(EtcdError) -> Bool? {
        // One key costs nothing at any size, and an API server that compacts has written this one.
        if try await member.count(.key("compact_rev_key"), isSerializable: true, timeout: timeout) > 0 { return true }
        guard try await MemberCare(rule: { rule }).allowsFarRange(at: member) else { return nil }
        return try await KubernetesKeys.areIn(member, timeout: timeout)
    }
}
