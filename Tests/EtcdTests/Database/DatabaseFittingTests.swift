import Glibc
import Model
import TestSupport
import Testing
import Transport

@testable import Etcd

/// Databases with more history than their quota has room for.
@Suite(.timeLimit(.minutes(10)))
struct DatabaseFittingTests {
    private static let quota = DatabaseQuota(ByteCount(1 << 20))

    /// Writes a snapshot in which each round rewrites all keys, and whose last revision deletes the first key.
    private static func write(keys: Int, rounds: Int, size: Int, lease: Int64 = 0, to path: String) throws -> (
        summary: DatabaseSummary, warnings: [String]
    ) {
        var content = SystemContent.empty
        // A member with the ID 1 has the alarm NOSPACE.
        content.buckets["alarm"] = [[8, 1, 16, 1]: []]
        try content.writeWithoutKeys(to: "\(path).empty")
        let last = Int64(rounds) + 2
        var replay = try DatabaseReplay(of: try DatabaseFile(path: "\(path).empty"), at: last, to: path)
        for revision in 2..<last {
            let events = (0..<keys).map { number in
                var pair = KeyValue(key: bytes("key-\(number)"))
                pair.value = [UInt8](repeating: UInt8(truncatingIfNeeded: revision), count: size)
                (pair.createRevision, pair.modRevision, pair.version, pair.lease) = (2, revision, revision - 1, lease)
                return WatchEvent(kind: .put, keyValue: pair)
            }
            try replay.add(RevisionChange(revision: revision, events: events))
        }
        try replay.add(
            RevisionChange(revision: last, events: [WatchEvent(kind: .delete, keyValue: KeyValue(key: bytes("key-0")))])
        )
        let warnings = replay.warnings()
        _ = try replay.finish()
        return (try DatabaseFile(path: path).summary(), warnings)
    }

    @Test(
        "A member takes a write under its quota, and has the figures of the file",
        arguments: RealEtcd.availableVersions, [0, 1_000_000] as [Int64])
    func serves(version: RealEtcd.Version, bump: Int64) async throws {
        try await withRealEtcd(version: version, quota: Int(Self.quota.size.bytes)) {
            etcd in
            let path = "\(etcd.scratchDirectory)/churn.db"
            let whole = try Self.write(keys: 10, rounds: 30, size: 10_000, to: path).summary
            let outcome = try DatabaseFitting(
                bump: bump, quota: Self.quota, tombstones: TombstoneRule(etcdVersion: version.number)
            ).apply(to: path, whole, isSnapshot: true)
            #expect(outcome.summary.records == (bump == 0 ? 10 : 9) && outcome.warnings.count == (bump == 0 ? 1 : 0))

            try await etcd.stop(0)
            rename(etcd.members[0].dataDirectory, "\(etcd.members[0].dataDirectory)-old")
            try await etcd.restore(path)
            try await etcd.restart(0)
            let client = try etcd.client()
            let hash = try await client.hashKV(revision: whole.revision + bump)
            #expect(hash.hash == outcome.summary.hash.hash && hash.compactRevision == whole.revision + bump)
            #expect(try await client.count(.all) == 9)
            #expect(try await client.get("key-3")?.version == 30)
            #expect(try await client.put("after", "the restore").header.revision == whole.revision + bump + 1)
        }
    }

    @Test(
        "History stays while it has room and the revision is not raised",
        arguments: [
            (keys: 10, rounds: 5, bump: 0, records: 51, fits: true), (10, 5, 7, 9, true), (10, 30, 0, 10, true),
            (1, 200, 0, 1, true), (1, 200, 7, 0, true), (200, 2, 0, 200, false),
        ] as [(keys: Int, rounds: Int, bump: Int64, records: Int, fits: Bool)])
    func history(row: (keys: Int, rounds: Int, bump: Int64, records: Int, fits: Bool)) throws {
        let directory = try TemporaryDirectory("fitting")
        let path = directory.file("db")
        let whole = try Self.write(keys: row.keys, rounds: row.rounds, size: 10_000, to: path).summary
        let figures = try DatabaseFitting(bump: row.bump, quota: Self.quota).apply(to: path, whole, isSnapshot: true)
            .summary
        let file = try DatabaseFile(path: path)
        try file.verifyTrailer()
        let found = try file.summary()
        #expect(found.records == row.records && found.revision == whole.revision + row.bump && found.alarms == [])
        #expect(found.hash == figures.hash && found.byteCount == figures.byteCount)
        #expect((Self.quota.obstacle(at: Int64(found.byteCount)) == nil) == row.fits)
    }

    @Test("Values of any size fill their pages", arguments: [100, 1400, 2100, 4200, 9000])
    func pages(size: Int) throws {
        let directory = try TemporaryDirectory("pages")
        let summary = try Self.write(keys: 400, rounds: 1, size: size, to: directory.file("db")).summary
        #expect(summary.byteCount < 400 * (size + 60) * 11 / 10 + (48 << 10))
    }

    @Test("A guessed time to live is reported")
    func guess() throws {
        let directory = try TemporaryDirectory("guess")
        let path = directory.file("db")
        let warnings = try Self.write(keys: 3, rounds: 2, size: 1, lease: 0xabc, to: path).warnings
        #expect(
            warnings.count == 1
                && warnings.allSatisfy { $0.contains("of 1 lease was not recorded") && $0.contains("(abc)") })
        #expect(try DatabaseFile(path: path).leases() == [0xabc: 3600])
    }
}
