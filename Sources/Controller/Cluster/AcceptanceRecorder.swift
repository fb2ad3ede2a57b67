import Model
import Report
import Store

/// Notes in the status of a cluster how bad its findings are when the spec accepts them.
struct AcceptanceRecorder: Sendable {
    let store: RecordStore

    func note(in cluster: inout EtcdCluster) async {
        guard !cluster.spec.acceptedFindings.isEmpty || !cluster.status.acceptedFindings.isEmpty else { return }
        let rule: AcceptanceRule = AcceptanceRule(of: cluster, at: .now)
        var findings: [Finding] = []
        if rule.awaitsFindings {
            // A record that cannot be read must not hold up a repair; the next pass tries again.
            guard let present = try? await self.findings(of: cluster) else { return }
            findings = present
        }
        cluster.status.acceptedFindings = rule.extents(of: findings)
    }

    private func findings(of cluster: EtcdCluster) async throws -> [Finding] {
        let namespace: String = cluster.metadata.namespace
        let records: FleetRecords = FleetRecords(
            clusters: [cluster], inspections: try await store.list(EtcdInspection.self, in: namespace),
            backups: try await store.list(EtcdBackup.self, in: namespace),
            migrations: try await store.list(EtcdMigration.self, in: namespace),
            gateways: try await store.list(EtcdGateway.self, in: namespace)
        ).with(try await store.list(EtcdRollout.self))
        return records.report(at: .now).clusters.flatMap(\.findings).map(\.finding)
    }
}
