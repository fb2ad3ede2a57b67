import Crypto
import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

@Suite(.timeLimit(.minutes(10)))
struct StorageSealerTests {
    /// One storage with a backup, two segments and an undo record.
    private struct Shelf {
        static let segments = [LogSegmentName(after: 33, through: 40), LogSegmentName(after: 40, through: 41)]
        static let id = BackupID(cluster: orders, name: "b1")
        static let content = Array("a secret".utf8)

        let storage: any BackupStorage
        let scratch: String
        private var hasNodeFiles = false

        /// Stores the objects; an encrypted backup has node files too.
        init(_ storage: any BackupStorage, key: String?, scratch: String) async throws {
            (self.storage, self.scratch, hasNodeFiles) = (storage, scratch, key != nil)
            let form = StoredForm(compression: .zstd, key: try key.map { try BackupKeyring(named: [$0]).current() })
            var (source, secret, files) = (origin, Secret(), NodeFileSet())
            (files.node, files.distribution) = ("cp1", "kubeadm")
            secret.data["cp1"] = Base64.encode(files.encoded.jsonBytes)
            source.nodeFiles = hasNodeFiles ? NodeFileSupply(secret, named: "files") : nil
            let bytes = try await SnapshotFixture.shared.snapshot().bytes
            _ = try await BackupPipeline(storage: storage, writer: "test", form: form, scratch: scratch)
                .run(Self.id, from: source, pieces(of: bytes))
            for name in Self.segments {
                try await ChangeLog(of: orders, in: storage, form: form).store(name, Self.content)
            }
            try await UndoArchive(of: orders, in: storage, form: form, keys: nil)
                .store(Self.content, as: "1", isFinished: true, clusterID: clusterID)
        }

        func objects(in other: (any BackupStorage)? = nil) -> ClusterObjects {
            ClusterObjects(
                in: other ?? storage, namespace: "default", name: "orders", owners: [orders.incarnation: clusterID])
        }

        func seal(in other: (any BackupStorage)? = nil, formerKeys: Bool = false) async throws -> SealingTally {
            var sealer = StorageSealer(objects(in: other), keys: try BackupKeyring(named: ["old", "new"]))
            sealer.includesFormerKeys = formerKeys
            return try await sealer.run()
        }

        var showsFormerKey: Bool {
            get async throws { try await objects().exposure(keys: BackupKeyring(named: ["new"])).withFormerKey != nil }
        }

        var names: [String] {
            get async throws { try await storage.list(below: orders.key()).map(\.key.description) }
        }

        /// Reads everything with these keys.
        func expectWhole(with names: [String]) async throws {
            let keys = try BackupKeyring(named: names)
            let log = ChangeLog(of: orders, in: storage, keys: keys)
            #expect(try await log.segments() == Self.segments)
            for key in try await log.objects().values { #expect(try await log.plainBytes(at: key) == Self.content) }
            #expect(
                try await UndoArchive(of: orders, in: storage, form: StoredForm(), keys: keys).read("1") == Self.content
            )
            let archive = BackupArchive(storage: storage, scratch: scratch, keys: keys)
            #expect(try await archive.backups(of: orders).backups.count == 1)
            let files = try await archive.nodeFiles(of: archive.verify(Self.id)).sets(keys: keys)
            #expect(files.map(\.node) == (hasNodeFiles ? ["cp1"] : []))
        }
    }

