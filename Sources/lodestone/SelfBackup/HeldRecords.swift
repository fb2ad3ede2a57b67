import ControllerRuntime
import Model
import Plans
import Store
import Synchronization

/// Holds the records with ``UnfinishedWork`` in a restored store, and reports them until a person has decided.
final class HeldRecords: Component {
    typealias Entry = (kind: Kind, metadata: ObjectMeta)

    let name: String = "held records"
    private let store: RecordStore
    private let found: Mutex<[Finding]> = Mutex([])

    init(in store: RecordStore) { self.store = store }

    var findings: [Finding] { found.withLock { $0 } }

    /// Ends when no record is held, because only a restore holds further ones.
    func run() async {
        repeat {
            // After an error of the store, the findings stay until the next round.
            guard let held = try? await all() else { continue }
            let present: [Finding] = held.compactMap { UnfinishedWork.finding($0.kind, $0.metadata) }
            found.withLock { $0 = present.continuing($0, at: .now) }
            if held.isEmpty { return }
        } while (try? await Task.sleep(for: .seconds(5))) != nil
    }

    func all() async throws -> [Entry] {
        try await held(EtcdCluster.self) + held(EtcdMigration.self) + held(EtcdGateway.self) + held(EtcdRollout.self)
    }

    /// Holds the records, and drops the requests for operations, which the former controller may have carried out.
    func hold() async throws {
        let migrations: [EtcdMigration] = try await store.readable(EtcdMigration.self).objects
        // Unlike that of a cluster, the status of a migration does not become unknown with its age.
        for var migration in migrations where !migration.status.phase.isOver {
            migration.status.message = "held since the controller was restored"
            (migration.status.lagRevisions, migration.status.lag) = (nil, nil)
            for type in [ConditionType.ready, .synced] {
                migration.status.conditions.set(
                    Condition(type, .unknown, reason: "Held", message: migration.status.message), at: .now,
                    generation: migration.metadata.generation)
            }
            _ = try await store.updateStatus(migration)
        }
        for cluster in try await store.readable(EtcdCluster.self).objects {
            if let ended = UnfinishedWork.withoutOperation(cluster, at: .now) {
                _ = try await store.updateStatus(ended)
            }
        }
        try await hold(EtcdCluster.self) { UnfinishedWork.of($0) }
        for var cluster in try await store.readable(EtcdCluster.self).objects where UnfinishedWork.needsCheck(cluster) {
            cluster.metadata.annotations[EtcdCluster.unconfirmedKey] = EtcdCluster.uncheckedValue
            _ = try await store.update(cluster)
        }
        try await hold(EtcdMigration.self) { UnfinishedWork.of($0) }
        try await hold(EtcdGateway.self) { UnfinishedWork.of($0, among: migrations) }
        try await hold(EtcdRollout.self) { UnfinishedWork.of($0) }
    }

    private func hold<Object: Resource>(_ type: Object.Type, reason: (Object) -> String?) async throws {
        for stored in try await store.readable(type).objects {
            var record: Object = stored
            record.metadata.annotations[EtcdCluster.operationKey] = nil
            // The newest key of the restored Secret may be one that was given up since.
            record.metadata.annotations[SealingRequest.key] = nil
            if let reason = reason(stored) { record.metadata.annotations[ObjectMeta.heldKey] = reason }
            if record.metadata != stored.metadata { _ = try await store.update(record) }
        }
    }

    private func held<Object: Resource>(_ type: Object.Type) async throws -> [Entry] {
        try await store.readable(type).objects.filter { $0.metadata.annotations[ObjectMeta.heldKey] != nil }
            .map { (Object.kind, $0.metadata) }
    }
}
