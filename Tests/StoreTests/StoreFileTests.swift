import Glibc
import Model
import TestSupport
import Testing

@testable import Store

@Suite(.timeLimit(.minutes(10)))
struct StoreFileTests {
    private let scratch = ScratchDirectory()

    @Test("Only one controller can open a data directory; the error for a second one names the process")
    func locked() async throws {
        let store = try await scratch.open()
        let path = try scratch.options().path
        await #expect(throws: StoreError.locked(path: path, holder: getpid())) { try await scratch.open() }
        let error = await #expect(throws: StoreError.self) { try await scratch.open() }
        #expect(error?.description.contains("is in use by process \(getpid()). Stop that controller first") == true)
        await store.close()
        await #expect(throws: Never.self) { try await scratch.open().close() }
    }

    @Test("Only the owner can access the directory and its files, because the records include secrets")
    func modes() async throws {
        var options = try scratch.options()
        options.directory += "/deep/below"
        let store = try await RecordStore.open(options)
        try await store.create(Widget("a"))
        var status = stat()
        for name in ["store.db", "store.db-wal", "store.db-shm", "store.lock"] {
            #expect(stat("\(options.directory)/\(name)", &status) == 0)
            #expect(status.st_mode & 0o777 == 0o600, "\(name)")
        }
        #expect(stat(options.directory, &status) == 0)
        #expect(status.st_mode & 0o777 == 0o700)
        await store.close()
    }

    /// Kinds of damage to a file.
    enum Damage: CaseIterable {
        case text, emptied, halved, zeroedPages, otherDatabase, headerGone
    }

    @Test("A damaged or foreign file is refused with a clear error and not changed", arguments: Damage.allCases)
    func damaged(_ damage: Damage) async throws {
        let options = try scratch.options()
        do {
            let store = try await scratch.open()
            for index in 0..<200 { try await store.create(Widget("w\(index)", labels: ["l": "\(index)"])) }
            await store.close()
        }
        let original = try readFile(options.path)
        var bytes = original
        switch damage {
        case .text: bytes = Array("kind: EtcdCluster\n".utf8)
        case .emptied: bytes = []
        case .halved: bytes.removeLast(bytes.count / 2)
        case .zeroedPages: bytes.replaceSubrange(8192..<40960, with: repeatElement(0, count: 32768))
        case .headerGone: bytes.replaceSubrange(0..<100, with: repeatElement(0x41, count: 100))
        case .otherDatabase:
            unlink(options.path)
            let other = try SQLiteConnection(path: options.path, mode: .create)
            try other.execute("CREATE TABLE meta (name TEXT)")
            bytes = try readFile(options.path)
        }
        try writeFile(bytes, to: options.path)
        let error = await #expect(throws: StoreError.self) { try await scratch.open() }
        guard case .corrupt(options.path, _)? = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(error?.description.contains("It was not changed.") == true)
        #expect(try readFile(options.path) == bytes)
        // The good copy is all that is needed.
        for leftover in ["-wal", "-shm"] { unlink(options.path + leftover) }
        try writeFile(original, to: options.path)
        #expect(try await scratch.open().list(Widget.self).count == 200)
    }

    @Test(
        "A file of a newer version or of no release is refused",
        arguments: [(5, "a newer lodestone wrote it (format 5, this version supports up to 4)"), (2, "no release")])
    func refused(format: Int, reason: String) async throws {
        await (try await scratch.open()).close()
        try SQLiteConnection(path: scratch.options().path, mode: .write).execute("PRAGMA user_version = \(format)")
        let error = await #expect(throws: StoreError.self) { try await scratch.open() }
        #expect(error?.description.contains(reason) == true)
    }

    @Test("A file of format 3 is converted once, with its history; revisions and Secrets stay")
    func converted() async throws {
        var store = try await scratch.open()
        let secret = try await store.create(SealedSecret.record("a", "hunter2"))
        var record = try await store.create(
            ["metadata": ["name": "b", "namespace": "default"]], kind: EtcdCluster.kind)
        let status = try Value(
            json: #"{"phase":"Restoring","restore":{"phase":"Following"},"readyMembers":1,"observedTime":"x"}"#)
        record = try await store.updateStatus(
            record.document.merging(patch: ["status": status]), kind: EtcdCluster.kind)
        for (format, phase) in [(4, "Restoring"), (3, "Standby")] {
            await store.close()
            try SQLiteConnection(path: scratch.options().path, mode: .write).execute("PRAGMA user_version = \(format)")
            store = try await scratch.open()
            let found = try await store.get(record.id)
            #expect(found.document[path: "status", "phase"]?.string == phase && found.revision == record.revision)
            #expect(try await store.list(Secret.self) == [secret])
        }
        await store.close()
        let file = try SQLiteConnection(path: scratch.options().path, mode: .read)
        #expect(try file.first("PRAGMA user_version") { $0.integer(0) } == 4)
        #expect(try file.first("SELECT count(*) FROM changes WHERE instr(document, 'Standby')") { $0.integer(0) } == 1)
    }

    @Test("An interrupted first start does not block the next one")
    func interruptedStart() async throws {
        let options = try scratch.options()
        try writeFile(Array("half made".utf8), to: options.path + ".new")
        try await (try await scratch.open()).create(Widget("a"))
        #expect(access(options.path + ".new", F_OK) != 0)
    }

    @Test(
        "The error for a directory that cannot be created names it", arguments: ["/proc/nothing/here", "/dev/null/x"])
    func unusable(directory: String) async throws {
        var options = try scratch.options()
        options.directory = directory
        let error = await #expect(throws: StoreError.self) { try await RecordStore.open(options) }
        let missing = directory.hasPrefix("/proc") ? "/proc/nothing" : "/dev/null/x"
        #expect(error?.description.contains("cannot create the directory \(missing): ") == true)
    }

    @Test("Closing leaves a single file with all records")
    func closing() async throws {
        let store = try await scratch.open()
        try await store.create(Widget("a"))
        await store.close()
        let options = try scratch.options()
        #expect(access(options.path + "-wal", F_OK) != 0)
        #expect(try await scratch.open().list(Widget.self).count == 1)
    }
}
