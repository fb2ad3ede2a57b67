import Inspectors
import Model
import Testing

/// The finding about members that share a node.
struct SharedNodeTests {
    @Test(
        "A node is reported if the members on the other nodes are no quorum",
        arguments: [
            ("abc", nil), ("aab", 1), ("aaa", 2), ("aba", 2), ("aabbc", nil), ("aaabc", 2), ("aabc", 1), ("a", nil),
            ("aa", nil), ("--a", nil),
        ] as [(String, Int?)])
    func nodes(places: String, mover: Int?) {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        cluster.status.members = places.enumerated().map { number, node in
            var member = MemberStatus()
            member.name = "orders-\(number)"
            member.host = "default-orders-\(number)"
            member.peerURL = "http://\(member.host):2380"
            member.role = number == 0 ? .leader : .follower
            member.node = node == "-" ? "" : String(node)
            return member
        }
        (cluster.status.phase, cluster.status.observedTime) = (.running, now)
        let found = ClusterJudge(cluster, [], [], [], at: now).findings(besides: []).filter {
            $0.code == .quorumOnOneNode
        }
        let commands = found.flatMap(\.remedySteps.commands).map(\.line)
        #expect(commands == (mover.map { ["lodestone host drain default-orders-\($0)"] } ?? []))
        #expect(found.allSatisfy { $0.severity == .warning && $0.message.hasPrefix("node a runs") })
    }
}
