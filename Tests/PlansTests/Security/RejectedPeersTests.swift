import Model
import Testing

@testable import Plans

/// Which lines of etcd's log name a member as rejected; `RejectedPeerTests` has the real etcd.
struct RejectedPeersTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    @Test(
        "Only a recent rejection of a member's certificate for its source address counts",
        arguments: [
            ("x509: certificate is valid for 10.0.0.1, not 10.9.9.9", "10.0.0.1", 1, true),
            (#"tls: "10.9.9.9" does not match any of DNSNames ["localhost"]"#, "10.0.0.1", 1, true),
            (#"tls: "10.9.9.9" does not match any of DNSNames ["localhost"]"#, "10.0.0.1", 60, false),
            (#"tls: "10.9.9.9" does not match any of DNSNames ["localhost"]"#, "10.0.0.7", 1, false),
            ("remote error: tls: bad certificate", "10.0.0.1", 1, false),
        ])
    func lines(error: String, certified: String, age: Int, isNamed: Bool) {
        var cluster = PoolWorld.cluster("orders")
        cluster.status.members = (0..<3).map { number in
            var member = MemberStatus()
            (member.name, member.peerURL) = ("orders-\(number)", "https://10.0.0.\(number):2380")
            return member
        }
        #expect(!RejectedPeers(of: cluster, now: Self.now).isPossible)
        cluster.status.members[1].unhealthyTime = Self.now + .seconds(-20)
        let line: Value = [
            "ts": (Self.now + .seconds(-age)).encoded, "msg": "rejected connection on peer endpoint",
            "remote-addr": "10.9.9.9:40000", "ip-addresses": [.string(certified)], "error": .string(error),
        ]
        let log = Array("of a line}\n\(line.json)\n".utf8)
        let messages = RejectedPeers(of: cluster, now: Self.now).messages(in: log, of: "orders-0")
        #expect(messages.mapValues { $0.contains("source address 10.9.9.9") } == (isNamed ? ["orders-1": true] : [:]))
    }
}
