import Members
import Model
import Plans
import Store
import Synchronization

/// What the jobs of migrations need to reach gateways.
final class MigrationGatewayAccess: Sendable {
    let store: RecordStore
    let instances: GatewayInstances
    let seals: SealGate
    /// Builds the settings with which a gateway would reach a cluster.
    let upstream: @Sendable (EtcdCluster, EtcdGateway) async throws -> GatewayCluster
    /// When writes began to wait, by the uid of the migration.
    private let starts: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])
    /// When the last instance confirmed the route of its gateway to the gateway's reconciler; nil while one has not.
    let confirmation: @Sendable ([EtcdGateway]) -> ContinuousClock.Instant?

    init(
        store: RecordStore, instances: GatewayInstances, seals: SealGate = SealGate(),
        confirmation: @escaping @Sendable ([EtcdGateway]) -> ContinuousClock.Instant?,
        upstream: @escaping @Sendable (EtcdCluster, EtcdGateway) async throws -> GatewayCluster
    ) {
        (self.store, self.instances, self.confirmation, self.upstream) = (store, instances, confirmation, upstream)
        self.seals = seals
    }

    /// The gateways that a migration moves next.
    func moving(with migration: EtcdMigration) async throws -> [EtcdGateway] {
        GatewayHandover.moving(
            migration, among: try await store.list(EtcdGateway.self, in: migration.metadata.namespace))
    }

    /// Ends the holds of attempts that are over; an instance that does not answer is released by its own reconciler.
    func releaseAbandonedHolds(of migration: EtcdMigration) async {
        await release(migration.abandonedHolds, at: (try? await moving(with: migration)) ?? [], of: migration)
    }

    func release(_ holds: [String], at gateways: [EtcdGateway], of migration: EtcdMigration) async {
        _ = takeStart(of: migration)
        for id in holds.reversed() {
            var order = GatewayOrder(.release, id: id)
            order.patience = .zero
            _ = await instances.send(order, to: gateways)
        }
    }

    func noteStart(_ time: ContinuousClock.Instant, of migration: EtcdMigration) {
        // Method Snapshot repeats its hold after the copy.
        starts.withLock { $0[migration.metadata.uid] = $0[migration.metadata.uid] ?? time }
    }

    func takeStart(of migration: EtcdMigration) -> ContinuousClock.Instant? {
        starts.withLock { $0.removeValue(forKey: migration.metadata.uid) }
    }
}
