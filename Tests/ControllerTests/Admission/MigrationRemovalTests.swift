import Model
import Store
import TestSupport
import Testing

@testable import Admission

/// When the record of a migration may be deleted.
@Suite(.timeLimit(.minutes(5)))
struct MigrationRemovalTests {
    @Test("A completed migration stays until the manifest of its destination names the storage of the backups")
    func inheritedStorage() async throws {
        let rows: [(manifest: String?, path: String?, phase: MigrationPhase, stays: Bool)] = [
            (#"{"spec": {}}"#, "/vault", .completed, true),
            (#"{"spec": {"backup": {"interval": "2h"}}}"#, "/vault", .completed, true),
            (#"{"spec": {"backup": {"storage": {"path": "/vault"}}}}"#, "/vault", .completed, false),
            (#"{"spec": {"restore": {"migrationRef": {"name": "move"}}}}"#, "/vault", .completed, false),
            (#"{"spec": {}}"#, "/vault", .replaying, false),
            (#"{"spec": {}}"#, nil, .completed, false),
            (nil, "/vault", .completed, false),
        ]
        let directory: TemporaryDirectory = try TemporaryDirectory("removal")
        let store: RecordStore = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        for (index, row) in rows.enumerated() {
            var cluster: EtcdCluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "new\(index)", namespace: "default")
            cluster.metadata.annotations[ObjectMeta.lastAppliedKey] = row.manifest
            cluster.spec.version = "3.5.30"
            cluster.spec.backup = BackupPolicy()
            cluster.spec.backup?.interval = .seconds(3600)
            cluster.spec.backup?.storage.path = row.path
            _ = try await store.create(cluster)
            var migration: EtcdMigration = EtcdMigration()
            migration.metadata = ObjectMeta(name: "move", namespace: "default")
            migration.spec.sourceRef.name = "old"
            migration.spec.destinationRef.name = cluster.metadata.name
            migration.status.phase = row.phase
            let objection: String? = await RecordAdmission(store: store).objection(
                toRemoving: migration.document, of: EtcdMigration.kind)
            #expect((objection?.contains("lacks spec.backup.storage") ?? false) == row.stays, "row \(index)")
        }
        await store.close()
    }
}
