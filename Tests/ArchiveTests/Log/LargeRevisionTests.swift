import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

/// Revisions that are larger than a part of a watch message, or than a usual segment.
@Suite(.timeLimit(.minutes(20)))
struct LargeRevisionTests {
    private static let versions = [RealEtcd.Version.v3_4, .v3_5_30, .v3_6, .v3_7].filter(RealEtcd.isAvailable)

    /// Writes keys of 250 bytes, or a million short ones in the soak, and returns their number.
    private static func fill(_ source: LogSource) async throws -> Int {
        let count = Soak.isLong ? 1_000_000 : 10_000
        let padding = String(repeating: "x", count: Soak.isLong ? 0 : 240)
        try await EtcdEndpoints(source.client).bulkWrite { writer in
            for number in 0..<count { try await writer.put(Array("/c/\(number)\(padding)".utf8), [1]) }
        }
        return count
    }

    @Test("The states before and after a mass deletion can be restored", arguments: versions)
    func massDeletion(version: RealEtcd.Version) async throws {
        try await withLogSource(version: version) { source in
            _ = try await Self.fill(source)
            let before = try await source.client.latestRevision()
            try await source.record(after: source.base, through: before)
            async let recorded: Void = source.record(after: before, through: before + 2)
            try await source.client.deleteRange(DeleteRangeRequest(.prefix("/c/")), timeout: .seconds(60))
            try await source.client.put("later", "1")
            try await recorded
            let snapshot = try DatabaseFile(path: source.snapshot)
            for revision in before...(before + 2) {
                let path = "\(source.directory)/at-\(revision).db"
                #expect(try await source.log.rebuild(through: revision, from: snapshot, to: path) == revision)
                let expected = try await source.client.hashKV(revision: revision).hash
                #expect(try DatabaseFile(path: path).summary().hash.hash == expected, "revision \(revision)")
            }
        }
    }

    @Test("A mass deletion stays one batch in a file and from a snapshot", arguments: [false, true])
    func feed(fromSnapshot: Bool) async throws {
        try await withLogSource(version: .v3_5_30) { source in
            let count = try await Self.fill(source)
            let before = try await source.client.latestRevision()
            try await source.client.deleteRange(DeleteRangeRequest(.prefix("/c/")), timeout: .seconds(60))
            let care = MemberCare(scratch: source.directory) { HoldRule(limit: .milliseconds(1)) }
            for number in 0..<(fromSnapshot ? 300 : 0) { try await source.client.put("later", "\(number)") }
            let batch = try await ChangeFeed.with(EtcdEndpoints(source.client), after: before, care: care) {
                try await $0.next()
            }
            var keys: Set<[UInt8]> = []
            batch.forEachEvent { if $0.kind == .delete { keys.insert(Array($0.keyValue.key)) } }
            #expect(keys.count == count && batch.eventCount == count && batch.revision == before + 1)
            #expect(batch.header.memberID != 0 && batch.byteCount > 2 << 20)
            #expect(try await MemberWork(of: source.etcd.members[0]).snapshots == (fromSnapshot ? 2 : 1))
        }
    }

    @Test("A segment above 256 MiB opens whole")
    func largeSegment() async throws {
        try await withLogSource(form: ChangeLogTests.forms[2]) { source in
            let key = [UInt8](repeating: 107, count: 1 << 20)
            let revision = try await source.client.put(key, []).header.revision
            try await source.client.delete(.key(key))
            let batch = try await source.client.withWatchStream { try await $0.watch(.all, from: revision + 1).next() }
            var writer = LogSegmentWriter(of: orders, clusterID: 7, after: revision)
            for _ in 0..<257 {
                try batch.forEachEvent { (event) throws(ArchiveError) in try writer.add(event, at: .now) }
            }
            let (name, bytes) = writer.finished(at: .now)
            try await source.log.store(name, bytes)
            let object = try #require(try await source.log.index().object(of: name))
            let events = try await source.log.read(name, at: object.key).entries.map(\.change.events)
            #expect(events.map(\.count) == [257])
            let isEqual = events.first?.last?.keyValue.key == key
            #expect(isEqual)
        }
    }

    @Test("A segment that does not fit into the memory is neither damaged nor retried")
    func tooLarge() {
        let error = #expect(throws: ArchiveError.self) { try SegmentMemory.require(SegmentMemory.limit + 1, "it") }
        #expect(error?.gapCause == .unreadable && error?.isRetryable == false)
    }
}
