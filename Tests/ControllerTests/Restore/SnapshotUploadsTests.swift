import Model
import Store
import TestSupport
import Testing

@testable import Controller
@testable import Services

@Suite(.timeLimit(.minutes(5)))
struct SnapshotUploadsTests {
    @Test("Pieces make up the file in any pace, can be sent again, and never exceed the announced size")
    func pieces() async throws {
        try await ControllerParts.run { parts in
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "copy")
            cluster.spec.version = "3.4.23"
            cluster.spec.size = 1
            var snapshot = SentSnapshotSpec()
            (snapshot.size, snapshot.sha256) = (10, String(repeating: "a", count: 64))
            cluster.spec.restore = ClusterRestore()
            cluster.spec.restore?.snapshot = snapshot
            cluster = try await parts.store.create(cluster)
            let uploads = parts.services.uploads
            func send(_ bytes: [UInt8], _ offset: Int64, to name: String = "copy") async -> SnapshotReceipt {
                await uploads.take(bytes, at: offset, for: name, in: "default")
            }
            #expect(await send([0, 1, 2, 3], 0) == .received(4))
            #expect(await send([0, 1, 2, 3], 0) == .received(4))
            // The client could not read the answer and has cut the rest differently.
            #expect(await send([2, 3, 4, 5, 6], 2) == .received(7))
            #expect(await send([8], 8) == .refused("the next piece must begin at 7, not at 8"))
            #expect(await send([7, 8, 9, 10], 7) == .refused("the snapshot has 10 bytes, and this piece ends at 11"))
            #expect(await send([7, 8, 9], 7) == .received(10))
            let path = "\(parts.members)/.restore/\(cluster.metadata.uid)/sent.db"
            #expect(try readFile(path) == Array(0...9))
            #expect(await send([1], 0, to: "gone") == .unknownCluster)
            _ = try await parts.importCluster("other", at: ["http://127.0.0.1:1"])
            guard case .refused(let reason) = await send([1], 0, to: "other") else {
                Issue.record("a cluster without spec.restore.snapshot took a piece")
                return
            }
            #expect(reason.contains("expects no snapshot"))
        }
    }
}
