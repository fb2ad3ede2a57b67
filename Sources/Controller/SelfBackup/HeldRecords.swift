import ControllerRuntime
import Inspectors
package import Model
import Plans
package import Store
import Synchronization

/// Holds the records with ``UnfinishedWork`` in a restored store, and reports them until a person has decided.
package final class HeldRecords: Component {
    typealias Entry = (kind: Kind, metadata: ObjectMeta)

    package let name: String = "held records"
    private let store: RecordStore
    private let found: Mutex<[Finding]> = Mutex([])

    package init(in store: RecordStore) { self.store = store }

    package var findings: [Finding] { found.withLock { $0 } }

    /// Ends when no record is held, because only a restore holds further ones.
    package func run() async {
        repeat {
            // After an error of the store, the findings stay until the next round.
            guard let held = try? await all() else { continue }
            let present: [Finding] = held.compactMap { StoppedWork.held($0.kind, $0.metadata) }
            found.withLock { $0 = present.continuing($0, at: .now) }
            if held.isEmpty { return }
        } while (try? await Task.sleep(for: .seconds(5))) != nil
    }

    func all() async throws -> [Entry] {
        try await held(EtcdCluster.self) + held(EtcdMigration.self) + held(EtcdGateway.self) + held(EtcdRollout.self)
    }

    /// Gives the records of a restored store the state in which a controller may start on them.
    func hold() async throws {
        let migrations: [EtcdMigration] = try await store.readable(EtcdMigration.self).objects
        try await change(EtcdCluster.self) { UnfinishedWork.restored($0, at: .now) }
        try await change(EtcdMigration.self) { UnfinishedWork.restored($0, at: .now) }
        try await change(EtcdGateway.self) { UnfinishedWork.holding($0, for: UnfinishedWork.of($0, among: migrations)) }
        try await change(EtcdRollout.self) { UnfinishedWork.holding($0, for: UnfinishedWork.of($0)) }
    }

    private func change<Object: SpecifiedResource>(_ type: Object.Type, to next: (Object) -> Object) async throws {
        for stored in try await store.readable(type).objects {
            let record: Object = next(stored)
            if record != stored { _ = try await store.writeBack(record, since: stored) }
        }
    }

    private func held<Object: Resource>(_ type: Object.Type) async throws -> [Entry] {
        try await store.readable(type).objects.filter { $0.metadata.annotations[ObjectMeta.heldKey] != nil }
            .map { (Object.kind, $0.metadata) }
    }
}
