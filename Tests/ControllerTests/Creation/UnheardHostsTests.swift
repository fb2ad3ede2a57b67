import Model
import Store
import Testing

@testable import Controller
@testable import Members
@testable import Plans

/// A new cluster beside hosts that do not answer.
@Suite(.timeLimit(.minutes(5)))
struct UnheardHostsTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// Whether a cluster waits for a host that has answered with some members, or never, and is silent then.
    private static func waits(
        isPod: Bool = false, members: Int64?, isFirstCall: Bool = false,
        _ change: (inout EtcdCluster, inout EtcdHost) -> Void = { _, _ in }
    ) -> Bool {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.spec.version = "3.5.30"
        cluster.spec.place(in: isPod ? "main" : "")
        var host = EtcdHost()
        host.metadata.name = "b"
        if isPod { host.spec.pod = HostPod(in: "main", for: .member, of: cluster.metadata) }
        change(&cluster, &host)
        if let members {
            var status = EtcdHostStatus()
            status.members = members
            host = HostStep.step(host, HostFacts(answer: .status(status, clockOffset: 0)), now: now).record
        }
        for isFirst in [isFirstCall, false] {
            var facts = HostFacts(answer: .silence("no route"))
            facts.isFirstCall = isFirst
            host = HostStep.step(host, facts, now: now).record
        }
        let placement = Placement(for: cluster, on: [HostView(host, isOwn: false, isSilent: true, at: now)])
        return (try? UnheardHosts(for: cluster, placement, silent: ["b"]).requireNone()) == nil
    }

    @Test("A machine is awaited unless it was known to have only the members of the records")
    func machines() {
        #expect(Self.waits(members: nil))
        #expect(Self.waits(members: 1))
        #expect(Self.waits(members: 0, isFirstCall: true))
        #expect(!Self.waits(members: 0))
        #expect(!Self.waits(members: nil) { _, host in host.spec.drained = true })
        #expect(!Self.waits(members: nil) { cluster, _ in cluster.spec.restore = ClusterRestore() })
        #expect(!Self.waits(members: nil) { cluster, _ in cluster.spec.place(in: "main") })
        let selects = { (cluster: inout EtcdCluster) in
            cluster.spec.placement = ClusterPlacement()
            cluster.spec.placement?.hostSelector = ["disk": "ssd"]
        }
        #expect(!Self.waits(members: nil) { cluster, _ in selects(&cluster) })
        #expect(
            Self.waits(members: nil) { cluster, host in
                selects(&cluster)
                host.metadata.labels = ["disk": "ssd"]
            })
    }

    @Test("A Pod is awaited if it was found or had data, and not if its claim is new")
    func pods() {
        #expect(!Self.waits(isPod: true, members: nil))
        #expect(!Self.waits(isPod: true, members: 0))
        #expect(Self.waits(isPod: true, members: 1))
        #expect(
            Self.waits(isPod: true, members: nil) { _, host in host.metadata.annotations[HostSupply.foundKey] = "" })
        #expect(Self.waits(isPod: true, members: 1) { cluster, _ in cluster.spec.restore = ClusterRestore() })
        #expect(!Self.waits(isPod: true, members: 1) { _, host in host.spec.pod?.name = "events" })
    }

    @Test("With records that are older than a silent machine's members, no cluster is planned or adopted")
    func olderRecords() async throws {
        try await ControllerParts.run(machines: ["b"]) { parts in
            var host = try await parts.addMachine("b")
            host = HostStep.step(host, HostFacts(answer: .status(EtcdHostStatus(), clockOffset: 0)), now: .now).record
            try await parts.store.updateStatus(host)
            parts.machines["b"]?.isSilent = true
            try await parts.services.prepareHosts()
            _ = try await parts.services.hostReconciler.reconcile(&host)
            #expect(host.status.membersUnknown)

            var cluster = EtcdCluster()
            (cluster.metadata, cluster.spec.size) = (ObjectMeta(name: "orders", namespace: "default"), 1)
            let planner = parts.services.local.planner
            let planned = await #expect(throws: AccessProblem.self) { _ = try await planner.plan(cluster) }
            let adopted = await #expect(throws: AccessProblem.self) {
                _ = try await planner.adoption("true", for: cluster)
            }
            for problem in [planned, adopted] {
                #expect(problem?.reason == Placement.waiting)
                #expect(problem?.description.hasSuffix("run `lodestone host drain b`") == true)
            }
            parts.machines["b"]?.isSilent = false
            _ = try await parts.services.hostReconciler.reconcile(&host)
            #expect(!host.status.membersUnknown)
            try await planner.requireNoLeftovers(of: cluster)
        }
    }
}
