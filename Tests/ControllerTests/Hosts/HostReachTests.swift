import Model
import Testing

@testable import Controller

struct HostReachTests {
    private static func host(_ url: String, _ ready: ConditionStatus) -> EtcdHost {
        var host = EtcdHost()
        host.spec.url = url
        host.status.conditions = [Condition(.ready, ready, reason: "Test", message: "")]
        return host
    }

    @Test("Controllers try the agents at once if the leader reaches none; without agents, the Imported clusters")
    func doubtful() {
        var cluster = EtcdCluster()
        (cluster.spec.provider, cluster.spec.endpoints) = (.imported, ["i"])
        let (own, silent) = (Self.host("", .true), Self.host("a", .unknown))
        #expect(HostReach.doubtful([own, silent, Self.host("b", .true)], [cluster]).isEmpty)
        #expect(HostReach.doubtful([own, silent, Self.host("b", .unknown)], [cluster]) == ["a", "b"])
        #expect(HostReach.doubtful([own], [cluster]) == ["i"])
        cluster.status.conditions = [Condition(.available, .true, reason: "Test", message: "")]
        #expect(HostReach.doubtful([own], [cluster], isThorough: true).isEmpty)
        #expect(HostReach.doubtful([own, Self.host("b", .true)], [], isThorough: true) == ["b"])
        var pod = Self.host("p", .unknown)
        (pod.spec.pod, pod.status.pod) = (HostPod(), HostPodStatus())
        #expect(HostReach.doubtful([own, pod], []) == ["p"])
        pod.status.pod?.problem = "its Pod waits for a node"
        #expect(HostReach.doubtful([own, pod], [], isThorough: true).isEmpty)
    }
}
