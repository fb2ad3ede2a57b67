import Archive
import Model
import TestSupport
import Testing

struct SelfBackupArchiveTests {
    private let directory: TemporaryDirectory
    private let storage: DirectoryStorage
    private var archive: SelfBackupArchive { SelfBackupArchive(in: storage) }

    init() throws {
        directory = try TemporaryDirectory("self-backup")
        storage = try DirectoryStorage(path: directory.path)
        try writeTextFile(directory.file("records"), "first\nsecond")
    }

    private func keys(_ byte: UInt8 = 1, named id: String = "k") throws -> BackupKeyring {
        try BackupKeyring(entries: [id: Array(repeating: byte, count: 32), "current": Array(id.utf8)], source: "keys")
    }

    @discardableResult
    private func store(_ second: Int64, generation: Int64 = 0, of owner: String = "aa") async throws -> SelfBackupName {
        let name = SelfBackupName(
            time: Timestamp(secondsSinceEpoch: 1_800_000_000 + second), generation: generation, revision: second,
            installation: owner)
        var header = SelfBackupHeader()
        header.adminToken = "token"
        try await archive.store(header, records: directory.file("records"), as: name, keys: try keys())
        return name
    }

    @Test("A wrong key, a missing key and damage are different errors")
    func errors() async throws {
        let name = try await store(1)
        func code(_ keys: BackupKeyring) async -> ArchiveError.Code? {
            await #expect(throws: ArchiveError.self) { try await archive.read(name, keys: keys) { _ in } }?.code
        }
        #expect(try await archive.read(name, keys: keys()) { _ in }.adminToken == "token")
        #expect(try await code(keys(2)) == .wrongKey)
        #expect(try await code(keys(named: "other")) == .keyMissing)
        let key = try ObjectKey(["_controller", "backups", name.name + ".zst.sealed"])
        let bytes = try await storage.read(key).collect(upTo: 1 << 20, of: "backup")
        for count in [0, 40, bytes.count - 1] {
            try writeFile(Array(bytes.prefix(count)), to: storage.address(of: key))
            #expect(try await code(keys()) == .contradiction)
        }
    }

    @Test("A controller removes only its own backups, and adds none to those of another installation")
    func retention() async throws {
        for second: Int64 in [1, 9] { try await store(second) }
        for second: Int64 in [3, 4, 5] {
            try await archive.prune(
                after: try await store(second, generation: 1), among: try await archive.names(),
                by: RetentionPolicy(keepLast: 2))
        }
        let refusal = await #expect(throws: ArchiveError.self) { try await store(10, of: "bb") }
        #expect(refusal?.code == .fenced)
        let names = try await archive.names()
        #expect(names.map(\.heldRevision) == [5, 4, 9, 1])
        #expect(try SelfBackupName.choose(nil, among: names, in: "") == names[0])
        #expect(try SelfBackupName.choose(names[2].name, among: names, in: "") == names[2])
        let other = SelfBackupName(time: .now, generation: 0, revision: 1, installation: "bb")
        #expect(throws: ArchiveError.self) { try SelfBackupName.choose(nil, among: names + [other], in: "") }
    }

    @Test("Only one restore begins a generation, and signals with another secret are ignored")
    func signals() async throws {
        let own = ControllerSignals(in: storage, secret: [1])
        try await ControllerSignals(in: storage, secret: [2]).send(.generation, 7)
        #expect(try await own.send(.generation, 1))
        #expect(try await !own.send(.generation, 1))
        #expect(try await own.read() == [.generation: [1]])
    }
}