    @Test(
        "All that is in clear, or on request all that has a former key, gets the current key", arguments: [nil, "old"])
    func sealing(key: String?) async throws {
        try await withTemporaryDirectory { directory in
            let shelf = try await Shelf(DirectoryStorage(path: "\(directory)/backups"), key: key, scratch: directory)
            #expect(try await shelf.objects().exposure().objects == (key == nil ? 4 : 0))
            #expect(try await shelf.seal().sealed == (key == nil ? 4 : 0))
            #expect(try await shelf.showsFormerKey == (key != nil))
            #expect(try await shelf.seal(formerKeys: true).sealed == (key == nil ? 0 : 5))
            #expect(try await shelf.seal(formerKeys: true) == SealingTally())
            try await shelf.expectWhole(with: ["new"])
            let others = tree("\(directory)/backups").filter { !$0.hasSuffix(".sealed") }
            #expect(
                others.map { $0.split(separator: "/").last }.compactMap(\.self).sorted() == [
                    "manifest.json", "owner.json",
                ])
        }
    }

    @Test("A sealing that is killed at any step loses nothing, and the next one completes it", arguments: [nil, "old"])
    func interrupted(key: String?) async throws {
        try await withTemporaryDirectory { directory in
            for steps in 0... {
                let shelf = try await Shelf(MemoryStorage(), key: key, scratch: directory)
                let count = try await shelf.names.count
                let killed = InterruptedStorage(shelf.storage, after: steps)
                _ = try await shelf.seal(in: killed, formerKeys: true)
                try await shelf.expectWhole(with: ["old", "new"])
                #expect(try await shelf.showsFormerKey == (key != nil && killed.wasKilled), "after \(steps) steps")
                #expect(try await shelf.seal(formerKeys: true).left == 0)
                try await shelf.expectWhole(with: ["new"])
                #expect(try await shelf.names.count == count, "after \(steps) steps")
                guard killed.wasKilled else { return #expect(steps > 10) }
            }
        }
    }

    @Test("A damaged backup, and the objects of another cluster with the same name, stay as they are")
    func untouched() async throws {
        try await withTemporaryDirectory { directory in
            let storage = try MemoryStorage()
            let shelf = try await Shelf(storage, key: nil, scratch: directory)
            let data = try Shelf.id.key(of: "snapshot.db.zst")
            let foreign = try ObjectKey(["default", "orders", "another", "b1", "snapshot.db"])
            for key in [data, foreign] { storage.plant([1, 2, 3], at: key) }
            let tally = try await shelf.seal()
            #expect(tally.sealed == 3 && tally.left == 1 && tally.obstacle?.contains("has 3 bytes") == true, "\(tally)")
            for key in [data, foreign] { #expect(try await storage.read(key).collect(upTo: 9, of: "") == [1, 2, 3]) }
            #expect(try await shelf.objects().exposure().newest == storage.address(of: data))
        }
    }

    @Test(
        "A bucket loses the plain versions of deleted objects, and keeps what is locked",
        .enabled(if: RealMinIO.isInstalled, "put micromamba on the PATH and run scripts/fetch-companions"))
    func bucket() async throws {
        try await withTemporaryDirectory { directory in
            try await RealMinIO.with { minio in
                func shelf(retentionDays: Int?, key: String? = nil) async throws -> Shelf {
                    let bucket = try await minio.makeBucket(objectLock: true, retentionDays: retentionDays)
                    let storage = S3Storage(
                        try minio.place(bucket, prefix: "a/b"), stagingDirectory: directory, engine: minio.engine)
                    return try await Shelf(storage, key: key, scratch: directory)
                }
                let free = try await shelf(retentionDays: nil)
                let log = ChangeLog(of: orders, in: free.storage)
                try await log.store(LogSegmentName(after: 1, through: 2), Shelf.content)
                try await log.remove(through: 2)
                let before = try await free.objects().exposure()
                #expect(before.objects == 4 && before.versions == 1 && before.lockedUntil == nil, "\(before)")
                let tally = try await free.seal()
                #expect(tally.sealed == 4 && tally.removed == 5 && tally.left == 0, "\(tally)")
                #expect(try await free.objects().exposure() == Exposure(in: free.storage.location))
                try await free.expectWhole(with: ["new"])

                let former = try await shelf(retentionDays: nil, key: "old")
                #expect(try await former.seal(formerKeys: true).removed == 5)
                try await former.expectWhole(with: ["new"])

                #expect(try await !former.showsFormerKey)

                let holed = try await shelf(retentionDays: nil, key: "old")
                let segment = try #require(
                    try await ChangeLog(of: orders, in: holed.storage).objects()[Shelf.segments[1]])
                try await holed.storage.delete(segment)
                let careful = try await holed.seal(formerKeys: true)
                #expect(careful.left == 1 && careful.obstacle?.contains("fill a gap") == true, "\(careful)")
                var versions: [ObjectKey] = []
                try await holed.objects().scanFormerVersions { versions.append($0.object.key) }
                #expect(versions == [segment])
                #expect(try await holed.showsFormerKey)

                let locked = try await shelf(retentionDays: 1)
                let names = try await locked.names
                let refused = try await locked.seal()
                #expect(refused.left == 4 && refused.obstacle?.contains("object lock") == true, "\(refused)")
                #expect(try await locked.names == names)
                #expect(try await locked.objects().exposure().lockedUntil != nil)
            }
        }
    }

    @Test("A copy gets plain segments only encrypted, and only once")
    func copy() async throws {
        let keys = try BackupKeyring(named: ["new"])
        try await withLogSource { source in
            let last = try await source.client.put("a", "secret").header.revision
            try await source.record(after: source.base, through: last)
            let target = try MemoryStorage()
            func complete(_ keys: BackupKeyring?) async throws -> Int {
                try await LogCopier(of: orders, from: source.storage, to: target, keys: keys, isEncrypted: true)
                    .complete(after: 0, newest: 0, comparesBytes: true).copied.count
            }
            await #expect(throws: ArchiveError.self) { try await complete(nil) }
            #expect(try await [complete(keys), complete(keys)] == [1, 0])
            let objects = ClusterObjects(
                in: source.storage, namespace: "default", name: "orders", owners: [orders.incarnation: clusterID])
            #expect(try await StorageSealer(objects, keys: keys).run().sealed == 1)
            #expect(try await complete(keys) == 0)
            #expect(target.operations.count == 1 && target.operations.allSatisfy { $0.hasSuffix(".sealed") })
            let copied = ChangeLog(of: orders, in: target, keys: keys)
            let (name, key) = try #require(try await copied.objects().first)
            #expect(try await copied.read(name, at: key).entries.count == 1)
        }
    }

    @Test(
        "The key of a former Secret is replaced, also if it has the name of the current one", arguments: ["old", "new"])
    func formerSecret(name: String) async throws {
        try await withTemporaryDirectory { directory in
            let shelf = try await Shelf(MemoryStorage(), key: name, scratch: directory)
            let keys = try BackupKeyring(
                entries: ["new": SHA256.hash("other"), "current": Array("new".utf8)], source: "next")
            for (former, left) in [([], 5), ([try BackupKeyring(named: [name])], 0)] {
                var sealer = StorageSealer(shelf.objects(), keys: keys, former: former)
                sealer.includesFormerKeys = true
                let tally = try await sealer.run()
                #expect(tally.left == left && tally.sealed == 5 - left, "\(tally)")
                #expect(try await (shelf.objects().exposure(keys: keys).withFormerKey == nil) == (left == 0))
            }
            try await BackupArchive(storage: shelf.storage, scratch: directory, keys: keys).verify(Shelf.id)
        }
    }

    @Test("A copy that has got a new key does not get the segments with the former one again")
    func sealedCopy() async throws {
        try await withTemporaryDirectory { directory in
            let first = try await Shelf(DirectoryStorage(path: "\(directory)/first"), key: "old", scratch: directory)
            let copy = try await Shelf(DirectoryStorage(path: "\(directory)/copy"), key: "old", scratch: directory)
            _ = try await copy.seal(formerKeys: true)
            let batch = try await LogCopier(
                of: orders, from: first.storage, to: copy.storage, keys: nil, isEncrypted: true
            )
            .complete(after: 0, newest: 0, comparesBytes: true)
            #expect(batch.copied.isEmpty && batch.damaged.isEmpty)
        }
    }
}
