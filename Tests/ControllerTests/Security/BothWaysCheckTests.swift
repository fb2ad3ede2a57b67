import ControllerRuntime
import Model
import Observers
import TestSupport
import Testing
import Transport

@testable import Members
@testable import Plans

@Suite(.timeLimit(.minutes(10)))
struct BothWaysCheckTests {
    @Test(
        "A member that rejects the way of its endpoint is restarted if it is the only one, but not without the others",
        arguments: [(1, 6, "OneWayOnly"), (3, 0, "NoQuorum")])
    func oneWay(size: Int, expected: Int, reason: String) async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let (finder, url) = (MemberFinder(engine: engine), MemberStatus.otherScheme(of: etcd.endpoints[0]))
            let reader = MembershipReader(finder: finder, observer: HealthObserver(finder: finder)) { _ in
                ClusterTarget(endpoints: [url])
            }
            var (cluster, member, settings) = (EtcdCluster(), MemberStatus(), MemberSettings())
            (settings.version, settings.tls) = ("3.4.23", .optional)
            (member.id, member.endpoint, member.settings) = ("1", url, settings)
            cluster.status.members = Array(repeating: member, count: size)

            var restarts = 0
            do {
                try await BothWaysCheck(cluster: cluster, reader: reader, engine: engine).confirm(member, SystemClock())
                { restarts += 1 }
                Issue.record("the member is accepted")
            } catch let refusal as ChangeRefusal {
                #expect(refusal.reason == reason)
            }
            #expect(restarts == expected)
        }
    }
}
