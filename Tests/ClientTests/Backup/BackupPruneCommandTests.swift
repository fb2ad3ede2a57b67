import API
import Client
import Model
import Report
import Store
import Testing

struct BackupPruneCommandTests {
    @Test("Backup prune does not list a backup as deleted if the controller refuses its deletion")
    func refused() async throws {
        let controller = try await ControllerFixture {
            $0.admission.objection = { _, kind in kind == EtcdBackup.kind ? "it is held" : nil }
            $0.retention = RetentionSource { _, _, policy in
                var report = RetentionReport()
                report.kept = [RetentionReport.Kept("new", ["newest"])]
                if policy?.keepLast == 1, policy?.daily == 0 { report.removed = ["old"] }
                return report
            }
        }
        try await controller.serving { _ in
            _ = try await controller.run("apply -f -", input: Sample.cluster("orders"))
            for (name, age) in [("old", 7200), ("new", 3600)] {
                var backup = EtcdBackup()
                backup.metadata = ObjectMeta(name: name)
                backup.metadata.labels = [EtcdBackup.scheduledLabel: "true"]
                backup.spec.clusterRef = LocalReference(name: "orders")
                backup = try await controller.store.create(backup)
                backup.status.phase = .succeeded
                backup.status.completionTime = Timestamp.now - .seconds(age)
                backup.status.revision = Int64(10_000 - age)
                _ = try await controller.store.updateStatus(backup)
            }
            let plan = try await controller.run("backup prune orders --keep-last 1 --dry-run")
            #expect(plan.hasSuffix("1 kept, 1 would be deleted\n"), "\(plan)")
            let session = controller.session()
            #expect(await session.run("backup prune orders --keep-last 1") == .failure)
            #expect(session.output.isEmpty && session.errors.contains("it is held"), "\(session.errors)")
        }
    }
}
