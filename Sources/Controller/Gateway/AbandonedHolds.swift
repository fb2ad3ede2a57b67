import Members
import Model
import Plans
import Store

/// Releases the holds that a migration could not release, because the instance did not answer then.
struct AbandonedHolds {
    let store: RecordStore
    let instances: GatewayInstances

    /// Releases the holds in the reports of a pass that no migration needs.
    func release(in results: [Int: GatewayResult], of gateway: EtcdGateway) async throws {
        let (name, namespace) = (gateway.metadata.name, gateway.metadata.namespace)
        for instance in gateway.status.instances {
            guard case .report(let report) = results[instance.number],
                GatewayHandover.abandonedHold(in: report, of: gateway, []) != nil
            else { continue }
            // The records of this pass are older than the report.
            let migrations = try await store.list(EtcdMigration.self, in: namespace)
            guard let present = try await store.find(EtcdGateway.self, named: name, in: namespace),
                let id = GatewayHandover.abandonedHold(in: report, of: present, migrations)
            else { continue }
            _ = await instances.ask(instance, of: gateway, GatewayOrder(.release, id: id))
        }
    }
}
