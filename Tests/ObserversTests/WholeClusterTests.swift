import Etcd
import Inspectors
import Model
import TestSupport
import Testing

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct WholeClusterTests {
    /// Each view is the member that answers, the IDs in its list, and its revision.
    @Test(
        "Endpoints are separate only if that is seen twice",
        arguments: [
            ("1 1 5, 1 1 7, 1 1 5, 1 1 7, 1 1 5", true), ("1 1 5, 2 12 7, 1 1 5, 2 12 7, 1 1 5", true),
            ("1 1 5, 1 1 6, 1 1 7, 1 1 7, 1 1 9", false), ("1 1 5, 2 12 5, 1 12 5, 2 12 5, 1 12 5", false),
            ("1 12 9, 2 12 5, 1 12 9, 2 12 5, 1 12 9", false), ("1 1 5", false),
        ])
    func separate(views: String, expected: Bool) {
        let parsed = views.split(separator: ",").map { view in
            let words = view.split(separator: " ").map(String.init)
            return SeparateClusters.View(
                id: MemberID(text: words[0]) ?? 0,
                members: words[1].map {
                    EtcdMember(
                        id: MemberID(text: "\($0)") ?? 0, name: "", peerURLs: [], clientURLs: [], isLearner: false)
                },
                revision: Int64(words[2]) ?? 0)
        }
        #expect(SeparateClusters.areSeparate(parsed) == expected)
    }

    @Test("Members that were restored one by one are critical, and an endpoint without a member is named")
    func restoredAlone() async throws {
        try await withRealEtcd(members: 2) { etcd in
            func findings(_ more: [String] = []) async -> [Finding] {
                let seen = await HealthObserver(finder: MemberFinder(engine: sharedEngine))
                    .observe(ClusterTarget(endpoints: etcd.endpoints + more), named: "test", timeout: .seconds(30))
                return HealthInspector(thresholds: InspectionThresholds()).inspect(seen).findings
            }
            #expect(
                await findings(["http://127.0.0.1:1"]).contains {
                    $0.code == .endpointsOutdated && $0.message.hasSuffix(":1")
                })
            let snapshot = "\(etcd.scratchDirectory)/saved.db"
            try await etcd.etcdctl("snapshot", "save", snapshot, endpoint: 0)
            for index in 0..<2 { try await etcd.stop(index) }
            for (index, member) in etcd.members.enumerated() {
                _ = try await ChildProcess.run("/bin/rm", ["-r", member.dataDirectory])
                try await etcd.etcdctl("snapshot", "restore", snapshot, "--data-dir", member.dataDirectory, endpoint: 0)
                try await etcd.launch(index)
            }
            try await etcd.waitUntilHealthy()
            let finding = await findings().first
            #expect(finding?.code == .differentClusters && finding?.severity == .critical)
        }
    }

    @Test("A peer is lost if its series is 0 or missing, but not if the page has none")
    func lostPeers() {
        let page =
            "etcd_network_active_peers{Local=\"1\",Remote=\"a\"} 1\netcd_network_active_peers{Local=\"1\",Remote=\"b\"} 0\n"
        #expect(
            [page, ""].map { CheckupObserver.lostPeers(among: [10, 11, 12], in: Array($0.utf8)) } == [[11, 12], []])
    }
}
