import Archive
import Crypto
import Glibc
import Model
import TestSupport
import Testing

/// The undo records beside the backups.
struct UndoArchiveTests {
    @Test("A record is encrypted, is no backup, and goes when it is old or with the last backup")
    func life() async throws {
        let directory = try TemporaryDirectory("undo")
        let storage = try DirectoryStorage(path: directory.file("backups"))
        let cluster = ClusterIncarnation(namespace: "default", name: "orders", incarnation: "i1")
        let key = try #require(SealingKey(id: "k1", bytes: [UInt8](repeating: 7, count: 32)))
        let undo = UndoArchive(
            of: cluster, in: storage, form: StoredForm(key: key), keys: BackupKeyring(key, source: "a test"))
        for (text, id, isFinished) in [("hunter1", "1", false), ("hunter2", "2", false), ("hunter3", "2", true)] {
            try await undo.store(Array(text.utf8), as: id, isFinished: isFinished, clusterID: "c1")
        }
        #expect(try await undo.ids() == ["1", "2"])
        #expect(try await undo.read("2") == Array("hunter3".utf8))
        #expect(try await undo.read("../1") == nil)
        let path = directory.file("backups/default/orders/i1/undo-1.sealed")
        #expect(!String(decoding: try readFile(path), as: UTF8.self).contains("hunter"))
        await #expect(throws: ArchiveError.self) {
            try await UndoArchive(of: cluster, in: storage, form: StoredForm(), keys: nil).read("1")
        }

        let archive = BackupArchive(storage: storage)
        let listing = try await archive.backups(of: cluster)
        #expect(listing.backups.isEmpty && listing.unreadable.isEmpty)
        let old = timespec(tv_sec: Int((Timestamp.now - UndoArchive.age).secondsSinceEpoch) - 60, tv_nsec: 0)
        try #require(utimensat(AT_FDCWD, path, [old, old], 0) == 0)
        _ = try await archive.removeLeftovers(of: cluster)
        #expect(try await undo.ids() == ["2"])
        // The backup itself is gone already, as after an interrupted deletion.
        try? await archive.delete(BackupID(cluster: cluster, name: "last"), endsLog: true)
        #expect(try await undo.ids().isEmpty)
    }
}
