import TestSupport
import Testing

@testable import Etcd

/// Profiles and comparisons of databases with random histories, against their definition in its simplest form.
struct KeyspaceProfileTests {
    typealias Record = SyntheticDatabase.Record

    private static let places: [(prefix: String, namespace: String)] = [
        ("/registry/pods/", "a/"), ("/registry/pods/", "b/"), ("/registry/nodes/", ""),
        ("/registry/apps.example.com/jobs/", "a/"), ("/registry/services/specs/", "a/"), ("", ""), ("/app/users/", ""),
        ("/app/", ""),
    ]

    @Test("Prefixes, largest and most written keys, cold data and totals follow from the newest versions")
    func profile() async throws {
        try await withHistories { random, history, folder in
            let (cold, count) = (Int64.random(in: 0...100, using: &random), Int.random(in: 0...9, using: &random))
            let (summary, profile) = try folder.database(history).profile(
                ProfileRequest(grouping: .kubernetes, keyCount: count, coldRevision: cold))
            let live = Self.live(history)
            #expect(summary.liveKeys == live.count && summary.records == history.count)
            #expect(profile.total.keys == live.count && profile.total.records == history.count)
            #expect(profile.total.bytes == live.reduce(0) { $0 + $1.size })
            let old = live.filter { $0.main <= cold }
            #expect(profile.coldKeys == old.count && profile.total.coldBytes == old.reduce(0) { $0 + $1.size })
            #expect(profile.largest.map(\.bytes) == Array(live.map(\.size).sorted(by: >).prefix(count)))
            #expect(profile.mostWritten.map(\.version) == Array(live.map(\.version).sorted(by: >).prefix(count)))
            for (found, length) in [(profile.prefixes, 0), (profile.namespaces, 1)] {
                for prefix in found {
                    let name = String(decoding: prefix.name, as: UTF8.self)
                    let own = live.filter { record in
                        let place = Self.places[Self.place(of: record.key)]
                        return length == 0
                            ? place.prefix == name : !place.namespace.isEmpty && place.prefix + place.namespace == name
                    }
                    #expect(prefix.keys == own.count && prefix.bytes == own.reduce(0) { $0 + $1.size }, "\(name)")
                }
            }
        }
    }

    @Test("One changed value is found with its key, whether it is the newest version or not")
    func changedValue() async throws {
        try await withHistories { random, history, folder in
            let candidates = history.indices.filter { !history[$0].isTombstone }
            guard let index = candidates.randomElement(using: &random), let latest = history.last?.main else { return }
            var other = history
            other[index].value += "!"
            let divergence = try folder.database(history).divergence(
                from: folder.database(other), at: latest, limit: 10)
            let isNewest = Self.live(history).contains { $0.main == history[index].main }
            #expect(divergence.count == 1)
            #expect(divergence.keys.map { String(decoding: $0.key, as: UTF8.self) } == [history[index].key])
            #expect(divergence.keys.first?.isValueEqual == !isNewest)
        }
    }

    @Test("Members do not differ because one of them has removed compacted records and the other has not")
    func compaction() async throws {
        try await withHistories { random, history, folder in
            guard let latest = history.last?.main else { return }
            let compact = Int64.random(in: 2...latest, using: &random)
            let kept = Set(Self.live(history.filter { $0.main <= compact }).map(\.name))
            let rest = history.filter { $0.main > compact || kept.contains($0.name) }
            guard !Self.live(history).isEmpty else { return }
            let (waiting, done) = (
                try folder.database(history, compacted: compact), try folder.database(rest, compacted: compact)
            )
            #expect(try waiting.divergence(from: done, at: latest, limit: 10) == KeyspaceDivergence())
            #expect(try waiting.summary(tombstones: .skipped).hash == done.summary(tombstones: .skipped).hash)
        }
    }

    @Test("A member that lost a write lacks its key; later keys have only other revisions")
    func lostWrite() async throws {
        let keys = ["a", "b", "lost", "c", "d"]
        func records(_ keys: [String]) -> [Record] {
            keys.enumerated().map { index, key in
                Record(main: Int64(index + 2), key: key, create: Int64(index + 2), version: 1, value: "value of \(key)")
            }
        }
        try await withTemporaryDirectory { path in
            let folder = Folder(path: path)
            let bad = try folder.database(records(keys.filter { $0 != "lost" }))
            let good = try folder.database(records(keys))
            let divergence = try bad.divergence(from: good, at: 5, limit: 10)
            #expect(divergence.keys.map { String(decoding: $0.key, as: UTF8.self) } == ["lost", "c", "d"])
            #expect(divergence.keys.map(\.isValueEqual) == [false, true, true])
            #expect(divergence.keys.first?.revision == nil && divergence.keys.first?.otherRevision == 4)
        }
    }

    // MARK: Histories

    private static func place(of key: String) -> Int { Int(key.split(separator: "-").last ?? "") ?? 0 }

    private static func live(_ history: [Record]) -> [Record] {
        var live: [String: Record] = [:]
        for record in history { live[record.key] = record.isTombstone ? nil : record }
        return Array(live.values)
    }

    /// Writes and deletions of up to 40 keys, one for each revision.
    private static func history(_ random: inout SeededRandom) -> [Record] {
        var live: [String: Record] = [:]
        return (2...Int64.random(in: 2...200, using: &random)).map { main in
            let place = Int.random(in: places.indices, using: &random)
            let name = "k\(Int.random(in: 0..<5, using: &random))-\(place)"
            let key = places[place].prefix + places[place].namespace + name
            let old = live[key]
            if old != nil, Int.random(in: 0..<3, using: &random) == 0 {
                live[key] = nil
                return Record(main: main, isTombstone: true, key: key)
            }
            let value = String(repeating: "v", count: Int.random(in: 0...40, using: &random))
            let record = Record(
                main: main, key: key, create: old?.create ?? main, version: (old?.version ?? 0) + 1, value: value)
            live[key] = record
            return record
        }
    }

    /// Writes databases of these tests.
    private struct Folder {
        let path: String

        /// Writes a database with these records and this compact revision, and opens it.
        func database(_ records: [Record], compacted: Int64? = nil) throws -> DatabaseFile {
            let place = "\(path)/\(uniqueName())"
            try writeFile(SyntheticDatabase(records: records, scheduledCompact: compacted).bytes, to: place)
            return try DatabaseFile(path: place)
        }
    }

    private func withHistories(_ body: (inout SeededRandom, [Record], Folder) throws -> Void) async throws {
        try await withTemporaryDirectory { path in
            for seed in 0..<60 {
                var random = SeededRandom(seed: UInt64(seed))
                try body(&random, Self.history(&random), Folder(path: path))
            }
        }
    }
}

extension SyntheticDatabase.Record {
    fileprivate var size: Int { key.utf8.count + value.utf8.count }
}
