import Members
import Model
import Plans
import Store
import Synchronization

/// Gathers the facts of a pass over a gateway.
struct GatewayReader: Sendable {
    let store: RecordStore
    let hosts: HostBoard
    let instances: GatewayInstances

    /// The records and hosts that concern a gateway.
    func facts(of gateway: EtcdGateway, at now: Timestamp) async throws -> GatewayFacts {
        var facts = GatewayFacts()
        let namespace: String = gateway.metadata.namespace
        facts.hosts = hosts.views(at: now, withPodsFor: .gateway, of: gateway.metadata)
        guard gateway.metadata.deletionTimestamp == nil else { return facts }
        for name in gateway.followedClusters {
            facts.clusters[name] = try await store.find(EtcdCluster.self, named: name, in: namespace)
        }
        facts.migrations = try await store.list(EtcdMigration.self, in: namespace)
        if gateway.status.instances.contains(where: { $0.startTime == nil }) {
            // A new instance must not start with the cluster that a migration has just left.
            let present = try await store.find(EtcdGateway.self, named: gateway.metadata.name, in: namespace)
            facts.isSwitched = present?.route?.epoch ?? 0 > gateway.route?.epoch ?? 0
        }
        return facts
    }

    /// Returns when the stored record asks for another cluster than `gateway`.
    func awaitSwitch(of gateway: EtcdGateway) async throws {
        let metadata = gateway.metadata
        let query = StoreQuery(EtcdGateway.kind, namespace: metadata.namespace, name: metadata.name)
        for try await event in store.watch(query, from: .present) {
            switch event {
            case .added(let record), .modified(let record, _):
                let route = record.document[path: "metadata", "annotations", GatewayRoute.key]?.string
                let wanted = record.document[path: "spec", "clusterRef", "name"]?.string
                if route != metadata.annotations[GatewayRoute.key] || wanted != gateway.spec.clusterRef.name { return }
            case .deleted, .complete, .bookmark: break
            }
        }
        // The pass has ended, or the store was closed.
        throw CancellationError()
    }

    /// Why hosts cannot take a new instance: a record has its port, or the host itself objects.
    func objections(to gateway: EtcdGateway, on views: [HostView]) async throws -> [String: String] {
        let port = gateway.spec.port
        var objections = await withTaskGroup(of: (String, String?).self) { group in
            for host in views { group.addTask { (host.name, await instances.objection(of: host.name, toPort: port)) } }
            return await group.reduce(into: [String: String]()) { $0[$1.0] = $1.1 }
        }
        guard let port else { return objections }
        // The members of a hibernated cluster do not listen, and keep their ports.
        let members = try await store.readable(EtcdCluster.self).objects.flatMap(\.hostedMembers)
        let others = try await store.readable(EtcdGateway.self).objects.filter {
            $0.metadata.uid != gateway.metadata.uid
        }
        let holders =
            members.filter { [$0].ports().contains(port) }.map(\.hostName)
            + others.flatMap(\.status.instances).filter { $0.port == port }.map(\.host)
        for host in holders { objections[host] = "has a member or another gateway at port \(port)" }
        return objections
    }
}

/// Remembers which gateways depend on which cluster, to wake them when it changes.
final class GatewayBoard: Sendable {
    private let clusters: Mutex<[RecordID: Set<String>]> = Mutex([:])
    /// What the instances have confirmed.
    let switches: SwitchBoard = SwitchBoard()
    let seals: SealGate = SealGate()

    /// Notes the names of the clusters on which a gateway depends now.
    func note(_ gateway: RecordID, serves names: Set<String>) {
        clusters.withLock { $0[gateway] = names.isEmpty ? nil : names }
    }

    func gateways(of cluster: RecordID) -> [RecordID] {
        clusters.withLock { all in
            all.filter { $0.key.namespace == cluster.namespace && $0.value.contains(cluster.name) }.map(\.key)
        }
    }
}
