import Members
import Model
import Plans
import Pods
import Services
import Store
import Synchronization

/// Gathers the facts of a pass over a pool.
struct PoolReader: Sendable {
    let store: RecordStore
    let board: PoolBoard
    /// The environment of the controller, which names the API server of its Pod.
    let environment: [String: String]
    let quarantineAge: Duration

    func facts(of pool: EtcdHostPool) async throws -> PoolStage.Facts {
        do {
            let target: PoolConnection.Target = try await target(of: pool)
            guard let connection = board.connection(of: pool.metadata.name), connection.target == target else {
                return .unconnected
            }
            return try await facts(of: pool, through: connection)
        } catch let problem as AccessProblem {
            return .inaccessible(problem)
        }
    }

    /// What the present credentials of a pool lead to.
    ///
    /// - Throws: `AccessProblem` if it has none; `StoreError`.
    func target(of pool: EtcdHostPool) async throws -> PoolConnection.Target {
        PoolConnection.Target(
            uid: pool.metadata.uid, namespace: pool.spec.namespace, access: try await access(of: pool))
    }

    private func access(of pool: EtcdHostPool) async throws -> KubernetesAccess {
        guard let name = pool.spec.kubeconfigSecretRef?.name else {
            return try KubernetesAccess(environment: environment)
        }
        let place = "spec.kubeconfigSecretRef: Secret \"\(name)\" in namespace \"\(HostAccess.namespace)\""
        guard let secret = try await store.find(Secret.self, named: name, in: HostAccess.namespace) else {
            throw AccessProblem(reason: "SecretMissing", description: "\(place) does not exist; create it")
        }
        guard let bytes = secret.bytes("kubeconfig") else {
            throw AccessProblem(reason: "SecretIncomplete", description: "\(place) needs the key kubeconfig")
        }
        do throws(AccessProblem) {
            return try KubernetesAccess(kubeconfig: bytes)
        } catch {
            throw AccessProblem(reason: error.reason, description: "\(place): \(error)")
        }
    }

    /// A record that cannot be read ends the pass, because its Pods would seem to be idle.
    func facts(of pool: EtcdHostPool, through connection: PoolConnection) async throws -> PoolStage.Facts {
        var facts = PoolFacts()
        do throws(AccessProblem) {
            // A record is stored before its objects are created, so the objects are read first.
            facts.objects = try connection.objects()
        } catch {
            return .unknown(error)
        }
        // A person takes the objects of a former pool over one after the other.
        let foreign = connection.foreignObjects.withLock(\.self).filter { [objects = facts.objects] entry in
            objects[entry.key]?.poolUID != pool.metadata.uid
        }
        facts.foreignNames = Set(foreign.values)
        facts.irreplaceable = connection.irreplaceable.withLock(\.self)
        facts.releases = Set(try await store.readable(EtcdRelease.self).objects.map(\.spec.version))
        facts.hosts = try await store.list(EtcdHost.self)
        facts.clusters = try await store.list(EtcdCluster.self)
        facts.gateways = try await store.list(EtcdGateway.self)
        for cluster in facts.clusters where cluster.spec.pool == pool.metadata.name {
            let secret = try await store.find(Secret.self, named: cluster.clientSecret, in: cluster.metadata.namespace)
            facts.clientSecrets[cluster.displayName] = secret?.metadata.resourceVersion
        }
        facts.disruptions = try await store.list(EtcdDisruptionBudget.self).first?.spec.total
        (facts.quarantineAge, facts.identityAge) = (quarantineAge, CertificateSchedule.Lifetimes.usual.certificate / 2)
        return .known(facts)
    }
}
