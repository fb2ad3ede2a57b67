import Etcd
import TestSupport
import Testing

@testable import Replication

/// Writes that clients still make at the source after the cut-over.
struct LateWritesTests {
    /// A key at the source or the destination: its creation, its last change, its value and its lease.
    private static func key(_ created: Int64, _ changed: Int64, _ value: String, lease: Int64 = 0) -> KeyValue {
        KeyValue(key: [1], value: text(value), createRevision: created, modRevision: changed, lease: lease)
    }

    /// The cut-over was at revision 100 of the source and 50 of the destination, which had its own keys up to 10.
    private static let rule = LateWriteRule(frozen: 100, settled: 50, base: 10)

    @Test(
        "A late write is copied only over a key that no client of the destination has changed",
        arguments: [
            // The destination still has what was copied before the cut-over.
            (key(5, 101, "new"), key(20, 20, "old"), nil, .carry),
            // A client of the destination has written the key, even if it has an earlier value of the source again.
            (key(5, 101, "new"), key(20, 51, "old"), nil, .conflict),
            (key(5, 101, "new"), key(20, 51, "new"), nil, .same),
            // The destination has a late write that was copied earlier, at revision 60.
            (key(5, 102, "newer"), key(20, 60, "new"), .init(revision: 101, position: 60), .carry),
            (key(5, 102, "newer"), key(20, 61, "other"), .init(revision: 101, position: 60), .conflict),
            // A repeated run finds a write that it has copied, which a client has changed since.
            (key(5, 101, "new"), key(20, 61, "other"), .init(revision: 101, position: 60), .same),
            (key(5, 101, "new"), nil, .init(revision: 101, position: 60), .same),
            // Created late, and deleted by a client of the destination.
            (key(101, 101, "new"), nil, nil, .carry), (key(5, 101, "new"), nil, nil, .conflict),
            // The lease of the copy has ended because its client still uses the source.
            (key(5, 101, "new", lease: 7), nil, nil, .carry),
            // Not changed since the cut-over.
            (key(5, 100, "old"), key(20, 51, "other"), nil, .same),
            // A deletion that may be a clean-up is not copied.
            (nil, key(20, 20, "old"), nil, .conflict), (nil, key(20, 51, "other"), nil, .conflict),
            (nil, nil, nil, .same), (nil, key(20, 20, "old", lease: 7), nil, .same),
            (nil, key(60, 60, "new"), .init(revision: 101, position: 60), .conflict),
            // The source never had these.
            (nil, key(61, 61, "own"), .init(revision: 101, position: 60), .same),
            (nil, key(51, 51, "own"), nil, .same), (nil, key(9, 9, "own"), nil, .same),
        ] as [(KeyValue?, KeyValue?, LateWriteRule.Copied?, LateWriteRule.Decision)])
    func decision(
        source: KeyValue?, present: KeyValue?, copied: LateWriteRule.Copied?, decision: LateWriteRule.Decision
    ) {
        #expect(Self.rule.decide(source, present, copied) == decision)
    }

    @Test(
        "The deletion of a client is copied only if no client of the destination has changed the key",
        arguments: [
            (key(20, 20, "old"), nil, .carry), (key(20, 51, "other"), nil, .conflict), (nil, nil, .same),
            (key(60, 60, "late"), .init(revision: 101, position: 60), .carry),
            (key(60, 61, "other"), .init(revision: 101, position: 60), .conflict),
            // The holder of a lease may have moved, and the destination has keys of its own.
            (key(20, 20, "old", lease: 7), nil, .same), (key(9, 9, "own"), nil, .same),
            (key(51, 51, "own"), nil, .same),
            // A repeated run finds a deletion after which the key was written again.
            (key(62, 62, "again"), .init(revision: 103, position: 62), .same),
        ] as [(KeyValue?, LateWriteRule.Copied?, LateWriteRule.Decision)])
    func deletion(present: KeyValue?, copied: LateWriteRule.Copied?, decision: LateWriteRule.Decision) {
        #expect(Self.rule.decide(nil, present, copied, deletion: 102) == decision)
    }

