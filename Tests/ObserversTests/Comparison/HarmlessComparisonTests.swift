import Synchronization
import Archive
import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

extension ConsistencyObserver {
    static func forTests(_ finder: MemberFinder, pause: Duration) -> ConsistencyObserver {
        ConsistencyObserver(finder: finder, pause: pause) {
            try await MemberSnapshot.hashes(of: $0, named: $1, at: $2, scratch: "/var/tmp")
        }
    }
}

/// Judges what comparisons cost by etcd's own counters; a tiny limit makes every database a large one.
@Suite(.timeLimit(.minutes(15)))
struct HarmlessComparisonTests {
    private struct Comparer {
        let etcd: RealEtcd
        let client: EtcdClient
        let observer = ConsistencyObserver.forTests(MemberFinder(engine: sharedEngine), pause: .milliseconds(50))
        var target: ClusterTarget
        var last: ConsistencyObservation?

        init(_ etcd: RealEtcd) throws {
            (self.etcd, client, target) = (etcd, try etcd.client(), ClusterTarget(endpoints: etcd.endpoints))
            target.holdLimit = .nanoseconds(1)
        }

        /// Writes keys, removes their history and writes one more; returns the revision of the compaction.
        func compact(awaiting members: [Int] = [0, 1, 2]) async throws -> Int64 {
            // Members report the end of a compaction in whole seconds, and it must be after the last comparison.
            try await eventually { last?.comparedAt.map { $0 < Timestamp.now.wholeSeconds } ?? true }
            var revision: Int64 = 0
            for index in 0..<20 { revision = try await client.put("key-\(index)", "needle-\(index)").header.revision }
            try await client.compact(at: revision, isPhysical: true)
            for member in members.map({ etcd.members[$0] }) {
                try await eventually(timeout: .seconds(20)) {
                    let page = try await LoopbackHTTP.get(port: member.healthPort, path: "/metrics").body
                    return MemberGauges(metrics: Array(page.utf8)).compaction?.revision == revision
                }
            }
            _ = try await client.put("other", "value")
            return revision
        }

        mutating func judge(isRequested: Bool = false) async -> Judgement {
            var (budget, order) = (ComparisonBudget(), ComparisonOrder(isRequested: isRequested))
            order.earlier = last
            let seen = await observer.observe(
                target, named: "test", timeout: .seconds(20), order: order, budget: &budget)
            last = seen
            return ConsistencyInspector(thresholds: InspectionThresholds()).inspect(seen)
        }

        /// The numbers of hashes and of snapshots of some members.
        func work(of members: [Int] = [0, 1, 2]) async throws -> [Int] {
            var sums = [0, 0]
            for index in members {
                let work = try await MemberWork(of: etcd.members[index])
                sums = [sums[0] + work.hashes, sums[1] + work.snapshots]
            }
            return sums
        }
    }

