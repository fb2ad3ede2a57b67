import Archive
import Etcd
import Model
import Past
import TestSupport
import Testing

/// Compares the past in backups and the change log with what the member itself says about its revisions.
@Suite(.timeLimit(.minutes(10)))
struct PastReaderTests {
    @Test(
        "Many keys count with all that the plan of their restore needs",
        arguments: [(0, 0), (1, 200), (65_000, 13_000_000), (65_001, 13_000_700), (500_000, 317_500_000)])
    func countedSize(keys: Int, overhead: Int) {
        #expect(PastContent.size(of: keys, bytes: 45) == overhead + 45)
    }

    @Test(
        "Keys, values, directories and changes of a random workload equal those of the member",
        arguments: [false, true])
    func randomWorkload(isSealed: Bool) async throws {
        try await RecordedCluster.run(isSealed: isSealed) { cluster in
            var random = SeededRandom(seed: TestSeed.of("the past, \(isSealed)"))
            let lease = try await cluster.client.leaseGrant(timeToLive: .seconds(5000)).id
            try await cluster.client.put(Array("/leased".utf8), [], lease: .id(lease))
            let first = try await work(cluster, &random)
            try await cluster.backUp(as: "first")
            let second = try await work(cluster, &random)
            try await cluster.backUp(as: "second")
            let last = try await work(cluster, &random)
            // Segments overlap, and begin before a backup.
            for after in stride(from: first - 2, to: last, by: 6) {
                try await cluster.record(after: after, through: min(after + 8, last))
            }
            let reader = cluster.reader(window: 1500)
            let revisions =
                [first - 3, first, second, last] + (0..<3).map { _ in .random(in: first...last, using: &random) }
            var states: [Int64: [KeyValue]] = [:]
            for (number, revision) in revisions.enumerated() {
                let wanted = try await cluster.client.range(RangeRequest(.all, revision: revision)).keyValues
                let time = RecordedCluster.time(of: revision)
                let point = number.isMultiple(of: 2) ? PastPoint(revision: revision) : PastPoint(time: time)
                try await compare(wanted, at: point, revision, reader, cluster.place)
                states[revision] = wanted
            }
            let (since, until) = (min(revisions[4], revisions[5]), max(revisions[4], revisions[5]))
            for (since, until) in [(first, last), (since, until)] {
                try await compare(states[since] ?? [], states[until] ?? [], (since, until), reader, cluster.place)
            }
            #expect(directoryEntries("\(cluster.directory)/scratch").isEmpty)
        }
    }

    @Test("Reads and restores give the same states during and after a merge")
    func merged() async throws {
        try await RecordedCluster.run(isSealed: true) { cluster in
            var random = SeededRandom(seed: TestSeed.of("the merged past"))
            let lease = try await cluster.client.leaseGrant(timeToLive: .seconds(5000)).id
            try await cluster.client.put(Array("/leased".utf8), [], lease: .id(lease))
            let first = try await cluster.backUp(as: "first")
            let last = try await work(cluster, &random)
            for after in stride(from: first, to: last, by: 4) {
                try await cluster.record(after: after, through: min(after + 4, last))
            }
            let (place, reader, revision) = (cluster.place, cluster.reader(), first + 10)
            let wanted = try await cluster.client.range(RangeRequest(.all, revision: revision)).keyValues
            let points = [PastPoint(revision: revision), PastPoint(time: RecordedCluster.time(of: revision))]
            // This reader keeps the listing with the parts.
            _ = try await reader.content(of: [.all], at: points[0], in: place, limit: 1 << 20) { _ in true }
            let merger = LogMerger(of: place.cluster, in: place.storage, keys: place.trust.keys)
            let states = StoredStates(place.reader)
            let before = try await StateFile.write(
                states.feed(at: points[1]), to: "\(cluster.directory)/before", isSnapshot: false)
            var received = 0
            try await states.feed(at: points[1])(
                false,
                { part in
                    guard case .segment = part else { return }
                    received += 1
                    let parts = try await merger.list().map(\.name)
                    guard let proof = try await merger.merge(parts).proof else { return }
                    try await merger.release(parts, of: proof.name, digest: proof.digest)
                })
            #expect(received == 4)
            #expect(try await merger.list().map(\.isMerged) == [true])
            let after = try await StateFile.write(
                states.feed(at: points[1]), to: "\(cluster.directory)/after", isSnapshot: false)
            #expect(after.summary == before.summary)
            for point in points { try await compare(wanted, at: point, revision, reader, place) }
        }
    }

