import ControllerRuntime
import Members
import Model
import Plans
import Pods
import Services
import Store
import Synchronization

/// Gives clusters and gateways the hosts that they need of a pool, and each host its Pod.
struct PoolReconciler: Reconciler {
    let reader: PoolReader
    let executor: PoolExecutor
    let board: PoolBoard
    let events: EventRecorder

    func reconcile(_ pool: inout EtcdHostPool) async throws -> Outcome {
        let status: Step<EtcdHostPool, Never>
        do {
            let connection = try await reader.connection(of: pool)
            let step = PoolStep(pool, try await reader.facts(of: pool, connection), now: .now)
            status = step.status(refusals: try await executor.perform(step.effects, through: connection))
        } catch let problem as AccessProblem {
            status = PoolStep.status(of: pool, without: problem, now: .now)
        }
        pool = status.record
        events.record(status.events, for: pool)
        board.note(pool)
        return status.next ?? .settled
    }
}

/// Gathers the facts of a pass over a pool.
struct PoolReader: Sendable {
    let store: RecordStore
    let board: PoolBoard
    /// The environment of the controller, which names the API server of its Pod.
    let environment: [String: String]
    let quarantineAge: Duration

    /// The connection with the present credentials of a pool.
    ///
    /// - Throws: `AccessProblem` if it has none; `StoreError`.
    func connection(of pool: EtcdHostPool) async throws -> PoolConnection {
        do {
            let target = PoolConnection.Target(
                uid: pool.metadata.uid, namespace: pool.spec.namespace, access: try await access(of: pool))
            return board.connection(of: pool.metadata.name, to: target)
        } catch let problem as AccessProblem {
            board.disconnect(pool.metadata.name)
            throw problem
        }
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

    /// The facts; a record that cannot be read ends the pass, because its Pods would seem to be idle.
    ///
    /// - Throws: `AccessProblem` while the objects are unknown; `StoreError`.
    func facts(of pool: EtcdHostPool, _ connection: PoolConnection) async throws -> PoolFacts {
        var facts = PoolFacts()
        // A record is stored before its objects are created, so the objects are read first.
        facts.objects = try connection.objects()
        // A person takes the objects of a former pool over one after the other.
        let foreign = connection.foreignObjects.withLock(\.self).filter { [objects = facts.objects] entry in
            objects[entry.key]?.poolUID != pool.metadata.uid
        }
        connection.foreignObjects.withLock { $0 = foreign }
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
        return facts
    }
}
