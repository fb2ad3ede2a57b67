import Model
import Testing

@testable import Controller

struct LeaseBridgeJobTests {
    @Test(
        "Leases are carried in the new way after a change of TLS, so that the change can end",
        arguments: [
            ("http://a:1", "https://a:1", true), ("https://a:1", "http://a:1", true),
            ("https://a:1", "https://a:1", false), ("http://a:2", "https://a:1", false),
        ])
    func oldWay(used: String, present: String, isOld: Bool) {
        var (cluster, member) = (EtcdCluster(), MemberStatus())
        member.endpoint = present
        cluster.status.members = [member]
        #expect(LeaseBridgeJob.usesOldWay([used], to: cluster) == isOld)
    }
}