    private func work(_ cluster: RecordedCluster, _ random: inout SeededRandom) async throws -> Int64 {
        for step in 0..<25 {
            let keys = Set((0..<3).map { _ in Int.random(in: 0..<30, using: &random) }).sorted().map { number in
                Array((number < 6 ? "/\(number)" : "/\(number % 4)/\(number)").utf8) + (number == 7 ? [0xFF] : [])
            }
            if step % 3 == 2 {
                try await cluster.client.delete(.prefix(keys[0]))
            } else {
                let value = Array("\(random.next())".utf8)
                try await cluster.client.commit(Transaction(then: keys.map { .put(PutRequest($0, value)) }))
            }
        }
        return try await cluster.client.latestRevision()
    }

    private func compare(
        _ wanted: [KeyValue], at point: PastPoint, _ revision: Int64, _ reader: PastReader, _ place: PastPlace
    ) async throws {
        let content = try await reader.content(of: [.all], at: point, in: place, limit: 1 << 20) { _ in true }
        #expect(content.keys == wanted && content.source.revision == revision, "\(point)")
        for delimiter in [nil, UInt8(ascii: "/")] {
            var query = RecordedCluster.query("/", limit: 4)
            query.delimiter = delimiter
            var (keys, counts): ([KeyEntry], [(key: [UInt8], value: Int)]) = ([], [])
            var page = KeyPage()
            repeat {
                page = try await reader.page(query, at: page.source?.point ?? point, in: place)
                keys += page.keys
                counts += page.directories.map { ($0.prefix.bytes, $0.count ?? 0) }
                query.after = (page.next ?? page.keys.last?.key)?.bytes
            } while page.hasMore
            #expect(keys == wanted.filter { query.directory(of: $0.key) == nil }.map(KeyEntry.init))
            let directories = Dictionary(
                wanted.compactMap { query.directory(of: $0.key).map { ($0, 1) } }, uniquingKeysWith: +)
            #expect(Dictionary(counts, uniquingKeysWith: +) == directories)
        }
        for key in (0..<6).map({ "/\($0)" }) {
            if let write = wanted.first(where: { $0.key == Array(key.utf8) }) {
                let found = try await reader.value(RecordedCluster.query(key), at: point, in: place)
                #expect(found.value == write.value && found.entry == KeyEntry(write))
            } else {
                await expectRefusal("does not exist at revision \(revision)") {
                    try await reader.value(RecordedCluster.query(key), at: point, in: place)
                }
            }
        }
    }

    private func compare(
        _ before: [KeyValue], _ after: [KeyValue], _ span: (Int64, Int64), _ reader: PastReader, _ place: PastPlace
    ) async throws {
        var query = ChangeQuery()
        (query.since.time, query.until.revision) = (RecordedCluster.time(of: span.0), span.1)
        (query.keys.limit, query.readsValues) = (10, true)
        var listed: [[UInt8]] = []
        var answer = StoredChanges()
        repeat {
            answer = try await reader.changes(query, in: place)
            for change in answer.page.changes {
                let old = before.first { $0.key == change.key.bytes }
                let new = after.first { $0.key == change.key.bytes }
                let wanted: ChangedKey.Change =
                    switch (old, new) {
                    case (nil, nil): .transient
                    case (nil, _): .created
                    case (_, nil): .deleted
                    default: old?.createRevision == new?.createRevision ? .changed : .recreated
                    }
                #expect(change.change == wanted && change.time == RecordedCluster.time(of: change.revision))
                #expect(answer.before[change.key] == old?.value && answer.after[change.key] == new?.value)
                if wanted != .transient { listed.append(change.key.bytes) }
            }
            query.keys.after = answer.page.changes.last?.key.bytes
        } while answer.page.hasMore
        let differing = Set(Set(before).symmetricDifference(after).map(\.key))
        #expect(listed == differing.sorted { $0.lexicographicallyPrecedes($1) })
    }

    @Test("An answer says when its backup is in doubt, and when its revision was used twice")
    func warnings() async throws {
        try await RecordedCluster.run(isSealed: false) { cluster in
            for number in 2...4 { try await cluster.put("a", "at \(number)") }
            try await cluster.backUp(as: "first") { $0.doubt = "made from an accused member" }
            let history = try await cluster.reader().history(
                RecordedCluster.query("a", limit: 9), continuing: nil, in: cluster.place)
            #expect(history.historyEnd.contains("up to revision 4 are from the backup first, which was made from"))

            try await cluster.put("a", "at 5")
            try await cluster.backUp(as: "second") {
                $0.replaced = BackupManifest.Replaced()
                $0.replaced?.backups = 4
            }
            var warns: [Bool?] = []
            for point in [PastPoint(revision: 4), PastPoint(revision: 4, backup: "first"), PastPoint(revision: 5)] {
                let answer = try await cluster.reader().value(RecordedCluster.query("a"), at: point, in: cluster.place)
                warns.append(answer.source?.warnings.contains { $0.contains("used twice") })
            }
            #expect(warns == [true, false, false])
        }
    }

