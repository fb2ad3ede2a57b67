import Glibc
import Model
import TestSupport
import Testing
import Threads

@testable import Store

@Suite(.timeLimit(.minutes(5)))
struct SealingTests {
    private let scratch = ScratchDirectory()
    private let texts = ["hunter2-first", "hunter2-second", "hunter2-third"]

    private func values(in store: RecordStore) async throws -> [String: String] {
        let secrets = try await store.list(Secret.self)
        return Dictionary(uniqueKeysWithValues: secrets.map { ($0.metadata.name, $0.text("password") ?? "") })
    }

    private func text(_ id: RecordID, in store: RecordStore) async throws -> String? {
        try await store.get(id).decoded(as: Secret.self).text("password")
    }

    @Test(
        "No file of the data directory, and no copy of the database, ever contains an unencrypted value of a Secret")
    func nothingInClear() async throws {
        let directory = try scratch.path
        let options = try scratch.options()
        var store = try await scratch.open()
        func expectNothing(_ comment: Comment) throws {
            #expect(try SealedSecret.files(below: directory, holding: texts) == [], comment)
        }
        var watch = store.watch(StoreQuery(Secret.kind), from: .present).makeAsyncIterator()
        try await store.create(SealedSecret.record("a", texts[0]))
        try expectNothing("created, in the log")
        #expect(try await watch.next()?.summary == "added a")
        #expect(try await watch.next()?.summary == "complete")
        try await store.update(SealedSecret.record("a", texts[1]))
        try expectNothing("updated")
        do {
            // The same as `sqlite3 store.db .backup` and `VACUUM INTO`.
            let guest = try SQLiteConnection(path: options.path, mode: .read)
            try guest.execute("VACUUM INTO '\(directory)/copy.db'")
        }
        try expectNothing("copied")
        #expect(try await text(SealedSecret.id("a"), in: store) == texts[1])
        try await store.delete(SealedSecret.record("a", texts[1]))
        try expectNothing("deleted")
        try await store.create(SealedSecret.record("b", texts[2]))
        await store.close()
        try expectNothing("closed")
        _ = try options.keys.rotate(at: .now)
        store = try await scratch.open()
        #expect(store.sealing.rows > 0 && store.sealing.isSwept)
        try expectNothing("rotated")
        #expect(try await values(in: store) == ["b": texts[2]])
        // The history from before the key rotation can still be read.
        var log = store.watch(StoreQuery(Secret.kind), from: .after(0)).makeAsyncIterator()
        var summaries: [String] = []
        for _ in 0..<4 { summaries.append(try await log.next()?.summary ?? "") }
        #expect(summaries == ["added a", "modified a", "deleted a", "added b"])
        await store.close()
    }

    @Test("Records of other kinds stay readable in the file")
    func othersInClear() async throws {
        let store = try await scratch.open()
        try await store.create(Widget("hunter2-first"))
        await store.close()
        #expect(
            try SealedSecret.files(below: try scratch.path, holding: texts).map { String($0.suffix(8)) } == ["store.db"]
        )
    }

    @Test("If former data cannot be removed from the file, the next opening removes it")
    func sweptLater() async throws {
        let options = try scratch.options()
        var store = try await scratch.open()
        try await store.create(SealedSecret.record("a", texts[0]))
        await store.close()
        let former = try #require(
            try SQLiteConnection(path: options.path, mode: .read)
                .first("SELECT document FROM records WHERE name = 'a'") { $0.bytes(0) })
        _ = try options.keys.rotate(at: .now)
        do {
            // A reader with an open transaction keeps the log from being emptied.
            let guest = try SQLiteConnection(path: options.path, mode: .read)
            try guest.execute("PRAGMA journal_mode; BEGIN; SELECT count(*) FROM records")
            store = try await scratch.open()
            #expect(store.sealing == SealingReport(rows: 2, isSwept: false))
            #expect(try await values(in: store) == ["a": texts[0]])
            await store.close()
        }
        store = try await scratch.open()
        #expect(store.sealing == SealingReport(rows: 0, isSwept: true))
        await store.close()
        #expect(try readFile(options.path).ranges(of: former).isEmpty)
    }

    /// Changes made to the rows of a closed store from outside.
    enum Tampering: String, CaseIterable {
        case swapped = "UPDATE records SET document = (SELECT document FROM records WHERE name = 'b') WHERE name = 'a'"
        case older = "UPDATE records SET document = (SELECT document FROM changes WHERE name = 'a') WHERE name = 'a'"
        case flipped = """
            UPDATE records SET document = CAST(
                substr(document, 1, 60) || iif(substr(document, 61, 1) = x'00', x'01', x'00') || substr(document, 62) AS BLOB)
            WHERE name = 'a'
            """
        case cut = "UPDATE records SET document = substr(document, 1, length(document) - 1) WHERE name = 'a'"
        case renamed = "UPDATE records SET name = 'c' WHERE name = 'b'; UPDATE records SET name = 'b' WHERE name = 'a'"
        case clear = """
            UPDATE records SET document = CAST('{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}' AS BLOB)
            WHERE name = 'a'
            """
    }

    @Test("A row that was changed from outside is refused, and the others can be read", arguments: Tampering.allCases)
    func tampered(_ tampering: Tampering) async throws {
        let options = try scratch.options()
        var store = try await scratch.open()
        try await store.create(SealedSecret.record("a", texts[0]))
        try await store.create(SealedSecret.record("b", texts[1]))
        try await store.update(SealedSecret.record("a", texts[2]))
        try await store.create(SealedSecret.record("d", texts[2]))
        await store.close()
        do {
            let connection = try SQLiteConnection(path: options.path, mode: .write)
            try connection.execute(tampering.rawValue)
        }
        if tampering == .clear {
            // An unencrypted row in an encrypted store was put there from outside; it must not be encrypted and
            // accepted.
            let error = await #expect(throws: StoreError.self) { _ = try await scratch.open() }
            #expect(error?.description.contains("is not encrypted") == true)
            return
        }
        store = try await scratch.open()
        let victim = SealedSecret.id(tampering == .renamed ? "b" : "a")
        let error = await #expect(throws: StoreError.self) { _ = try await store.get(victim) }
        guard case .corrupt(options.path, let reason)? = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(reason.contains("cannot be decrypted with key"))
        #expect(!reason.contains("hunter2"))
        #expect(try await text(SealedSecret.id("d"), in: store) == texts[2])
        await store.close()
    }

    @Test("A history entry that was copied to another row is refused")
    func tamperedHistory() async throws {
        let options = try scratch.options()
        var store = try await scratch.open()
        try await store.create(SealedSecret.record("a", texts[0]))
        try await store.create(SealedSecret.record("b", texts[1]))
        await store.close()
        do {
            let connection = try SQLiteConnection(path: options.path, mode: .write)
            try connection.execute(
                "UPDATE changes SET document = (SELECT document FROM changes WHERE name = 'b') WHERE name = 'a'")
        }
        store = try await scratch.open()
        var log = store.watch(StoreQuery(Secret.kind), from: .after(0)).makeAsyncIterator()
        await #expect(throws: StoreError.self) { _ = try await log.next() }
        await store.close()
    }
}
