import Model
import Testing

@testable import Plans

/// Where the successor of a cluster runs whose clients are on other machines.
struct SuccessorReachTests {
    private static let own = host("local", at: "127.0.0.1")
    private static let far = host("far", at: "10.0.0.9")

    private static func host(_ name: String, at address: String) -> HostView {
        var host = HostView(name: name, isOwn: name == "local", address: address)
        (host.versions, host.labels) = (["3.5.30"], ["name": name])
        return host
    }

    private static func cluster(at address: String?) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.spec.version = "3.5.30"
        if let address {
            cluster.status.members = [MemberStatus(0, of: cluster, on: "lost", at: address, ports: [1, 2])]
        }
        return cluster
    }

    @Test(
        "A recovery leaves the network for no loopback address",
        arguments: [("10.0.0.1", true, "far"), ("10.0.0.1", false, nil), ("127.0.0.1", false, "local")]
            as [(String, Bool, String?)])
    func recovery(address: String, hasLearnerHost: Bool, host: String?) {
        var cluster = Self.cluster(at: address)
        cluster.spec.learners = ClusterLearners()
        cluster.spec.learners?.hostSelector = ["name": "far"]
        let placement = Placement(for: cluster, on: hasLearnerHost ? [Self.own, Self.far] : [Self.own])
        #expect((try? placement.refuge(besides: cluster.status.members))?.name == host)
    }

    @Test("A recovery for which no machine fits fails, and gives up no member")
    func refusal() {
        var cluster = Self.cluster(at: "10.0.0.1")
        var (recovery, operation, facts) = (ClusterRecoveryStatus(), ClusterOperation(), RecoveryFacts())
        (recovery.phase, operation.type) = (.recovering, .recover)
        (cluster.status.recovery, cluster.status.operation, cluster.status.clusterID) = (recovery, operation, "a")
        facts.job = .succeeded(RestoreResult())
        facts.failure = AccessProblem(reason: Placement.unfit, description: "no machine")
        let now = Timestamp(secondsSinceEpoch: 1)
        while let effect = RecoveryStep.step(cluster, facts, now: now).effects.first { facts.done.append(effect) }
        let record = RecoveryStep.step(cluster, facts, now: now).record
        #expect(record.status.operation?.state == .failed && record.status.operation?.message == "no machine")
        #expect(!record.isRecoveryBegun && record.status.members == cluster.status.members)
    }

    @Test(
        "A copy runs on the network if its source did and a machine fits, and otherwise says that it does not",
        arguments: [
            ("10.0.0.1", true, "far", false), ("10.0.0.1", false, "local", true), ("127.0.0.1", true, "local", false),
        ])
    func copy(address: String, hasMachine: Bool, host: String, isIsolated: Bool) throws {
        var (copy, facts) = (Self.cluster(at: nil), SuccessionFacts())
        copy.spec.restore = ClusterRestore()
        facts.source = CopySource(name: "source", settings: SourceSettings(), record: Self.cluster(at: address))
        while let effect = SuccessionStep.prepare(copy, facts).effects.first { facts.done.append(effect) }
        copy = SuccessionStep.prepare(copy, facts).record
        let chosen = try Placement(for: copy, on: hasMachine ? [Self.own, Self.far] : [Self.own]).spread(1)[0]
        copy.status.members = [MemberStatus(0, of: copy, on: chosen.name, at: chosen.address, ports: [1, 2])]
        #expect(chosen.name == host)
        #expect(copy.status.source?.shortfalls(of: copy).map(\.field) == (isIsolated ? ["placement"] : []))
        copy.spec.restore?.without = ["placement"]
        #expect(copy.status.source?.isolation(of: copy) == nil)
    }
}
