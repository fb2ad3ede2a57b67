import Model
import Plans
import Store

/// Reads the records on which the effects of a write depend.
struct EffectReader {
    let store: RecordStore

    func effects(_ new: Value?, replacing old: Value?, of kind: Kind) async -> [RecordEffect] {
        var facts: EffectFacts = EffectFacts(now: .now)
        var failure: StoreError?
        do throws(StoreError) {
            for need in WriteEffects.needs(new, replacing: old, of: kind) {
                switch need {
                case .hosts: facts.hosts = try await all(EtcdHost.self)
                case .rollouts: facts.rollouts = try await all(EtcdRollout.self)
                case .allClusters: facts.clusters = try await all(EtcdCluster.self)
                case .migrationsOfNamespace:
                    let namespace: String? = new?[path: "metadata", "namespace"]?.string
                    facts.migrations = try await all(EtcdMigration.self, in: namespace)
                case .usersOfSecret: facts.clusters = try await users(ofSecret: old?["metadata"])
                case .clustersOfGateway: facts.clusters = try await clusters(ofGateway: [new, old].compactMap(\.self))
                }
            }
        } catch {
            failure = error
        }
        let effects: [RecordEffect] = WriteEffects.of(new, replacing: old, of: kind, facts)
        guard let failure else { return effects }
        let object: String = "perhaps more: other records cannot be read (\(failure))"
        return effects + [RecordEffect(.changes, object, dangerous: true)]
    }

    /// The effects of a Secret or a traffic policy on each of its clusters; those on one cluster name no other.
    func effectsOnClusters(_ new: Value?, replacing old: Value?, of kind: Kind) async -> [String: [RecordEffect]] {
        guard kind == Secret.kind || kind == EtcdTrafficPolicy.kind, let record = new ?? old else { return [:] }
        var clusters: [EtcdCluster] = []
        // If the clusters cannot be read, the history keeps the change for the namespace.
        if kind == Secret.kind {
            clusters = (try? await users(ofSecret: record["metadata"])) ?? []
        } else if let policy = try? EtcdTrafficPolicy(document: record),
            let gateway = try? await store.find(
                EtcdGateway.self, named: policy.spec.gatewayRef.name, in: policy.metadata.namespace)
        {
            clusters = (try? await self.clusters(ofGateway: [gateway.document])) ?? []
        }
        var effects: [String: [RecordEffect]] = [:]
        for cluster in clusters {
            var facts: EffectFacts = EffectFacts(now: .now)
            facts.clusters = [cluster]
            effects[cluster.metadata.name] = WriteEffects.of(new, replacing: old, of: kind, facts)
        }
        return effects
    }

    private func clusters(ofGateway states: [Value]) async throws(StoreError) -> [EtcdCluster] {
        let gateways: [EtcdGateway] = states.compactMap { try? EtcdGateway(document: $0) }
        let namespace: String = gateways.first?.metadata.namespace ?? ""
        var clusters: [EtcdCluster] = []
        for name in Set(gateways.flatMap { [$0.spec.clusterRef.name, $0.clusterName] }) {
            if let cluster = try await store.find(EtcdCluster.self, named: name, in: namespace) {
                clusters.append(cluster)
            }
        }
        return clusters
    }

    /// A set can change thousands of Secrets, so the clusters of a namespace are searched once.
    private func users(ofSecret metadata: Value?) async throws(StoreError) -> [EtcdCluster] {
        let namespace: String? = metadata?["namespace"]?.string
        let users: [String: [EtcdCluster]] = try await ProposedSet.once("users of Secrets \(namespace ?? "*")") {
            () async throws(StoreError) in EffectFacts.bySecret(try await all(EtcdCluster.self, in: namespace))
        }
        return users[metadata?["name"]?.string ?? ""] ?? []
    }

    private func all<Object: Resource>(
        _ type: Object.Type, in namespace: String? = nil
    ) async throws(StoreError) -> [Object] {
        try await ProposedSet.once("effects \(type.kind.name) \(namespace ?? "*")") { () async throws(StoreError) in
            try await store.list(type, in: namespace)
        }
    }
}