    @Test("A history passes compactions, deletions and a gap; what is not stored is refused with the reason")
    func gaps() async throws {
        try await RecordedCluster.run(isSealed: true) { cluster in
            let (client, place, time) = (cluster.client, cluster.place, RecordedCluster.time(of:))
            for number in 2...4 { try await cluster.put("a", "at \(number)") }
            try await client.compact(at: 3, isPhysical: true)
            try await cluster.backUp(as: "first")
            try await client.delete(.key("a"))
            for number in 6...9 { try await cluster.put("a", "at \(number)") }
            try await cluster.record(after: 4, through: 6)
            try await client.compact(at: 9, isPhysical: true)
            try await cluster.backUp(as: "second")
            try await client.delete(.key("a"))
            try await cluster.record(after: 9, through: 10)
            let reader = cluster.reader()
            func value(_ point: PastPoint) async throws -> String {
                String(
                    decoding: try await reader.value(RecordedCluster.query("a"), at: point, in: place).value,
                    as: UTF8.self)
            }

            let whole = try await reader.history(RecordedCluster.query("a", limit: 50), continuing: nil, in: place)
            #expect(whole.history.map(\.modRevision) == [10, 9, 6, 5, 4, 3])
            #expect(whole.history.filter(\.isDeleted).map(\.time) == [time(10), time(5)])
            #expect(whole.deleteRevision == 10 && whole.value == Array("at 9".utf8))
            #expect(whole.historyEnd.contains("revisions 7 to 8 are not stored; changes before revision 3"))
            let part = try await reader.value(
                RecordedCluster.query("a", limit: 1), at: PastPoint(revision: 6), in: place)
            #expect(part.history.map(\.time) == [time(6), time(5)] && part.historyEnd.hasSuffix("--at-revision 5"))

            #expect(try await value(PastPoint(revision: 3)) == "at 3")
            #expect(try await value(PastPoint(backup: "second")) == "at 9")
            #expect(try await value(PastPoint(time: time(6), backup: "first")) == "at 6")
            let refused: [(PastPoint, String)] = [
                (PastPoint(revision: 8), "revisions 3 to 6, 9 to 10, not revision 8"),
                (PastPoint(revision: 9, backup: "first"), "revisions 3 to 6, not 9"),
                (PastPoint(time: time(7)), "continues at revision 10 after a gap"),
                (PastPoint(time: time(7)), "use revision 6, or the backup second"),
                (PastPoint(time: time(11)), "the change log ends at revision 10"),
                (PastPoint(time: time(3)), "the oldest one has revision 4"),
                (PastPoint(time: .now + .seconds(86_400)), "is in the future"),
                (PastPoint(backup: "third"), "no backup \"third\""),
            ]
            for (point, words) in refused { await expectRefusal(words) { try await value(point) } }
            var changes = ChangeQuery()
            changes.since.revision = 4
            await expectRefusal(
                "7 to 9 are not stored; list the others with --until-revision 6 and with --since-revision 9"
            ) {
                try await reader.changes(changes, in: place)
            }
            await expectRefusal("select fewer keys") {
                try await cluster.put("b", "")
                try await cluster.put("c", "")
                try await cluster.record(after: 10, through: 12)
                return try await reader.content(of: [.all], at: PastPoint(), in: place, limit: 100) { _ in true }
            }

            // The cluster confirms that nothing has changed since the end of the log.
            var idle = place
            idle.presentRevision = { 12 }
            let page = try await reader.page(RecordedCluster.query("", limit: 9), at: PastPoint(time: .now), in: idle)
            #expect(page.revision == 12 && page.keys.count == 2)

            // The clock is set back over the time of revision 13.
            for _ in 13...15 { try await cluster.put("a", "late") }
            try await cluster.record(after: 12, through: 15) { time($0 == 14 ? 100 : 13) }
            await expectRefusal("can mean revision 13 or revision 15") { try await value(PastPoint(time: time(50))) }
        }
    }

