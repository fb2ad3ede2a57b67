import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

/// Each fixture is a storage that a release has written, and whose cluster got the key `k1` at revision 3.
@Suite(.timeLimit(.minutes(5)))
struct ReleasedStorageTests {
    private struct Fixture {
        let directory: String
        let storage: DirectoryStorage
        let cluster: ClusterIncarnation

        init(_ release: String, in directory: String) async throws {
            let fixture = "\(Project.root)/Tests/Fixtures/Released/data/\(release)-storage.tar.gz"
            let tar = try await ChildProcess.run("/bin/tar", ["-C", directory, "--no-same-owner", "-xzf", fixture])
            try #require(tar.status == 0, "\(tar.errors)")
            self.directory = directory
            storage = try DirectoryStorage(path: "\(directory)/backups")
            let incarnation = try #require(directoryEntries("\(directory)/backups/default/prod").first)
            cluster = ClusterIncarnation(namespace: "default", name: "prod", incarnation: incarnation)
        }

        func seal(with keys: BackupKeyring, includesFormerKeys: Bool = false) async throws -> SealingTally {
            let owners = [cluster.incarnation: cluster.incarnation]
            var sealer = StorageSealer(
                ClusterObjects(in: storage, namespace: "default", name: "prod", owners: owners), keys: keys)
            sealer.scratch = directory
            sealer.includesFormerKeys = includesFormerKeys
            return try await sealer.run()
        }
    }

    private func keys(current: String = "k1") throws -> BackupKeyring {
        let entries = ["k1": "0123456789abcdef0123456789abcdef", "k2": String(repeating: "2", count: 32)]
        return try BackupKeyring(
            entries: entries.merging(["current": current]) { $1 }.mapValues { Array($0.utf8) }, source: "test")
    }

    @Test(
        "Each revision is restored, with a warning if nothing authenticates it, and after a sealing without one",
        arguments: [("f3725145", 5, 4), ("3bdc4189", 2, 2)] as [(String, Int64, Int)])
    func restores(release: String, lastUnproven: Int64, unsealed: Int) async throws {
        try await withTemporaryDirectory { directory in
            let fixture = try await Fixture(release, in: directory)
            let states = StoredStates(of: "prod", namespace: "default", in: fixture.storage, keys: try keys())
            for isSealed in [false, true] {
                for revision: Int64 in 2...5 {
                    let feed = states.feed(at: PastPoint(revision: revision))
                    let state = try await StateFile.export(feed, to: "\(directory)/\(isSealed)-\(revision).db")
                    #expect(state.summary.revision == revision && state.summary.liveKeys == Int(revision) - 1)
                    let warns = state.plan.warnings.contains { $0.contains("authenticate") }
                    #expect(warns == (!isSealed && revision <= lastUnproven), "\(revision)")
                }
                let tally = try await fixture.seal(with: try keys())
                #expect(tally.left == 0 && tally.sealed == (isSealed ? 0 : unsealed), "\(tally)")
            }
        }
    }

    @Test("A manifest of format 2 keeps its facts and its proof, also in a copy and with another key")
    func facts() async throws {
        try await withTemporaryDirectory { directory in
            let fixture = try await Fixture("3bdc4189", in: directory)
            let keys = try keys(current: "k2")
            func check(_ storage: any BackupStorage, keyID: String) async throws {
                let archive = BackupArchive(storage: storage, scratch: directory, keys: keys)
                let listing = try await archive.backups(of: fixture.cluster)
                let backup = try await archive.verify(try #require(listing.backups.first).id)
                #expect(listing.proof.authenticated.contains(backup.id) && backup.stored.encryption?.keyID == keyID)
                #expect(backup.members?.map(\.peerURLs) == [["http://127.0.0.1:34712"]])
                #expect(backup.settings?.members?.keys == ["spec"])
                #expect(try await archive.nodeFiles(of: backup).sets(keys: keys).map(\.node) == ["default"])
                let claim = try await BackupClaim.read(of: fixture.cluster, in: storage)
                #expect([claim?.record, backup.stamp?.writer] == ["a6e3ce72e2748960", "a6e3ce72e2748960"])
            }
            try await check(fixture.storage, keyID: "k1")

            let copy = try MemoryStorage()
            var copier = BackupCopier(of: fixture.cluster, from: fixture.storage, to: copy, writer: "test")
            copier.keys = keys
            try await copier.copy(Self.newest)
            try await check(copy, keyID: "k1")

            #expect(try await fixture.seal(with: keys, includesFormerKeys: true).left == 0)
            try await check(fixture.storage, keyID: "k2")
        }
    }

    private static let newest = "20270108140543-prod-20270108-140543-e5f18b61"

    @Test("A manifest of format 2 is not used after a change, or without its authentication")
    func changed() async throws {
        try await withTemporaryDirectory { directory in
            let fixture = try await Fixture("3bdc4189", in: directory)
            let archive = BackupArchive(storage: fixture.storage, scratch: directory, keys: try keys())
            let id = BackupID(cluster: fixture.cluster, name: Self.newest)
            let path = "\(directory)/backups/\(try id.key(of: BackupID.manifestName))"
            let original = try Value(json: try readFile(path))
            func edited(_ members: String..., to value: Value?) -> Value {
                var document = original
                document.replace(members[...], with: value)
                return document
            }
            let converted = try await archive.manifest(of: id).encoded
            let cases: [(Value, String)] = [
                (edited("settings", "members", to: []), "was changed"),
                (edited("settings", "stamp", to: "1"), "was changed"),
                (edited("settings", "authentication", "precedesUnencrypted", to: true), "was changed"),
                (converted, "was changed"),
                (edited("settings", "authentication", to: 1), "was removed"),
                (edited("settings", to: .none), "was removed"),
            ]
            for (document, expected) in cases {
                try writeFile(document.jsonBytes, to: path)
                let error = await #expect(throws: ArchiveError.self) { try await archive.verify(id) }
                #expect(error?.detail.contains(expected) == true, "\(document.json)")
            }
        }
    }
}
