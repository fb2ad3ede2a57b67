import Etcd
import TestSupport
import Testing
import Transport

@testable import Replication

@Suite(.timeLimit(.minutes(10)))
struct ExactVerificationTests {
    private static var deadline: ContinuousClock.Instant { .now + .seconds(120) }

    @Test(
        "Differences of the bulk, of later revisions and of leases are found, and an earlier hash is used only if it fits"
    )
    func differences() async throws {
        // The test writes to both clusters, so that both are at the same revision.
        try await withExactPair { pair in
            let (source, destination) = (pair.from.clients[0], pair.to.clients[0])
            let verification = ExactVerification(source: pair.from, destination: pair.to)
            func finish() async throws -> ExactEvidence {
                try await verification.finish(at: try await source.latestRevision(), until: Self.deadline)
            }
            let first = try await verification.run { bulk in
                #expect(bulk.isEqual && bulk.keys == 51)
                for client in [source, destination] {
                    _ = try await client.leaseGrant(timeToLive: .seconds(600), id: 5)
                    try await client.put("new", "1", lease: .id(5))
                    try await client.delete(.prefix("/pods/pod-1"))
                }
                try await verification.approach(until: Self.deadline)
                let evidence = try await finish()
                #expect(evidence.isEqual && evidence.leasesCompared == 2 && evidence.keys == 41, "\(evidence)")
                #expect(evidence.hashRevision == bulk.revision && evidence.revision == bulk.revision + 2)
                return bulk
            }
            let hash = try #require(first.source.first?.hash)
            let wrong = ExactVerification.Earlier(revision: first.revision, hash: hash ^ 1, keys: 51)
            try await verification.run(after: wrong) { #expect($0.isEqual && $0.revision == first.revision + 2) }

            try await verification.run(after: .init(revision: first.revision, hash: hash, keys: 51)) { bulk in
                #expect(bulk.isEqual && bulk.revision == first.revision)
                // The same ID with another time to live.
                for (client, life) in [(source, 700), (destination, 800)] {
                    try await client.leaseRevoke(5)
                    _ = try await client.leaseGrant(timeToLive: .seconds(life), id: 5)
                    try await client.put("new", "1", lease: .id(5))
                }
                _ = try await source.leaseGrant(timeToLive: .seconds(600), id: 6)
                let leases: [ExactDifference] = [.leaseTimeToLive(5, source: 700, destination: 800), .leaseMissing(6)]
                #expect(try await finish().differences == leases)

                // Only the history shows this difference.
                try await destination.put("a", "2")
                #expect(try await finish().differences.contains(.ahead(try await destination.latestRevision())))
                let revision = try await source.put("a", "1").header.revision
                for client in [source, destination] { try await client.put("a", "3") }
                let found = try await finish().differences.first
                guard case .changes(revision, _, _) = found else {
                    throw TestSupportError("\(String(describing: found))")
                }
            }

            try await verification.run { bulk in
                guard case .hash = bulk.differences.first else { throw TestSupportError("\(bulk)") }
                #expect(try await !finish().isEqual)
            }
            #expect(try await MemberWork(of: pair.source.members[0]).hashes == 0)
        }
    }

    @Test("An old source that compacts by itself is compared from snapshots, and no member computes a hash")
    func compactedAhead() async throws {
        try await withExactPair { pair in
            let (source, destination) = (pair.from.clients[0], pair.to.clients[0])
            var options = ExactProof.Options()
            options.sparesDestination = true
            let proof = ExactProof(source: pair.from, destination: pair.to, options: options)
            for value in ["1", "2", "3"] { for client in [source, destination] { try await client.put("c", value) } }
            let base = try await source.latestRevision()
            try await destination.compact(at: base - 1)
            let equal = try await proof.proveKeyspace(at: base)
            #expect(equal.isEqual && equal.keys == 52)
            for key in ["a", "b"] { try await source.put(key, "1") }
            for key in ["b", "a"] { try await destination.put(key, "1") }
            let found = try await proof.proveKeyspace(at: base + 2).differences.first
            guard case .hash = found else { throw TestSupportError("\(String(describing: found))") }
            for etcd in [pair.source, pair.destination] {
                #expect(try await MemberWork(of: etcd.members[0]).hashes == 0)
            }
            let common = await OldSource(pair.to).commonRevision(with: pair.from, after: base - 1, upTo: base + 2)
            #expect(common == base)
        }
    }

    @Test("etcd accepts the transaction of a large revision with its default limits", arguments: [129, 4097])
    func defaultLimits(count: Int) async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let events = (0..<count).map { WatchEvent(kind: .put, keyValue: KeyValue(key: text("k\($0)"), value: [1])) }
            let changes = RevisionChanges(revision: 2, events: events)
            try await client.commit(RevisionTransaction.make(changes, if: []), timeout: .seconds(60))
            #expect(try await client.count(.all, revision: 2) == Int64(count))
        }
    }
}
