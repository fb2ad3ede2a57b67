import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

@Suite(.timeLimit(.minutes(15)))
struct ConsistencyObserverTests {
    private func withObserver(_ body: (ConsistencyObserver, HTTPEngine) async throws -> Void) async throws {
        let engine = HTTPEngine(name: "test")
        defer { engine.shutdown() }
        try await body(
            ConsistencyObserver.forTests(MemberFinder(engine: engine), pause: .milliseconds(200)), engine)
    }

    private func judge(_ observer: ConsistencyObserver, _ etcd: RealEtcd, bySnapshots: Bool = false) async -> Judgement
    {
        var (budget, target) = (ComparisonBudget(), ClusterTarget(endpoints: etcd.endpoints))
        if bySnapshots { target.holdLimit = .microseconds(1) }
        let observation = await observer.observe(
            target, named: "test", timeout: .seconds(20), budget: &budget)
        return ConsistencyInspector(thresholds: InspectionThresholds()).inspect(observation)
    }

    @Test("Members that agree are consistent, with the number of keys", arguments: RealEtcd.availableReleases)
    func agreement(release: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: release) { etcd in
            try await withObserver { observer, engine in
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                for index in 0..<50 {
                    _ = try await client.put("key-\(index)", "value")
                }
                let judgement = await judge(observer, etcd)
                #expect(judgement.verdict == .consistent, "\(judgement)")
                #expect(judgement.evidence.allSatisfy { $0.figures["keys"] == "50" })
                #expect(Set(judgement.evidence.compactMap { $0.figures["hash"] }).count == 1)
                // A cluster whose whole history is compacted can be compared like any other.
                try await client.compact(at: try await client.status().header.revision, isPhysical: true)
                let compacted = await judge(observer, etcd)
                #expect(compacted.verdict == .consistent, "\(compacted)")
                // A restarted member has no cached hash of that compaction, and answers with another compact revision.
                try await etcd.restart(1)
                let restarted = await judge(observer, etcd)
                #expect(restarted.verdict == .consistent, "\(restarted)")
            }
        }
    }

    @Test("A member that is down is not compared, and the verdict is unknown")
    func memberDown() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await withObserver { observer, _ in
                _ = await judge(observer, etcd)
                try await etcd.kill(1)
                let judgement = await judge(observer, etcd)
                #expect(judgement.verdict == .unknown, "\(judgement)")
                #expect(
                    judgement.findings.contains { $0.code == .notCompared && $0.message.contains("m1 does not serve") },
                    "\(judgement)")
            }
        }
    }

    @Test("A member that answers again is compared again soon, although the last comparison took long")
    func memberBack() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await withObserver { observer, _ in
                var budget = ComparisonBudget()
                var last: ConsistencyObservation?
                func verdict() async -> Verdict {
                    var order = ComparisonOrder(isRequested: false)
                    order.earlier = last
                    let seen = await observer.observe(
                        ClusterTarget(endpoints: etcd.endpoints), named: "test", timeout: .seconds(20),
                        order: order, budget: &budget)
                    last = seen
                    return ConsistencyInspector(thresholds: InspectionThresholds()).inspect(seen).verdict
                }
                #expect(await verdict() == .consistent)
                // By the usual share of time, the next comparison is due after 100 s.
                for _ in 0..<2 { budget.spend(.seconds(1), fastest: .seconds(1), endingAt: .now) }
                try await etcd.kill(1)
                #expect(await verdict() == .unknown)
                try await etcd.restart(1)
                try await eventually(timeout: .seconds(60)) { await verdict() == .consistent }
            }
        }
    }

    @Test("A member that does not answer is asked once, and the others only count their keys")
    func memberFrozen() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await withObserver { observer, _ in
                _ = await judge(observer, etcd)
                etcd.pause(1)
                defer { etcd.resume(1) }
                let start = ContinuousClock.now
                let judgement = await judge(observer, etcd)
                // One Status that is not answered takes 5 s.
                if Soak.isLong { #expect(ContinuousClock.now - start < .seconds(60)) }
                #expect(judgement.message.contains("m1 does not serve"), "\(judgement)")
                #expect(judgement.evidence.count { $0.figures["keysNow"] == "0" } == 2, "\(judgement)")
                #expect(judgement.evidence.allSatisfy { $0.figures["hash"] == nil })
            }
        }
    }

    @Test("No member is accused during thousands of writes, deletes and compactions")
    func noFalseAlarm() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await withObserver { observer, engine in
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                await withThrowingTaskGroup(of: Void.self) { group in
                    for writer in 0..<8 {
                        group.addTask {
                            var count = 0
                            while !Task.isCancelled {
                                count += 1
                                let key = "w\(writer)-\(count % 500)"
                                let header = try await client.put(key, "value-\(count)").header
                                if count % 7 == 0 { _ = try await client.delete(.key(key)) }
                                if writer == 0, count % 200 == 0 {
                                    _ = try? await client.compact(at: header.revision - 100)
                                }
                            }
                        }
                    }
                    for round in 0..<8 {
                        let judgement = await judge(observer, etcd, bySnapshots: round % 2 == 0)
                        // Compactions may make members incomparable; a difference must never appear.
                        #expect([.consistent, .unknown].contains(judgement.verdict), "\(judgement)")
                        #expect(!judgement.findings.contains { [.hashesDiffer, .keyCountsDiffer].contains($0.code) })
                    }
                    group.cancelAll()
                    while let result = await group.nextResult() {
                        if case .failure(let error as EtcdError) = result {
                            #expect(error.code == .cancelled, "\(error)")
                        }
                    }
                }
            }
        }
    }

    @Test(
        "A changed byte in the database of one member accuses that member",
        arguments: Soak.isLong ? [0, 1, 2] : [TestSeed.draw(0..<3)])
    func flippedByte(victim: Int) async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await withObserver { observer, engine in
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                for index in 0..<200 {
                    _ = try await client.put("key-\(index)", "needle-\(index)-in-the-haystack")
                }
                #expect(await judge(observer, etcd).verdict == .consistent)
                try await etcd.stop(victim)
                #expect(try damage(etcd.members[victim].dataDirectory + "/member/snap/db", at: "needle-123-in") > 0)
                try await etcd.restart(victim)
                try await eventually(timeout: .seconds(30)) {
                    let judgement = await judge(observer, etcd)
                    return judgement.verdict == .diverged
                        && judgement.findings.first { $0.code == .hashesDiffer }?.members == ["m\(victim)"]
                }
            }
        }
    }
}