    @Test(
        "Deletions take at most half of the moved keys",
        arguments: [(0, 1), (1, 1), (7, 3), (200, 100), (1_000_000, 100)] as [(Int64, Int)])
    func limit(movedKeys: Int64, limit: Int) {
        #expect(LateWriteRule.mostDeletions(of: movedKeys) == limit)
    }

    @Test("Only the single deletion of a revision, of a key without a lease, looks like that of a client")
    func changes() {
        var changes = LateChanges()
        changes.put(Self.key(5, 101, "leased", lease: 7))
        changes.delete([1], at: 102)
        changes.delete([2], at: 103)
        for key: UInt8 in [3, 4, 5] { changes.delete([key], at: 104) }
        changes.delete([6], at: 105)
        changes.delete(nil, at: 105)
        changes.delete([7], at: 106)
        changes.put(KeyValue(key: [7], value: [], createRevision: 107, modRevision: 107, lease: 0))
        #expect(changes.deletions == [[2]: 103])
        #expect(changes.states.count == 7)
    }

    @Test("Single deletions are copied, but no deletion of a range, and no clean-up key by key")
    func deletions() async throws {
        try await CopyEnds.with { ends in
            let (source, target) = (try ends.from().preferred, try ends.to().preferred)
            var start: Int64 = 0
            // Both clusters have the same history, as after an exact migration.
            for key in ["/a", "/b", "/c", "/range/1", "/range/2"] + (0..<5).map({ "/rest/\($0)" }) {
                try await target.put(key, "first")
                start = try await source.put(key, "first").header.revision
            }
            let late = LateWrites(
                source: try ends.from(), destination: try ends.to(), name: "move", selection: .everything,
                frozen: start, isCopy: false, movedKeys: 10)
            try await target.put("/b", "other")
            for key in ["/a", "/b", "/c"] { try await source.deleteRange(DeleteRangeRequest(.key(key))) }
            try await source.deleteRange(DeleteRangeRequest(.prefix("/range/")))
            let first = try await late.run(after: start)
            #expect(first.carried == 2 && first.conflicts == ["/b", "/range/1", "/range/2"].map(text))
            #expect(try await target.count(.prefix("/")) == 8)
            #expect(try await target.get(CopyState("move").deleted + text("/a"))?.valueText == "first")

            // A run is repeated after the key was made again.
            try await source.put("/c", "again")
            #expect(try await late.run(after: first.revision).carried == 1)
            let again = try await late.run(after: start)
            #expect(again.carried == 0 && again.conflicts == first.conflicts)
            #expect(try await target.get("/c")?.valueText == "again")

            for index in 0..<5 { try await source.deleteRange(DeleteRangeRequest(.key("/rest/\(index)"))) }
            let cleaned = try await late.run(after: again.revision)
            #expect(cleaned.carried == 0 && cleaned.conflictCount == 8)
            // The last key of a clean-up is not copied either.
            try await source.deleteRange(DeleteRangeRequest(.key("/c")))
            #expect(try await late.run(after: cleaned.revision).conflictCount == 9)
            #expect(try await target.count(.prefix("/")) == 9)
        }
    }

    @Test("Keys that the destination had before the migration win with the policy Keep")
    func kept() {
        var rule = Self.rule
        let (late, own) = (Self.key(5, 101, "new"), Self.key(9, 9, "own"))
        #expect(rule.decide(late, own, nil) == .carry)
        rule.keepsOwn = true
        #expect(rule.decide(late, own, nil) == .same)
    }

    @Test("A key that is no text is named in hexadecimal", arguments: [([97, 98], "ab"), ([255, 1], "0xff01")])
    func name(key: [UInt8], name: String) {
        #expect(LateWrites.name(of: key) == name)
    }

    @Test("A record gets only the beginning of a very long key, and no control character")
    func longName() {
        let key = [0x1B] + [UInt8](repeating: 97, count: 99_999)
        let label = "\\x1b" + String(repeating: "a", count: 599) + "… (100000 bytes)"
        #expect(LateWrites.name(of: key) == label)
        let difference = KeyspaceDifference(kind: .missing, key: key, sourceRevision: 2, targetRevision: 0)
        #expect(difference.description == label + ": missing at the destination (source revision 2)")
    }

