import Etcd
import Model
import Testing

@testable import Hosts

struct UpgradeObstacleTests {
    @Test("Each difference between two versions is named")
    func differences() {
        let old = ServedState(
            hash: KeyspaceHash(hash: 7, revision: 9, compactRevision: -1), keys: 3, authRevision: 2,
            members: [EtcdMember(id: 1, peerURLs: ["http://a:1"])])
        let cases: [((inout ServedState) -> Void, UpgradeObstacle.Reason?, String)] = [
            ({ _ in }, nil, ""), ({ $0.authRevision = nil }, nil, ""), ({ $0.members[0].name = "a" }, nil, ""),
            ({ $0.hash = KeyspaceHash(hash: 8, revision: 9, compactRevision: -1) }, .data, "hash is 8 instead of 7"),
            ({ $0.hash = KeyspaceHash(hash: 7, revision: 8, compactRevision: -1) }, .data, "the revision is 8"),
            ({ $0.keys = 2 }, .data, "keys is 2"), ({ $0.authRevision = 3 }, .data, "users and roles is 3"),
            ({ $0.members.append(EtcdMember(id: 2, peerURLs: ["http://b:1"])) }, .members, "b:1) is a member again"),
            ({ $0.members[0].isLearner = true }, .members, "becomes a learner"),
            ({ $0.members[0].peerURLs = ["http://c:1"] }, .members, "http://c:1"),
            ({ $0.members = [] }, .members, "is missing"),
        ]
        for (change, reason, words) in cases {
            var new = old
            change(&new)
            let obstacle = UpgradeObstacle(of: "3.6.14", serving: new, insteadOf: old)
            #expect(obstacle?.reason == reason && obstacle?.message.contains(words) != false, "\(words)")
        }
    }

    @Test(
        "The last words of etcd 3.6.14 and 3.7.1 have their reasons",
        arguments: [
            ("discovery failed: detected disallowed custom content in v2store for stage", "V2DataPresent"),
            ("panic: detected disallowed v2 WAL for stage --v2-deprecation=write-only [recovered]", "V2RequestsInLog"),
            ("panic: unmarshal should never fail (proto: cannot parse invalid wire-format data)", "V2RequestsInLog"),
            ("panic: assignment to entry in nil map", "MemberEnded"),
        ])
    func ends(words: String, reason: String) {
        let obstacle = UpgradeObstacle(of: "3.6.14", IsolatedEtcd.Ended(evidence: words))
        #expect(obstacle.reason.rawValue == reason && obstacle.message.contains(words))
        #expect(obstacle.remedy.contains("--snapshot-count=1"))
    }
}
