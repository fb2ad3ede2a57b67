import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Archive

@Suite(.timeLimit(.minutes(5)))
struct RecordPrintsTests {
    @Test("Snapshots of members agree across writes and compactions, until a value changes on one disk")
    func turns() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let clients = try etcd.endpoints.map { EtcdClient(engine: engine, endpoint: try .init(url: $0)) }
            var random = TestSeed.generator()
            var last: RecordPrints?
            func difference(at member: Int) async throws -> Int64? {
                _ = try await clients[member].latestRevision()
                let scratch = etcd.scratchDirectory
                let file = try await MemberSnapshot.outline(of: clients[member], named: "m", scratch: scratch)
                last = try RecordPrints(of: file, try file.summary(), after: last, scratch: scratch)
                return last?.firstDifference
            }
            let rare = try await clients[0].put("rare", "haystack").header.revision
            // More records than one batch of prints has.
            for batch in 0..<45 {
                try await clients[0].commit(
                    Transaction(then: (0..<100).map { .put(PutRequest(Array("many-\(batch)-\($0)".utf8), [1])) }))
            }
            for round in 0..<6 {
                for _ in 0..<20 {
                    let key = "key-\(Int.random(in: 0..<8, using: &random))"
                    try await clients[0].put(key, "\(round)")
                    if Bool.random(using: &random) { try await clients[0].delete(.key(key)) }
                }
                if round % 3 > 0 { try await clients[0].compact(at: try await clients[0].latestRevision() - 5) }
                #expect(try await difference(at: round % 3) == nil)
            }
            #expect(try damage(etcd.members[1].dataDirectory + "/member/snap/db", at: "haystack") > 0)
            #expect(try await difference(at: 0) == nil)
            #expect(try await difference(at: 1) == rare)
            #expect(try await difference(at: 2) == rare)
        }
    }

    @Test("A live key that the former snapshot lacks is a difference, also after a compaction")
    func missingKey() async throws {
        var last: RecordPrints?
        for keys in [["a"], ["a", "b"]] {
            try await withRealEtcd { etcd in
                let engine = HTTPEngine()
                defer { engine.shutdown() }
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                try await client.commit(Transaction(then: keys.map { .put(PutRequest(Array($0.utf8), [1])) }))
                try await client.compact(at: try await client.put("c", "1").header.revision, isPhysical: true)
                let file = try await MemberSnapshot.outline(of: client, named: "m", scratch: etcd.scratchDirectory)
                last = try RecordPrints(of: file, try file.summary(), after: last, scratch: etcd.scratchDirectory)
            }
        }
        #expect(last?.firstDifference == 2)
    }
}
