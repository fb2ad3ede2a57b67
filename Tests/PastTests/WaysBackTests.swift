import Archive
import Etcd
import Glibc
import Model
import Past
import Synchronization
import TestSupport
import Testing

/// The ways back give the same state and the same warnings, from one listing and one read of each segment.
@Suite(.timeLimit(.minutes(10)))
struct WaysBackTests {
    enum Way: CaseIterable { case newCluster, file, keys }

    /// A storage that only reads, and counts the requests.
    private final class CountedStorage: BackupStorage {
        let inner: any BackupStorage
        let listings = Mutex(0)
        let reads = Mutex<[String: Int]>([:])

        init(_ inner: any BackupStorage) { self.inner = inner }

        var location: String { inner.location }
        func address(of key: ObjectKey) -> String { inner.address(of: key) }
        func localPath(of key: ObjectKey) async throws -> String? { nil }

        func read(_ key: ObjectKey) async throws -> ByteStream {
            reads.withLock { $0[key.description, default: 0] += 1 }
            return try await inner.read(key)
        }

        func list(below prefix: ObjectKey) async throws -> [StoredObject] {
            listings.withLock { $0 += 1 }
            return try await inner.list(below: prefix)
        }

        func stage(_ key: ObjectKey) async throws -> StagingFile { throw TestSupportError("a restore writes") }
        func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject {
            throw TestSupportError("a restore writes")
        }
        func delete(_ key: ObjectKey) async throws { throw TestSupportError("a restore deletes") }
        func removeLeftovers(below prefix: ObjectKey) async throws -> Int { 0 }
    }

    /// A backup of revision 2, and a segment for each of the revisions 3 to 8.
    private static func fill(_ cluster: RecordedCluster) async throws {
        try await cluster.put("a", "2")
        try await cluster.backUp(as: "20231114221322-first")
        for revision in Int64(3)...8 {
            try await cluster.record(after: revision - 1, through: try await cluster.put("a", "\(revision)"))
        }
    }

    /// Restores a point, and returns its revision and the warnings.
    private static func restore(
        _ point: PastPoint, by way: Way, from storage: any BackupStorage, of cluster: RecordedCluster
    ) async throws -> (revision: Int64, warnings: [String]) {
        let id = RecordedCluster.id
        let path = "\(cluster.directory)/state.db"
        defer { unlink(path) }
        switch way {
        case .file:
            var states = StoredStates(PastPlace(id, in: storage, keys: nil).reader)
            states.readsTime = true
            let file = try await StateFile.write(states.feed(at: point), to: path, isSnapshot: false)
            return (file.summary.revision, file.plan.warnings)
        case .keys:
            var place = PastPlace(id, in: storage, keys: nil)
            place.presentRevision = { 8 }
            let reader = cluster.reader()
            let content = try await reader.content(of: [.all], at: point, in: place, limit: 1 << 20) { _ in true }
            // A restore of keys reads its state again, for dependents and after the confirmation.
            if content.source.warnings.isEmpty {
                _ = try await reader.content(of: [.all], at: content.source.point, in: place, limit: 1 << 20) { _ in
                    true
                }
            }
            return (content.keys[0].modRevision, content.source.warnings)
        case .newCluster:
            var reader = StateReader(of: id.name, namespace: id.namespace, in: storage, trust: StorageTrust(keys: nil))
            let wish = StateWish(point)
            try await reader.list(for: wish)
            var found = try await reader.found(wish)
            while true {
                unlink(path)
                try await BackupArchive(storage: storage).fetch(found.choice.backup.id, to: path)
                var log = ChangeLog(of: id, in: storage)
                log.kept = found.reader.kept
                try log.follow(found.choice.route.sizes)
                do {
                    let figures = try await log.replay(
                        through: found.choice.revision, onto: path, etcdVersion: found.choice.backup.etcdVersion)
                    return (figures.content.revision, found.choice.warnings)
                } catch let error as ArchiveError {
                    try found.reader.catalog.rejectSegment(of: id, because: error)
                    found = try await found.reader.found(wish)
                }
            }
        }
    }

    private static let points: [(point: PastPoint, revision: Int64)] = [
        (PastPoint(), 8), (PastPoint(revision: 6), 6), (PastPoint(time: RecordedCluster.time(of: 5)), 5),
    ]

    @Test("An intact storage is listed once, no segment is read twice, and nothing is said")
    func intact() async throws {
        try await RecordedCluster.run(isSealed: false) { cluster in
            try await Self.fill(cluster)
            for way in Way.allCases {
                for (point, revision) in Self.points {
                    let storage = CountedStorage(cluster.place.storage)
                    let state = try await Self.restore(point, by: way, from: storage, of: cluster)
                    let reads = storage.reads.withLock { $0 }.filter { $0.key.contains("/log/") }
                    #expect(state.revision == revision && state.warnings == [], "\(way) \(point)")
                    #expect(storage.listings.withLock { $0 } == 1, "\(way) \(point)")
                    #expect(reads.count >= revision - 2 && reads.values.allSatisfy { $0 == 1 }, "\(way) \(reads)")
                }
            }
        }
    }

    @Test("A truncated merged segment gives way to its parts, and all ways say the same")
    func truncatedMerge() async throws {
        try await RecordedCluster.run(isSealed: false) { cluster in
            try await Self.fill(cluster)
            let parts = directoryEntries("\(cluster.stored)/log").sorted()
            _ = try await LogMerger(of: RecordedCluster.id, in: cluster.place.storage, keys: nil).merge(parts)
            let merged = try #require(directoryEntries("\(cluster.stored)/log").first { $0.contains(".merged") })
            try #require(truncate("\(cluster.stored)/log/\(merged)", 40) == 0)
            mkdir("\(cluster.stored)/20231114221323-lost", 0o700)
            try writeTextFile("\(cluster.stored)/20231114221323-lost/snapshot.db", "data")
            for (point, revision) in Self.points {
                var said: Set<[String]> = []
                for way in Way.allCases {
                    let state = try await Self.restore(point, by: way, from: cluster.place.storage, of: cluster)
                    #expect(state.revision == revision, "\(way) \(point)")
                    said.insert(state.warnings)
                }
                #expect(said.count == 1, "\(said)")
                let heads = said.first?.map { String($0.prefix { $0 != ":" }) }
                #expect(
                    heads == [
                        "the backup 20231114221323-lost is not used", "one stored form of revisions 3 to 8 is not used",
                    ])
            }
        }
    }
}
