import Model
import Store
import Testing

@testable import Controller

struct BackupReconcilerTests {
    @Test(
        "Settings that no storage accepts end the backup with their error, and others start it",
        arguments: [("/backups/../elsewhere", BackupPhase.failed), ("/backups", .running)])
    func settings(path: String, phase: BackupPhase) async throws {
        try await ControllerParts.run { parts in
            var cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            (cluster.status.incarnation, cluster.status.clusterID) = ("7", "7")
            try await parts.store.updateStatus(cluster)
            var backup = EtcdBackup()
            backup.metadata = ObjectMeta(name: "b1")
            backup.spec.clusterRef = LocalReference(name: "orders")
            backup.spec.storage = BackupStorageSpec()
            backup.spec.storage?.path = path
            backup = try await parts.store.create(backup)
            _ = try await parts.services.makeBackupReconciler().reconcile(&backup)
            #expect(backup.status.phase == phase)
            #expect(backup.status.message.contains("must be absolute") == (phase == .failed))
        }
    }
}
