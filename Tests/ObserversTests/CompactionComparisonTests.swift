import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

@Suite(.timeLimit(.minutes(15)))
struct CompactionComparisonTests {
    /// A cluster and an observer that takes hashes of compactions for comparisons.
    private struct Comparer {
        let etcd: RealEtcd
        let engine: HTTPEngine
        let client: EtcdClient
        private(set) var last: ConsistencyObservation?

        init(_ etcd: RealEtcd, _ engine: HTTPEngine) throws {
            (self.etcd, self.engine) = (etcd, engine)
            client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
        }

        /// Writes keys, removes their history and writes one more, because the newest revision may have a hash too.
        ///
        /// It returns the revision of the compaction. `isKept` is whether the members keep its hash.
        func compact(isKept: Bool = true) async throws -> Int64 {
            // Members report the end of a compaction in whole seconds, and it must be after the last comparison.
            try await eventually { last?.comparedAt.map { $0 < Timestamp.now.wholeSeconds } ?? true }
            var revision: Int64 = 0
            for index in 0..<20 { revision = try await client.put("key-\(index)", "needle-\(index)").header.revision }
            try await client.compact(at: revision, isPhysical: true)
            if isKept { try await awaitCompaction(at: revision) }
            _ = try await client.put("other", "value")
            return revision
        }

        /// Waits until all members have finished a compaction; each one does that on its own.
        func awaitCompaction(at revision: Int64) async throws {
            for member in etcd.members {
                try await eventually(timeout: .seconds(20)) {
                    let page = try await metrics(of: member)
                    guard case .finished(revision, _) = MemberCompaction(metrics: Array(page.utf8)) else {
                        return false
                    }
                    return true
                }
            }
        }

        private func metrics(of member: RealEtcd.Member) async throws -> String {
            try await LoopbackHTTP.get(port: member.healthPort, path: "/metrics", timeout: .seconds(10)).body
        }

        mutating func judge() async -> Judgement {
            var budget = ComparisonBudget()
            let observer = ConsistencyObserver(finder: MemberFinder(engine: engine), pause: .milliseconds(50))
            let seen = await observer.observe(
                ClusterTarget(endpoints: etcd.endpoints), named: "test", timeout: .seconds(20),
                effort: .sparing(interval: .seconds(600)), earlier: last, budget: &budget)
            last = seen
            return ConsistencyInspector(thresholds: InspectionThresholds()).inspect(seen)
        }

        /// How many hashes the members have computed since their start because a client wanted one.
        func hashes() async throws -> Int {
            var sum = 0
            for member in etcd.members {
                let page = try await metrics(of: member)
                let name = "etcd_mvcc_hash_rev_duration_seconds_count "
                let line = try #require(page.split(separator: "\n").first { $0.hasPrefix(name) })
                sum += try #require(Int(line.dropFirst(name.count)))
            }
            return sum
        }
    }

    private func withComparer(
        _ release: RealEtcd.Version, _ body: (inout Comparer) async throws -> Void
    ) async throws {
        try await withRealEtcd(members: 3, version: release) { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            var comparer = try Comparer(etcd, engine)
            try await body(&comparer)
        }
    }

    @Test(
        "Members that compact are compared without computing a hash; earlier releases have to compute one",
        arguments: RealEtcd.availableReleases)
    func free(release: RealEtcd.Version) async throws {
        try await withComparer(release) { comparer in
            let version = try await comparer.client.status().version
            let keepsHashes = try #require(EtcdVersion(version)) >= EtcdVersion(3, 5, 5)
            #expect(await comparer.judge().verdict == .consistent)
            #expect(try await comparer.hashes() == 3)
            for _ in 0..<2 {
                let before = try await comparer.hashes()
                let revision = try await comparer.compact(isKept: keepsHashes)
                let judgement = await comparer.judge()
                #expect(judgement.verdict == .consistent, "\(judgement)")
                let compared = "\(keepsHashes ? revision : revision + 1)"
                #expect(judgement.evidence.map { $0.figures["comparedRevision"] } == [compared, compared, compared])
                #expect(judgement.evidence.allSatisfy { $0.figures["hash"] != nil })
                #expect(try await comparer.hashes() == before + (keepsHashes ? 0 : 3))
            }
            // A restarted member has not kept its hash.
            _ = try await comparer.compact(isKept: keepsHashes)
            try await comparer.etcd.restart(1)
            let before = try await comparer.hashes()
            #expect(await comparer.judge().verdict == .consistent)
            #expect(try await comparer.hashes() == before + 3)
        }
    }

    @Test("A byte that changes on the disk of a running member is found by the next compaction, and then confirmed")
    func flippedByte() async throws {
        try await withComparer(.v3_5_16) { comparer in
            #expect(await comparer.judge().verdict == .consistent)
            let file = comparer.etcd.members[2].dataDirectory + "/member/snap/db"
            _ = try await comparer.client.put("rare", "haystack")
            try await eventually("the value is on the disk") { try damage(file, at: "haystack") > 0 }
            _ = try await comparer.compact()
            let judgement = await comparer.judge()
            #expect(judgement.verdict == .diverged)
            #expect(judgement.findings.first { $0.code == .hashesDiffer }?.members == ["m2"])
            #expect(try await comparer.hashes() == 3 + 6)
        }
    }
}
