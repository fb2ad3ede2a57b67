import Transport
import Etcd
package import Model
import Observers

/// Finds out from its keys whether Kubernetes uses a cluster.
package struct KubernetesProbe: Sendable {
    let access: ClusterAccess

    /// Asks one member that serves; nil if it does not answer.
    package func hasKeys(in cluster: EtcdCluster) async -> Bool? {
        let engine: HTTPEngine = HTTPEngine(name: "checklist")
        defer { engine.shutdown() }
        let finder: MemberFinder = MemberFinder(engine: engine)
        guard let member = cluster.status.members.first(where: { $0.phase == .running }),
            let client = try? finder.client(for: member.endpoint, of: await access.target(for: cluster))
        else { return nil }
        return try? await KubernetesKeys.areIn(client, timeout: .seconds(3))
    }
}
