import Archive
import Etcd
import Model
import Synchronization
import System
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Plans

struct BackupChoreTests {
    @Test("Backups in a former storage count together with the present ones, and each of them once")
    func severalStorages() async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let orders = ClusterIncarnation(namespace: "default", name: "orders", incarnation: "one")
        let directory = try TemporaryDirectory("storages")
        try await withRealEtcd { etcd in
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let status = try await client.status()
            let origin = BackupPipeline.Origin(
                clusterID: status.header.clusterID, memberName: "m", memberID: status.header.memberID,
                endpoint: etcd.endpoints[0], etcdVersion: "3.4.23")
            func archive(_ place: String, _ names: [String] = []) async throws -> BackupArchive {
                let storage = try DirectoryStorage(path: directory.file(place))
                for name in names {
                    try await client.put("a", name)
                    _ = try await BackupPipeline(storage: storage, writer: "test").run(
                        BackupID(cluster: orders, name: name), from: origin, try await client.snapshot())
                }
                return BackupArchive(storage: storage)
            }
            let former = try await archive("former", ["a", "b"])
            let present = try await archive("present", ["c", "d"])
            // Other settings may name the same place.
            let again = try await archive("present")
            let policy = RetentionPolicy(keepLast: 3)
            let found = try await RetentionSurvey.list(
                at: orders, in: [present, former, again], named: ["a", "b", "c", "d"], by: policy)
            #expect(found.stored.map(\.name) == ["d", "c", "b", "a"])
            #expect(RetentionPlan(of: found.stored, policy: policy).removed.map(\.name) == ["a"])
            #expect(!found.isPartial)
            // A file instead of a directory cannot be listed.
            try writeFile([1], to: directory.file("broken"))
            let broken = try await archive("broken")
            let partial = try await RetentionSurvey.list(
                at: orders, in: [present, broken, former], named: ["a", "b", "c", "d"], by: policy)
            #expect(partial.isPartial && partial.stored == found.stored)
        }
    }

    @Test("Backups beyond retention wait only if a storage did not answer, and not those that can be removed")
    func waiting() {
        func backup(_ name: String) -> EtcdBackup {
            var backup = EtcdBackup()
            backup.metadata = ObjectMeta(name: name)
            return backup
        }
        var manifest = StoredBackup()
        manifest.name = backup("a").storedName
        var found = RetentionListing()
        #expect(found.waiting(among: [backup("a"), backup("b")], besides: [manifest]).isEmpty)
        found.isPartial = true
        #expect(found.waiting(among: [backup("a"), backup("b")], besides: [manifest]).map(\.metadata.name) == ["b"])
    }

    /// How many verifications run now, ran at most at a time, and ran in all.
    private final class Tally: Sendable {
        let counts = Mutex((now: 0, most: 0, all: 0))
    }

    @Test("At most two complete verifications run at a time, and an error or a cancellation lets the next one run")
    func verifications() async throws {
        let running = Tally()
        try await ControllerParts.run { parts in
            let turns = parts.services.makeBackupReconciler().verifications
            await withTaskGroup(of: Void.self) { group in
                for number in 0..<5 {
                    group.addTask {
                        try? await turns.run {
                            running.counts.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1), $0.all + 1) }
                            defer { running.counts.withLock { $0.now -= 1 } }
                            try await Task.sleep(for: .milliseconds(10))
                            if number.isMultiple(of: 2) { throw CancellationError() }
                        }
                    }
                }
            }
        }
        let counts = running.counts.withLock { $0 }
        #expect(counts.most == 2 && counts.all == 5)
    }
}
