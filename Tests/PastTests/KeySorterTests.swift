import Etcd
import Model
import TestSupport
import Testing

@testable import Past

/// The tables of the sorter, beside a dictionary that got the same events.
struct KeySorterTests {
    private static func add(_ write: KeyValue, to sorter: inout KeySorter) {
        write.key.withUnsafeBytes { key in
            write.value.withUnsafeBytes { value in
                let event = PastEvent(
                    key: key, value: value, revision: write.modRevision, version: write.version,
                    createRevision: write.createRevision, lease: write.lease, time: nil)
                sorter.add(event, keepsValue: true)
            }
        }
    }

    private static func rows(of table: PastTable, from start: [UInt8] = []) throws -> [(KeyValue, Int)] {
        var (cursor, rows) = (try PastTable.Cursor(table, from: start), [(KeyValue, Int)]())
        while let row = cursor.withRow({ ($0.stored, $0.trace.writes) }) {
            rows.append(row)
            try cursor.advance()
        }
        return rows
    }

    @Test(
        "Every budget gives each key once, in order, with its last write",
        arguments: [100, 2000, 40_000, 1 << 20], [false, true])
    func random(budget: Int, isState: Bool) throws {
        let directory = try TemporaryDirectory(holdsMembers: false)
        var random = SeededRandom(seed: TestSeed.of("the sorter, \(budget)"))
        var sorter = KeySorter(for: isState ? .state : .changes, budget: budget, scratch: .init(in: directory.path))
        var wanted: [[UInt8]: (KeyValue, Int)] = [:]
        for revision: Int64 in 2..<1500 {
            let key = (0..<Int.random(in: 1...5, using: &random)).map { _ in
                [0, 0x61, 0xFF][Int.random(in: 0..<3, using: &random)] as UInt8
            }
            let (version, writes) = (wanted[key]?.0.version ?? 0, wanted[key]?.1 ?? 0)
            let isDeleted = version > 0 && Int.random(in: 0..<3, using: &random) == 0
            let value = [UInt8](repeating: UInt8(revision % 256), count: isDeleted ? 0 : Int(revision * 7 % 300))
            let write = KeyValue(key: key, value: value, modRevision: revision, version: isDeleted ? 0 : version + 1)
            Self.add(write, to: &sorter)
            wanted[key] = (write, writes + (isDeleted ? 0 : 1))
        }
        let table = try sorter.finish()
        let all = wanted.values.filter { !isState || $0.0.version > 0 }.sorted { $0.0.key.precedes($1.0.key) }
        for start in [[], [0x61], [0x61, 1], all[all.count / 3].0.key, [UInt8](repeating: 0xFF, count: 6)] {
            let (found, rest) = (try Self.rows(of: table, from: start), all.filter { !$0.0.key.precedes(start) })
            #expect(found.map(\.0) == rest.map(\.0))
            #expect(isState || found.map(\.1) == rest.map(\.1))
        }
        #expect(table.count == all.count && table.heldBytes <= budget && directoryEntries(directory.path).isEmpty)
    }

    @Test("The versions of one key need no disk, and a disk without room gives no table", arguments: [1, 5000])
    func room(keys: Int64) throws {
        let full = PastReader.Scratch(in: "/nonexistent") { _ in throw TestSupportError("no room") }
        var sorter = KeySorter(for: .state, budget: 20_000, scratch: full)
        for revision: Int64 in 1...5000 {
            let key = Array("\(revision % keys)".utf8)
            Self.add(KeyValue(key: key, value: [1], modRevision: revision, version: 1), to: &sorter)
        }
        if keys == 1 {
            #expect(try Self.rows(of: sorter.finish()).map(\.0.modRevision) == [5000])
        } else {
            #expect(throws: TestSupportError.self) { try sorter.finish() }
        }
    }
}
