import Etcd
import TestSupport
import Testing
import Transport

@testable import Replication

/// A source that lost its data keeps its cluster ID, and must not be followed.
@Suite(.serialized, .timeLimit(.minutes(3)))
struct SourceHistoryTests {
    private static func key(created: Int64, changed: Int64, _ value: String = "x") -> KeyValue {
        KeyValue(
            key: Array("k".utf8), value: Array(value.utf8), createRevision: created, modRevision: changed, version: 1)
    }

    @Test(
        "After a compaction, the present key must continue the copied one",
        arguments: [
            (nil, true), (key(created: 5, changed: 9), true), (key(created: 5, changed: 12), true),
            (key(created: 10, changed: 12), true), (key(created: 5, changed: 9, "y"), false),
            (key(created: 6, changed: 12), false), (key(created: 5, changed: 8), false),
        ] as [(KeyValue?, Bool)])
    func continued(present: KeyValue?, isPossible: Bool) {
        #expect(SourceHistory.mayFollow(Self.key(created: 5, changed: 9), present) == isPossible)
    }

    @Test("A source with a lower revision or another key at a known revision is found", arguments: [false, true])
    func replaced(isLonger: Bool) async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd { first in
            try await withRealEtcd { second in
                let old = EtcdEndpoints(EtcdClient(engine: engine, endpoint: try .init(url: first.endpoints[0])))
                let new = EtcdEndpoints(EtcdClient(engine: engine, endpoint: try .init(url: second.endpoints[0])))
                for number in 0..<5 { try await old.clients[0].put("old", "\(number)") }
                for number in 0..<(isLonger ? 9 : 2) { try await new.clients[0].put("new", "\(number)") }
                let key = try #require(try await old.clients[0].get("old"))
                let same = SourceHistory(old, seen: key.modRevision, witnesses: [key])
                #expect(try await same.check().revision == key.modRevision)
                #expect(same.isFresh)
                // The key was deleted and its revision compacted: nothing contradicts the history.
                let last = try await old.clients[0].deleteRange(DeleteRangeRequest(.key("old"))).header.revision
                try await old.clients[0].compact(at: last)
                same.doubt()
                try await same.check()

                let other = SourceHistory(new, seen: key.modRevision, witnesses: [key])
                let error = await #expect(throws: ReplicationError.self) { try await other.check() }
                #expect(error?.code == .replaced)
                #expect(!other.isFresh && other.failure?.code == .replaced)
            }
        }
    }

    @Test("The changes of a lost source are applied, and a source that starts empty is refused")
    func lost() async throws {
        try await withExactPair { pair in
            let spool = try RevisionSpool(directory: pair.spoolDirectory)
            let source = pair.from.clients[0]
            let recording = Task { try await SourceRecorder(pair.from, into: spool).run() }
            let lease = try await source.leaseGrant(timeToLive: .seconds(60), id: 4711)
            var last: Int64 = 0
            for number in 0..<50 {
                last = try await source.put("/late/\(number)", "x", lease: .id(lease.id)).header.revision
            }
            try await eventually("everything is recorded") { spool.last == last }
            recording.cancel()
            _ = await recording.result
            try await pair.source.kill(0)
            // A source that may return still knows how long its leases live.
            let early = RecordedReplay(to: pair.to, spool: spool, isSourceLost: false)
            let error = await #expect(throws: ReplicationError.self) { try await early.run() }
            #expect(error?.code == .refused)
            #expect(try await !pair.to.clients[0].leases().contains(4711))
            var warnings: [String] = []
            let applied = try await RecordedReplay(to: pair.to, spool: spool).run { warnings.append($0) }
            #expect(applied == last)
            #expect(warnings.count == 1 && warnings.allSatisfy { $0.contains("is set to one hour (1267)") })
            #expect(try await pair.to.clients[0].count(.prefix("/late/")) == 50)
            #expect(try await RecordedReplay(to: pair.to, spool: spool).run() == last)

            try await withRealEtcd { empty in
                let client = EtcdClient(engine: pair.engine, endpoint: try .init(url: empty.endpoints[0]))
                let replication = ExactReplication(source: EtcdEndpoints(client), destination: pair.to, spool: spool)
                let error = await #expect(throws: ReplicationError.self) { try await replication.run() }
                #expect(error?.code == .replaced)
                #expect(try await ClusterHead.read(pair.to).revision == last)
            }
        }
    }
}