    @Test(
        "A backup that has just overtaken the log makes no gap",
        arguments: [PastPoint(), PastPoint(revision: 3), PastPoint(time: RecordedCluster.time(of: 3))])
    func overtaken(until: PastPoint) async throws {
        try await RecordedCluster.run(isSealed: false) { cluster in
            try await cluster.put("a", "1")
            try await cluster.backUp(as: "first")
            try await cluster.put("b", "2")
            try await cluster.backUp(as: "second") { ($0.started, $0.finished) = (.now, .now) }
            var (place, query) = (cluster.place, ChangeQuery())
            place.patience = .seconds(120)
            // The segment arrives after the reader has listed the storage.
            place.presentRevision = {
                try? await cluster.record(after: 2, through: 3)
                return 3
            }
            (query.since.revision, query.until) = (2, until)
            #expect(try await cluster.reader().changes(query, in: place).page.changes.map(\.revision) == [3])
        }
    }

    @Test(
        "A damaged backup, a damaged segment, a missing key and a full disk give no answer", arguments: [false, true])
    func damage(isSealed: Bool) async throws {
        try await RecordedCluster.run(isSealed: isSealed) { cluster in
            try await cluster.put("a", "1")
            try await cluster.backUp(as: "first")
            try await cluster.record(after: 2, through: try await cluster.put("b", "2"))
            func read(_ key: String, in place: PastPlace, by reader: PastReader = cluster.reader()) async throws
                -> StoredKey
            {
                try await reader.value(
                    RecordedCluster.query(key), at: PastPoint(revision: key == "a" ? 2 : 3), in: place)
            }
            if isSealed {
                let keyless = PastPlace(RecordedCluster.id, in: cluster.place.storage, keys: nil)
                for key in ["a", "b"] { await expectRefusal("\"k1\"") { try await read(key, in: keyless) } }
                let full = PastReader.Scratch(in: cluster.directory) { _ in throw TestSupportError("no room") }
                await expectRefusal("no room") { try await read("a", in: cluster.place, by: PastReader(scratch: full)) }
            }
            let data = try #require(directoryEntries("\(cluster.stored)/first").first { $0.hasPrefix("snapshot") })
            try flipBit(inTheMiddleOf: "\(cluster.stored)/first/\(data)")
            await expectRefusal("SHA-256") { try await read("a", in: cluster.place) }
            #expect(try await read("b", in: cluster.place).value == Array("2".utf8))
            let segment = try #require(directoryEntries("\(cluster.stored)/log").first)
            try flipBit(inTheMiddleOf: "\(cluster.stored)/log/\(segment)")
            await expectRefusal("of the change log") { try await read("b", in: cluster.place) }
        }
    }

    @Test(
        "A bad newest backup is passed by with a warning if the log replaces it, and gives no older state if not",
        arguments: ["wrong byte", "cut data", "bad manifest"])
    func badNewest(harm: String) async throws {
        try await RecordedCluster.run(isSealed: false) { cluster in
            // The names have the times of the revisions 2 and 3.
            let (older, newest) = ("20231114221322-older", "20231114221323-newest")
            try await cluster.put("a", "old")
            try await cluster.backUp(as: older)
            try await cluster.put("a", "new")
            try await cluster.backUp(as: newest)
            let file = "\(cluster.stored)/\(newest)/\(harm == "bad manifest" ? "manifest.json" : "snapshot.db")"
            if harm == "wrong byte" { try flipBit(inTheMiddleOf: file) } else { try writeTextFile(file, "{") }
            func read(_ point: PastPoint, in place: PastPlace = cluster.place) async throws -> PastContent {
                try await cluster.reader().content(of: [.key("a")], at: point, in: place, limit: 1 << 20) { _ in true }
            }
            let points = [PastPoint(), PastPoint(revision: 3), PastPoint(time: RecordedCluster.time(of: 3))]
            for point in points { await expectRefusal(newest) { try await read(point) } }

            for _ in 4...5 { try await cluster.put("b", "") }
            try await cluster.record(after: 2, through: 5)
            for point in points {
                let content = try await read(point)
                #expect(content.keys.map(\.value) == [Array("new".utf8)] && content.source.backup == older)
                #expect(content.source.warnings.contains { $0.contains(newest) })
            }
            await expectRefusal("does not exist at revision 5") {
                try await cluster.reader().value(RecordedCluster.query("c"), at: PastPoint(), in: cluster.place)
            }
            var shortened = cluster.place
            shortened.reader.catalog.recorded = { _ in
                var recorded = RecordedHistory()
                recorded.storedRevision = 6
                return recorded
            }
            await expectRefusal("has held revision 6") { try await read(PastPoint(), in: shortened) }
        }
    }
}
