import ControllerRuntime
import Members
import Model
import Plans
import Store

/// Points the records of the gateways to the cluster that the migration has stored, and waits for their instances.
struct GatewaySwitchJob: MigrationJob {
    let work: MigrationWork

    /// How long instances may take to confirm; their own reconciler continues with those that take longer.
    private static let patience: Duration = .seconds(10)

    func run() async throws -> MigrationResult {
        guard let change = migration.status.gateways else { return .ended }
        var gateways: [EtcdGateway] = []
        for name in change.names {
            if let gateway = try await point(name, change) { gateways.append(gateway) }
        }
        // The instances are asked only if their reconciler takes long.
        let usual = clock.instant + .seconds(1)
        while !gateways.isEmpty, clock.instant < usual {
            if let end = work.gateways.confirmation(gateways) {
                return .switched(pause: work.gateways.takeStart(of: migration).map { end - $0 }, late: [])
            }
            try await clock.sleep(for: .milliseconds(10))
        }
        let deadline = clock.instant + Self.patience
        var order = GatewayOrder()
        order.patience = .zero
        while true {
            let late = await work.gateways.instances.send(order, to: gateways).filter { answer in
                let epoch = gateways.first { $0.metadata.name == answer.gateway }?.route?.epoch ?? 0
                return answer.report?.epoch ?? -1 < epoch
            }
            guard late.contains(where: { $0.report != nil }), clock.instant < deadline else {
                let pause = work.gateways.takeStart(of: migration).map { clock.instant - $0 }
                return .switched(pause: late.isEmpty ? pause : nil, late: late.map(\.instance.name))
            }
            try await clock.sleep(for: .milliseconds(10))
        }
    }

    /// Returns the gateway if it points to the new cluster now.
    private func point(_ name: String, _ change: MigrationGateways) async throws -> EtcdGateway? {
        let (store, metadata) = (work.gateways.store, migration.metadata)
        while var gateway = try await store.find(EtcdGateway.self, named: name, in: metadata.namespace) {
            guard gateway.clusterName == change.from else { return gateway.clusterName == change.to ? gateway : nil }
            // If this controller was suspended, a rollback may have brought the gateway back since.
            let stored = try await work.storedMigration()
            guard stored?.metadata.uid == metadata.uid, stored?.status.gateways == change else {
                throw MigrationFailure("CutOverEnded", "another controller has switched the gateways", .again)
            }
            gateway.point(to: change.to, continuesHistory: change.continuesHistory, cause: .migration(metadata.name))
            do throws(StoreError) {
                return try await store.update(gateway)
            } catch {
                guard case .conflict = error else { throw error }
            }
        }
        return nil
    }
}