    @Test("With TLS, a comparison needs only the connection of the probes")
    func connections() async throws {
        let fixture = try TLSFixture()
        try await withRealEtcd(tls: fixture.server) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine)
            var (target, budget) = (ClusterTarget(endpoints: etcd.endpoints), ComparisonBudget())
            target.tls = fixture.client
            let seen = await ConsistencyObserver.forTests(finder, pause: .milliseconds(50))
                .observe(target, named: "test", timeout: .seconds(60), budget: &budget)
            #expect(seen.members.first?.gauges != nil)
            #expect(engine.statistics.connectionsOpened == 1)
            #expect(finder.clientCount == 1)
        }
    }

    @Test(
        "Snapshots give etcd's own hash, and name the member with a changed byte", arguments: RealEtcd.availableReleases
    )
    func snapshots(release: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: release) { etcd in
            var comparer = try Comparer(etcd)
            _ = try await comparer.compact(awaiting: [])
            let first = await comparer.judge()
            #expect(
                first.verdict == .consistent && first.evidence.allSatisfy { $0.figures["keys"] == "21" }, "\(first)")
            #expect(await comparer.judge().message.contains("evidence: snapshots"))
            #expect(try await comparer.work() == [0, 3])
            let own = try await comparer.client.hashKV().hash
            #expect(first.evidence.allSatisfy { $0.figures["hash"] == "\(own)" })
            try await etcd.stop(2)
            #expect(try damage(etcd.members[2].dataDirectory + "/member/snap/db", at: "needle-13") > 0)
            try await etcd.restart(2)
            try await eventually(timeout: .seconds(60)) {
                await comparer.judge().evidence.map(\.verdict) == [.consistent, .consistent, .diverged]
            }
            let before = try await comparer.work()
            #expect(await comparer.judge().verdict == .diverged)
            #expect(try await comparer.work() == before && before[0] == 1)
        }
    }

    @Test("Members are compared although a compaction comes during each snapshot")
    func overtaken() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let comparer = try Comparer(etcd)
            let client = comparer.client
            let reading = Mutex(0)
            _ = try await client.put("key", "first")
            let observer = ConsistencyObserver(finder: MemberFinder(engine: sharedEngine), pause: .milliseconds(50)) {
                member, name, revision in
                reading.withLock { $0 += 1 }
                let hashes = await Task {
                    _ = try await member.latestRevision()
                    return try await MemberSnapshot.hashes(of: member, named: name, at: revision, scratch: "/var/tmp")
                }.result
                let isLast = reading.withLock { count in
                    count -= 1
                    return count == 0
                }
                if isLast {
                    try await client.compact(at: try await client.put("key", name).header.revision, isPhysical: true)
                }
                return try hashes.get()
            }
            var budget = ComparisonBudget()
            let seen = await observer.observe(comparer.target, named: "test", timeout: .seconds(60), budget: &budget)
            let judgement = ConsistencyInspector(thresholds: InspectionThresholds()).inspect(seen)
            #expect(judgement.verdict == .consistent, "\(judgement)")
        }
    }

    @Test("Leases beyond the limit are listed once, and again when the limit is raised")
    func manyLeases() async throws {
        try await withRealEtcd(members: 3) { etcd in
            var comparer = try Comparer(etcd)
            _ = try await comparer.client.leaseGrant(timeToLive: .seconds(3600))
            #expect(await comparer.judge().verdict == .consistent)
            let spared = await comparer.judge()
            #expect(spared.verdict == .unknown)
            #expect(spared.findings.contains { $0.message.contains("a list of 1 lease could hold") }, "\(spared)")
            #expect(try await MemberWork(of: etcd.members[0]).leaseLists == 1)
            comparer.target.holdLimit = .milliseconds(1)
            #expect(await comparer.judge().verdict == .consistent)
            #expect(try await MemberWork(of: etcd.members[0]).leaseLists == 2)
        }
    }

    @Test("A single member is neither hashed nor read")
    func single() async throws {
        try await withRealEtcd { etcd in
            var comparer = try Comparer(etcd)
            comparer.target.holdLimit = .seconds(60)
            _ = try await comparer.client.put("key", "value")
            let judgement = await comparer.judge(isRequested: true)
            #expect(judgement.verdict == .consistent && judgement.message == "1 member at revision 2")
            #expect(judgement.evidence.map { $0.figures["keys"] } == ["1"])
            #expect(try await comparer.work(of: [0]) == [0, 0])
        }
    }

    @Test(
        "Kept hashes renew the evidence, also while a member is away; a cluster in trouble does no other work",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
    func keptHashes() async throws {
        try await withRealEtcd(members: 3, version: .v3_5_30) { etcd in
            var comparer = try Comparer(etcd)
            #expect(await comparer.judge().verdict == .consistent)
            let revision = try await comparer.compact()
            let kept = await comparer.judge()
            #expect(kept.verdict == .consistent && kept.message.contains("revision \(revision);"), "\(kept)")
            #expect(kept.message.contains("evidence: hashes of a compaction"))
            (comparer.target.holdLimit, comparer.target.slowLimit) = (.seconds(60), .zero)
            #expect(await comparer.judge(isRequested: true).message.hasSuffix("is slow"))
            comparer.target.slowLimit = .seconds(5)
            try await etcd.stop(2)
            try await eventually(timeout: .seconds(30)) { (try? await comparer.client.put("other", "value")) != nil }
            let next = try await comparer.compact(awaiting: [0, 1])
            let away = await comparer.judge(isRequested: true)
            #expect(away.evidence.map(\.verdict) == [.consistent, .consistent, .unknown], "\(away)")
            #expect(away.verdict == .unknown && away.evidence[0].figures["comparedRevision"] == "\(next)")
            #expect(try await comparer.work(of: [0, 1]) == [0, 2])
            try await etcd.restart(2)
            try await eventually(timeout: .seconds(60)) { await comparer.judge().verdict == .consistent }
        }
    }

    @Test(
        "A byte that changes on the disk of a running member is found by the next compaction, and then confirmed",
        .enabled(if: RealEtcd.isAvailable(.v3_5_16), "an etcd is missing"))
    func flippedByte() async throws {
        try await withRealEtcd(members: 3, version: .v3_5_16) { etcd in
            var comparer = try Comparer(etcd)
            #expect(await comparer.judge().verdict == .consistent)
            let file = etcd.members[2].dataDirectory + "/member/snap/db"
            _ = try await comparer.client.put("rare", "haystack")
            try await eventually("the value is on the disk") { try damage(file, at: "haystack") > 0 }
            _ = try await comparer.compact()
            let judgement = await comparer.judge()
            #expect(judgement.verdict == .diverged)
            #expect(judgement.findings.first { $0.code == .hashesDiffer }?.members == ["m2"])
            #expect(try await comparer.work() == [0, 3 + 6])
        }
    }

    @Test("Members with the alarm CORRUPT are compared by snapshots", arguments: RealEtcd.availableReleases)
    func halted(release: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: release) { etcd in
            var comparer = try Comparer(etcd)
            comparer.target.holdLimit = .seconds(60)
            let id = try await comparer.client.put("key", "value").header.memberID
            try await comparer.client.activateAlarm(EtcdAlarm(memberID: id, kind: .corrupt))
            try await eventually(timeout: .seconds(30)) {
                let judgement = await comparer.judge()
                return judgement.verdict == .consistent && judgement.message.contains("evidence: snapshots")
            }
        }
    }
}
