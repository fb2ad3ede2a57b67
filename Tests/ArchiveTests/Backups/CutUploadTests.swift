import Glibc
import Model
import TestSupport
import Testing

@testable import Archive

/// A backup whose upload was interrupted at any byte is not listed, cannot be read and does not block the next one.
@Suite(.serialized, .timeLimit(.minutes(20)))
struct CutUploadTests {
    @Test("A backup that is cut at any byte on its way to a directory is not listed, and the next attempt is complete")
    func directory() async throws {
        var random = SeededRandom(seed: TestSeed.of("cut backups, directory"))
        for form in StoredFormTests.forms {
            try await withForm(form) { setting in
                for round in 0..<Soak.rounds(4, long: 200) {
                    let id = BackupID(cluster: orders, name: "b\(round)")
                    let count = Int.random(in: 0..<setting.snapshot.bytes.count, using: &random)
                    let error = await #expect(throws: (any Error).self) {
                        try await setting.pipeline.run(
                            id, from: origin,
                            pieces(
                                of: setting.snapshot.bytes, upTo: count,
                                end: round.isMultiple(of: 2) ? .normally : .with(TestSupportError("reset"))))
                    }
                    #expect(error is ArchiveError || error is TestSupportError)
                    #expect(tree(setting.root).allSatisfy { $0.hasSuffix("owner.json") }, "cut at \(count)")
                    #expect(directoryEntries(setting.scratch).isEmpty)
                    #expect(try await setting.archive.backups(of: orders).backups.isEmpty)
                }
                try await accept(setting.pipeline, setting.archive, BackupID(cluster: orders, name: "b0"), setting)
            }
        }
    }

    @Test(
        "A disk that becomes full at any byte leaves no part of a backup",
        .enabled(if: SmallDisk.isPossible, "run as root, to mount"))
    func fullDisk() async throws {
        var random = SeededRandom(seed: TestSeed.of("full disks"))
        for _ in 0..<Soak.rounds(4, long: 50) {
            let size = Int.random(in: 4...100, using: &random)
            try await SmallDisk.with(kibibytes: size) { disk in
                let snapshot = try await SnapshotFixture.shared.snapshot()
                let storage = try DirectoryStorage(path: "\(disk)/backups")
                let error = await #expect(throws: ArchiveError.self) {
                    try await BackupPipeline(storage: storage, writer: "test").run(
                        BackupID(cluster: orders, name: "b1"), from: origin,
                        pieces(of: snapshot.bytes, isSizeKnown: TestSeed.draw(0...1) == 0))
                }
                #expect(error?.code == .storageFull, "\(size) KiB: \(String(describing: error))")
                #expect(tree("\(disk)/backups").allSatisfy { $0.hasSuffix("owner.json") })
                #expect(try await BackupArchive(storage: storage).backups(of: orders).backups.isEmpty)
            }
        }
    }

    @Test(
        "A backup that is cut at any byte on its way to a bucket is not listed, and the next attempt is complete",
        .enabled(if: RealS3.isInstalled, "Ceph is not installed"))
    func bucket() async throws {
        let snapshot = try await SnapshotFixture.shared.snapshot()
        let seed = TestSeed.of("cut backups, S3")
        try await withRealS3 { server in
            try await S3Fixture.with(server) { fixture in
                try await FaultyProxy.with(to: server.port) { proxy in
                    var random = SeededRandom(seed: seed)
                    let plain = BackupArchive(storage: try fixture.storage())
                    let storage = try fixture.storage(port: proxy.port) { $0.attempts = 1 }
                    let pipeline = BackupPipeline(storage: storage, writer: "test")
                    // The upload uses one request. The tests of the storage cover uploads in parts.
                    for round in 0..<Soak.rounds(6, long: 200) {
                        let id = BackupID(cluster: orders, name: "b\(round)")
                        // The manifest and the headers of the requests are also cut.
                        let limit = snapshot.bytes.count + 8000
                        proxy.set(.cut(afterBytes: Int.random(in: 1..<limit, using: &random)))
                        let isCut: Bool
                        do {
                            _ = try await pipeline.run(id, from: origin, pieces(of: snapshot.bytes))
                            isCut = false
                        } catch {
                            #expect((error as? ArchiveError)?.code == .storageUnavailable, "\(error)")
                            isCut = true
                        }
                        proxy.set(.none)
                        try await check(id, isCut: isCut, plain, fixture)
                        try await remove(id, plain, storage)
                        _ = try await pipeline.run(id, from: origin, pieces(of: snapshot.bytes))
                        #expect(try await plain.backups(of: orders).backups.map(\.name) == [id.name])
                        try await plain.verify(id)
                        try await plain.delete(id)
                    }
                    #expect(try await server.names(in: fixture.bucket, fixture.engine) == (objects: [], uploads: []))
                    #expect(
                        directoryEntries(fixture.staging).flatMap { directoryEntries("\(fixture.staging)/\($0)") }
                            .isEmpty)
                }
            }
        }
    }

    /// A listed backup must be complete.
    ///
    /// This is possible if only the last answer was lost.
    private func check(
        _ id: BackupID, isCut: Bool, _ archive: BackupArchive, _ fixture: S3Fixture
    ) async throws {
        let listing = try await archive.backups(of: orders)
        #expect(listing.unreadable.isEmpty)
        for backup in listing.backups { try await archive.verify(backup.id) }
        #expect(isCut || listing.backups.map(\.name) == [id.name])
    }

    /// Deletes the leftovers of an attempt, like the next backup of the cluster or a user.
    private func remove(_ id: BackupID, _ archive: BackupArchive, _ storage: S3Storage) async throws {
        _ = try await storage.removeLeftovers(below: try orders.key())
        do {
            try await archive.delete(id)
        } catch let error as ArchiveError {
            #expect(error.code == .notFound)
        }
    }

    private func accept(
        _ pipeline: BackupPipeline, _ archive: BackupArchive, _ id: BackupID, _ setting: Setting
    ) async throws {
        _ = try await pipeline.run(id, from: origin, pieces(of: setting.snapshot.bytes))
        #expect(try await archive.backups(of: orders).backups.map(\.name) == [id.name])
        try await archive.verify(id)
    }
}