    @Test("Late writes are copied once, and conflicts stay until both clusters agree, also after a compaction")
    func run() async throws {
        try await CopyEnds.with { ends in
            let (source, target) = (try ends.from().preferred, try ends.to().preferred)
            for key in ["kept", "changed", "both", "deleted"] { try await source.put("/a/\(key)", "first") }
            let start = try await source.put("/else", "x").header.revision
            let selection = try KeySelection([.init("/a/", target: "/b/")])
            let copy = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "move", selection: selection)
            let copying = Task {
                try await copy.run { _ in }
            }
            try await eventually("everything is copied") { try await target.get("/b/deleted") != nil }
            try await eventually("the copy follows") {
                try await target.get(CopyState("move").checkpoint)?.valueText.contains("following") ?? false
            }
            copying.cancel()
            _ = await copying.result

            let late = LateWrites(
                source: try ends.from(), destination: try ends.to(), name: "move", selection: selection, frozen: start,
                isCopy: true)
            #expect(try await late.run(after: start) == LateWrites.Report(revision: start))
            // The client of the destination returns to the value that the source had at the cut-over.
            for value in ["other", "first"] { try await target.put("/b/both", value) }
            try await source.put("/a/both", "late")
            for value in ["second", "third"] { try await source.put("/a/changed", value) }
            try await source.put("/a/made", "late")
            try await source.put("/a/deleted-too", "late")
            try await source.deleteRange(DeleteRangeRequest(.prefix("/a/deleted")))
            let last = try await source.put("/else", "y").header.revision
            let first = try await late.run(after: start)
            #expect(first.revision == last && first.carried == 2 && first.conflictCount == 2)
            #expect(first.conflicts == [text("/a/both"), text("/a/deleted")])
            #expect(try await target.get("/b/changed")?.valueText == "third")
            #expect(try await target.get("/b/made")?.valueText == "late")
            #expect(try await target.get("/b/both")?.valueText == "first")
            #expect(try await target.get("/b/deleted") != nil)

            // A run that was killed before its result was stored is repeated, after a client changed a copied write.
            try await target.put("/b/made", "moved on")
            let again = try await late.run(after: start)
            #expect(again.carried == 0 && again.conflicts == first.conflicts)
            #expect(try await target.get("/b/made")?.valueText == "moved on")

            try await source.put("/a/both", "first")
            try await target.deleteRange(DeleteRangeRequest(.key("/b/deleted")))
            #expect(try await late.run(after: last).conflictCount == 0)

            try await source.put("/a/kept", "late")
            try await source.deleteRange(DeleteRangeRequest(.key("/a/changed")))
            let head = try await source.put("/a/made", "late again").header.revision
            try await source.compact(at: head)
            let compacted = try await late.run(after: last)
            #expect(compacted.revision == head && compacted.carried == 1)
            #expect(compacted.conflicts == [text("/a/changed"), text("/a/made")])
            #expect(try await target.get("/b/kept")?.valueText == "late")

            // What is removed from the source is no conflict.
            try await target.put("/b/made", "late again")
            try await target.deleteRange(DeleteRangeRequest(.key("/b/changed")))
            #expect(try await late.run(after: head).conflictCount == 0)
            try await late.beginRemoval()
            try await source.deleteRange(DeleteRangeRequest(.prefix("/a/")))
            #expect(try await late.run(after: head).conflictCount == 0)
            #expect(try await target.get("/b/kept")?.valueText == "late")
        }
    }

    @Test("A late write reaches the destination while the run waits")
    func waits() async throws {
        try await CopyEnds.with { ends in
            let (source, target) = (try ends.from().preferred, try ends.to().preferred)
            // Both clusters have the same history, as after an exact migration.
            _ = try await target.put("a", "1")
            let start = try await source.put("a", "1").header.revision
            let late = LateWrites(
                source: try ends.from(), destination: try ends.to(), name: "move", selection: .everything,
                frozen: start, isCopy: false)
            async let report = late.run(after: start, for: .seconds(60))
            try await source.put("a", "2")
            try await eventually("the destination has the late write") { try await target.get("a")?.valueText == "2" }
            // It ends soon after the first write.
            #expect(try await report.carried == 1)
        }
    }
}
