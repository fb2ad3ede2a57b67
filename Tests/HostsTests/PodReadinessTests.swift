import Model
import Testing

@testable import Hosts

/// When a Pod is in the Service for clients, and where its processes listen.
struct PodReadinessTests {
    @Test(
        "The metrics show whether a member has a leader",
        arguments: [
            ("etcd_server_has_leader 1\netcd_server_is_learner 0\n", true),
            ("etcd_server_has_leader 0\netcd_server_is_learner 0", false),
            ("# HELP etcd_server_has_leader 1 is existence\netcd_server_is_learner 0\n", false), ("", false),
        ])
    func metrics(text: String, hasLeader: Bool) { #expect(PodReadiness.hasLeader(inMetrics: text) == hasLeader) }

    @Test(
        "A process with a DNS name listens at all addresses",
        arguments: [
            ("10.0.0.1", "10.0.0.1"), ("localhost", "localhost"), ("[fd00::a]", "[fd00::a]"),
            ("default-orders-0.lodestone-main.etcd.svc.cluster.local", "0.0.0.0"),
        ])
    func listening(host: String, address: String) {
        #expect(ListeningAddress.of(host: host) == address)
        #expect(ListeningAddress.of(url: "https://\(host):2379") == "https://\(address):2379")
    }

    @Test(arguments: [("0.0.0.0", true), ("[::]", true), ("10.0.0.0", false), ("[::1]", false), ("etcd", false)])
    func knowsAllAddresses(host: String, isUnspecified: Bool) {
        #expect(ListeningAddress.isUnspecified(inURL: "https://\(host):7420") == isUnspecified)
    }

    @Test func readsTheVoteInTheListOfMembers() {
        let list: Value = [["name": "a-0"], ["name": "a-1", "isLearner": true]]
        #expect(["a-0", "a-1", "a-2"].map { PodReadiness.hasVote($0, in: list) } == [true, false, false])
    }
}
