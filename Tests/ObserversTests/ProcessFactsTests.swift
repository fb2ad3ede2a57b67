import Inspectors
import Model
import TestSupport
import Testing

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct ProcessFactsTests {
    @Test("A restart between two probes shows as another start of the process")
    func restart() async throws {
        try await withRealEtcd { etcd in
            let observer = HealthObserver(finder: MemberFinder(engine: sharedEngine))
            func start() async -> Timestamp? {
                await observer.observe(ClusterTarget(endpoints: etcd.endpoints), named: "a", timeout: .seconds(30))
                    .members.first?.processStart
            }
            let first = try #require(await start())
            try await etcd.restart(0)
            try await eventually("the probes see the new process", timeout: .seconds(30)) {
                await start().map { $0 != first } ?? false
            }
        }
    }

    @Test("A learner that etcd lists as a voter has no vote, and a promoted one has", arguments: [false, true])
    func vote(isPromoted: Bool) async throws {
        // Newer versions of etcd keep a learner in its role when its peer URL changes.
        try await withRealEtcd(version: .v3_4) { etcd in
            let observer = HealthObserver(finder: MemberFinder(engine: sharedEngine))
            try await etcd.withLearner(named: "late") { id, peerURL in
                try await eventually("etcd accepts the change", timeout: .seconds(60)) {
                    if isPromoted { return (try? await etcd.etcdctl("member", "promote", id)) != nil }
                    return (try? await etcd.etcdctl("member", "update", id, "--peer-urls", peerURL)) != nil
                }
                try await eventually("both members are judged as voters", timeout: .seconds(90)) {
                    let seen = await observer.observe(
                        ClusterTarget(endpoints: etcd.endpoints), named: "a", timeout: .seconds(30))
                    let findings = HealthInspector(thresholds: InspectionThresholds()).inspect(seen).findings
                    return seen.members.count { $0.isServing && !$0.isLearner && $0.processStart != nil } == 2
                        && findings.filter { $0.code.rawValue == "MemberWithoutVote" }.map(\.members)
                            == (isPromoted ? [] : [["late"]])
                }
            }
        }
    }

    private static let reached = "etcd_server_proposals_applied_total 1.000001e+06\n"
    static let gauges: [(String, UInt64?, String)] = [
        (reached, 1_000_001, "learner"), (reached, 1_000_002, "read again"), (reached, nil, "read again"),
        ("", 5, "read again"), (reached + "etcd_network_snapshot_receive_success{From=\"a1\"} 1\n", 5, "voter"),
    ]

    @Test("The gauge of a listed voter proves nothing during a replay or after a snapshot", arguments: gauges)
    func gauge(lines: String, served: UInt64?, expected: String) {
        let page = Array("etcd_server_is_learner 1\n\(lines)".utf8)
        let (facts, isComplete) = ProcessFacts.facts(on: page, isListedAsVoter: true, servedAt: served)
        #expect(facts.isLearner == (expected == "learner") && isComplete == (expected != "read again"))
    }

    @Test("A checkup gives the probes a quota that they could not read, but only that of its own cluster")
    func fromCheckup() async throws {
        try await withRealEtcd(quota: 64 << 20) { etcd in
            let (finder, target) = (MemberFinder(engine: sharedEngine), ClusterTarget(endpoints: etcd.endpoints))
            let seen = await HealthObserver(finder: finder).observe(target, named: "a", timeout: .seconds(30))
            var member = try #require(await finder.members(of: target, named: "a", timeout: .seconds(30)).members.first)
            member.client = nil
            let quotas = ProcessFacts(finder: finder)
            func quota() async -> ByteCount? {
                await quotas.read([(member, seen.members[0])], target, named: "a", timeout: .seconds(1))[0].quota.map {
                    ByteCount($0)
                }
            }
            #expect(await quota() == nil)
            let checkup = await CheckupObserver(finder: finder, selection: CheckCatalogue.selection)
                .observe(target, named: "a", timeout: .seconds(30))
            quotas.take(from: checkup, named: "b")
            #expect(await quota() == nil)
            quotas.take(from: checkup, named: "a")
            #expect(await quota() == ByteCount(64 << 20))
        }
    }
}
