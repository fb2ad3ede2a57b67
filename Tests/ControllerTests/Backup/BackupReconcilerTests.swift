import ControllerRuntime
import Model
import Plans
import Report
import Store
import Testing

@testable import Controller

struct BackupReconcilerTests {
    private static func deleted() -> EtcdBackup {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: "b1")
        (backup.metadata.deletionTimestamp, backup.metadata.finalizers) = (.now, [BackupStep.finalizer])
        (backup.spec.clusterRef, backup.spec.deletionPolicy) = (LocalReference(name: "orders"), .delete)
        (backup.status.phase, backup.status.incarnation) = (.succeeded, "7")
        return backup
    }

    @Test(
        "A deletion that the storage refuses is a warning, and one that it locks is information",
        arguments: [(BackupFailure.Kind.other, Severity.warning), (.locked, .info)])
    func refusedDeletion(kind: BackupFailure.Kind, severity: Severity) {
        var (cluster, backup) = (EtcdCluster(), Self.deleted())
        cluster.metadata = ObjectMeta(name: "orders")
        // The finding stays while the next attempt waits.
        for removal in [JobState<Never, RetentionListing>.failed(BackupFailure(kind, "no")), .absent, .waiting] {
            backup =
                BackupStep.step(backup, .deleted(removal: removal, cluster, defaultDirectory: "/"), now: .now).record
            let report = ReportBuilder(at: .now).report([cluster], inspections: [], backups: [backup])
            let found = report.clusters[0].findings.map(\.finding).filter { $0.code == .backupDeletionRefused }
            #expect(found.map(\.severity) == [severity])
        }
    }

    @Test("A removal that waits is cancelled when a user chooses to keep the files")
    func retained() async throws {
        try await ControllerParts.run { parts in
            let reconciler = parts.services.makeBackupReconciler()
            var backup = Self.deleted()
            // The board does not run, so the ninth job waits.
            for number in 0...8 {
                backup.metadata.uid = "\(number)"
                _ = try await reconciler.reconcile(&backup)
            }
            #expect(await parts.services.chores.jobs(of: backup) == [BackupRemoval.name])
            backup.spec.deletionPolicy = .retain
            for _ in 0..<2 { _ = try await reconciler.reconcile(&backup) }
            #expect(await parts.services.chores.jobs(of: backup).isEmpty)
            #expect(backup.metadata.finalizers.isEmpty)
        }
    }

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
