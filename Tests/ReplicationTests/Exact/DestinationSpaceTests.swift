import Etcd
import TestSupport
import Testing
import Transport

@testable import Replication

/// A destination keeps room in its database, and continues after it was full.
@Suite(.timeLimit(.minutes(5)))
struct DestinationSpaceTests {
    @Test(
        "A destination is compacted with its source, and further only if it stays full",
        arguments: [
            (80, nil, 20, 80), (120, nil, 20, 100), (nil, nil, 20, nil), (80, 5, 20, 80), (80, 20, 20, 100),
            (80, 600, nil, 80), (nil, 20, 20, 100),
        ] as [(Int64?, Int?, Int?, Int64?)])
    func compaction(source: Int64?, fullFor: Int?, patience: Int?, expected: Int64?) {
        let facts = DestinationSpace.Facts(
            revision: 100, sourceCompaction: source, fullFor: fullFor.map { .seconds($0) })
        #expect(DestinationSpace.compaction(facts, .init(patience: patience.map { .seconds($0) })) == expected)
    }

    @Test("A full destination shows its lag, gets room when the source compacts, and has the same hash afterwards")
    func full() async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        // Two new clusters have the same history.
        try await withRealEtcd { source in
            try await withRealEtcd(quota: 4 << 20) { destination in
                let from = EtcdClient(engine: engine, endpoint: try Endpoint(url: source.endpoints[0]))
                let to = EtcdClient(engine: engine, endpoint: try Endpoint(url: destination.endpoints[0]))
                var options = ExactReplication.Options()
                options.space = ExactReplication.Space(patience: nil)
                options.space?.interval = .milliseconds(200)
                let spool = try RevisionSpool(directory: "\(source.scratchDirectory)/spool")
                let replication = ExactReplication(
                    source: EtcdEndpoints(from), destination: EtcdEndpoints(to), spool: spool, options: options)
                let report = ExactPair.Report()
                try await withThrowingTaskGroup(of: Void.self) { group in
                    defer { group.cancelAll() }
                    group.addTask { try await replication.run { report.take($0) } }
                    try await eventually("it follows") { report.now.applied == 1 }
                    let value = String(repeating: "x", count: 200_000)
                    try await eventually("the destination is full", timeout: .seconds(60)) {
                        try await from.put("big", value)
                        return report.now.isFull
                    }
                    let last = try await from.put("small", "1").header.revision
                    try await eventually("the recording continues") { report.now.spooled == last }
                    #expect(report.now.hearsSource && report.now.revisionsBehind > 0 && report.now.failure != nil)
                    try await from.compact(at: last - 1)
                    try await eventually("it follows again", timeout: .seconds(60)) {
                        report.now.applied == last && report.now.failure == nil
                    }
                    let proof = ExactProof(source: EtcdEndpoints(from), destination: EtcdEndpoints(to))
                    #expect(try await proof.prove(at: last).isEqual)
                }
            }
        }
    }
}
