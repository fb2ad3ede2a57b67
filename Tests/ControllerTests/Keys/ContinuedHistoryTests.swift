import Archive
import Model
import Store
import TestSupport
import Testing

@testable import Services

/// The history of a key, continued from the answer of the cluster.
struct ContinuedHistoryTests {
    @Test("The largest revision is refused, and a cluster that went back is not continued in its former log")
    func limits() async throws {
        let directory = try TemporaryDirectory("history")
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        var cluster = EtcdCluster()
        (cluster.metadata.name, cluster.metadata.namespace) = ("orders", "default")
        (cluster.spec.version, cluster.spec.backup) = ("3.4.23", BackupPolicy())
        cluster.spec.backup?.interval = .seconds(3600)
        cluster = try await store.create(cluster)
        cluster.status.incarnation = "one"
        cluster = try await store.updateStatus(cluster)
        let storage = try DirectoryStorage(path: directory.file("backups"))
        let places = PastPlaces(store: store, defaultDirectory: directory.file("backups")) { _, _, _ in storage }
        let past = PastKeys(places, scratch: directory.path)
        var query = KeyQuery()
        (query.namespace, query.cluster, query.prefix, query.limit) = ("default", "orders", [0x61], 5)

        query.revision = .max
        let refusal = await #expect(throws: KeyReadingError.self) {
            try await past.history(query, continuing: .failure(KeyReadingError(.unavailable, "no answer")))
        }
        #expect(refusal?.message.contains("are in no backup") == true, "\(String(describing: refusal))")

        var history = ClusterHistoryStatus()
        (history.highestRevision, history.lowerRevision) = (100, 50)
        cluster.status.history = history
        _ = try await store.updateStatus(cluster)
        var live = StoredKey()
        (live.history, query.revision) = ([KeyVersion(version: 2, modRevision: 60)], nil)
        let answer = try await past.history(query, continuing: .success(live))
        #expect(answer.history == live.history && answer.historyEnd.contains("went back"), "\(answer.historyEnd)")
        await store.close()
    }
}
