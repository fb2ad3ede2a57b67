import Model
import Testing

@testable import Plans

/// Where members and instances of gateways run in a pool, and how a member leaves a Pod that ends.
struct PoolPlacementTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    private static func pod(
        _ name: String, in pool: String = "main", for purpose: HostPod.Purpose = .member, of record: String = "orders"
    ) -> HostView {
        var view = HostView(name: name, address: "\(name).lodestone-\(pool).etcd.svc.cluster.local")
        view.pod = HostPod(in: pool, for: purpose, of: ObjectMeta(name: record, namespace: "default"))
        (view.versions, view.podStatus) = (["3.5.30"], HostPodStatus())
        view.podStatus?.node = "node-\(name)"
        return view
    }

    /// A cluster with members on some hosts, among two machines, four Pods of its own and three of others.
    private static func placement(
        on used: [String] = [], _ change: (inout EtcdCluster, inout [HostView]) -> Void = { _, _ in }
    ) -> (Placement, EtcdCluster) {
        var cluster = PoolWorld.cluster("orders")
        cluster.status.members = used.enumerated().map {
            MemberStatus($0, of: cluster, on: $1, at: $1, ports: [2379, 2380])
        }
        var hosts = [
            HostView(name: "local", isOwn: true, address: "10.0.0.1"), HostView(name: "m", address: "10.0.0.2"),
        ]
        for index in hosts.indices { hosts[index].versions = ["3.5.30"] }
        hosts += ["p0", "p1", "p2", "p3"].map { pod($0) }
        hosts += [pod("a", of: "events"), pod("b", for: .gateway), pod("c", in: "other")]
        change(&cluster, &hosts)
        return (Placement(for: cluster, on: hosts), cluster)
    }

    private static func next(_ placement: Placement, besides taken: [String]) -> String {
        do throws(ChangeRefusal) {
            return try placement.next(besides: taken).name
        } catch {
            return "\(error.reason): \(error.description)"
        }
    }

    @Test("Each member gets one of its cluster's Pods for itself, and a cluster on machines gets none")
    func spread() throws {
        #expect(try Self.placement().0.spread(3).map(\.name) == ["p0", "p1", "p2"])
        #expect(throws: ChangeRefusal.self) { try Self.placement().0.spread(5) }
        let machines = Self.placement { cluster, _ in cluster.spec.place(in: "") }.0
        #expect(try Set(machines.spread(3).map(\.name)) == ["local", "m"])
    }

    @Test("A member waits for a Pod, with the reason of Kubernetes")
    func waiting() {
        func next(_ change: (inout HostView) -> Void) -> String {
            Self.next(Self.placement { _, hosts in change(&hosts[5]) }.0, besides: ["p0", "p1", "p2"])
        }
        let start = "MachinesExpected: a member waits for a Pod of pool main: "
        #expect(next { _ in } == "p3")
        #expect(next { $0.podStatus?.ending = true } == start + "p3 ends")
        #expect(next { $0.versions = [] }.hasSuffix("name its image in spec.etcdImages of the pool"))
        let missing = next { $0.pod?.name = "events" }
        #expect(missing.hasPrefix(start + "it has not created one yet"))
        let unscheduled = next { host in
            host.silentSince = Self.now
            host.podStatus?.problem = "its Pod waits for a node"
        }
        #expect(unscheduled == start + "p3 does not answer (its Pod waits for a node)")
    }

    @Test("A learner and a voting member never share a Pod")
    func learners() throws {
        var (placement, cluster) = Self.placement(on: ["p0", "p1", "p2"]) { cluster, _ in
            cluster.spec.learners = ClusterLearners()
        }
        #expect(try placement.nextForLearner(of: cluster.status).name == "p3")
        cluster.status.learners = [MemberStatus(learnerOf: cluster, on: "p3", at: "p3", ports: [2379, 2380])]
        placement = Placement(for: cluster, on: placement.hosts)
        #expect(Self.next(placement, besides: ["p0", "p1", "p2"]).hasPrefix(Placement.waiting))
    }

    @Test(
        "Members move into the pool of the spec, or out of it, and not to a spare Pod",
        arguments: [
            ("main", ["p0", "p1", "p2"], nil), ("main", ["p0", "m", "local"], "m to p1"),
            ("other", ["p0", "p1", "p2"], "p0 to c"), ("", ["local", "p1", "p2"], "p1 to m"),
        ] as [(String, [String], String?)])
    func moves(pool: String, used: [String], expected: String?) {
        let (placement, cluster) = Self.placement(on: used) { cluster, _ in cluster.spec.place(in: pool) }
        #expect(placement.nextMove(of: cluster.status.members).map { "\($0.source) to \($0.target)" } == expected)
    }

    @Test(
        "The condition Placed judges the nodes",
        arguments: [("node-p1", "Spread"), ("node-p0", "MachineShared"), ("", "NodeUnknown")])
    func verdict(node: String, reason: String) {
        let (placement, cluster) = Self.placement(on: ["p0", "p1", "p2"]) { _, hosts in hosts[3].podStatus?.node = node
        }
        #expect(placement.verdict(on: cluster.status.members, replaceAfter: .seconds(300))?.reason == reason)
    }

    // MARK: Pods that end

    /// The change of a cluster whose member `m-0` is in a Pod that ends.
    private static func departure(_ change: (inout ClusterSituation) -> Void) -> String? {
        let situation = ClusterPlanTests.situation { situation in
            situation.placement = Placement(hosts: ["p0", "p1", "p2"].map { pod($0) }, pool: "main")
            situation.placement?.hosts[0].podStatus?.ending = true
            for index in 0..<3 { situation.status.members[index].host = "p\(index)" }
            change(&situation)
        }
        guard case .act(let action) = ClusterPlan(situation: situation).next() else { return nil }
        return "\(action.type.rawValue) \(action.member)"
    }

    @Test("A member that serves is stopped when its Pod ends, before every other change")
    func departure() {
        #expect(Self.departure { _ in } == "Stop m-0")
        #expect(Self.departure { $0.processes["m-1"]?.trouble = .dataLost } == "Stop m-0")
        #expect(Self.departure { $0.placement?.hosts[0].podStatus?.ending = false } == nil)
        #expect(Self.departure { $0.placement?.hosts[0].silentSince = Self.now } == nil)
        #expect(Self.departure { $0.processes["m-0"]?.pid = nil } == nil)
        #expect(Self.departure { ClusterPlanTests.observe("m-0", in: &$0, serving: false) } == nil)
    }

    @Test("The leadership leaves before the stop, which the quorum must survive")
    func stop() throws {
        let cluster = Self.placement(on: ["p0", "p1", "p2"]).1
        let action = ClusterAction(.stop, "orders-0", id: "1", for: .placement, because: "Pod p0 ends")
        func calls(serving: UInt64) throws -> [ChangeCalls.Call] {
            let members = (UInt64(1)...3).map { id in
                ConfirmedMembers.Entry(
                    id: MemberID(id), name: "orders-\(id - 1)", peerURLs: [], isLearner: false, answers: id <= serving,
                    isServing: id <= serving, applied: 100 - id)
            }
            let list = ConfirmedMembers(members: members, leader: 1, isFull: false)
            return try ChangeCalls(for: action, in: cluster, among: list).calls
        }
        #expect(
            try calls(serving: 3) == [.moveLeader(from: 1, to: 2), .member(.stopMember(cluster.status.members[0]))])
        #expect(throws: ChangeRefusal.self) { try calls(serving: 2) }
        #expect(DrainNeed(action)?.members == ["orders-0"])
    }

    // MARK: Gateways

    @Test("Each instance of a gateway gets a Pod with the usual port, and leaves one that stays silent")
    func gateways() {
        var world = GatewayWorld()
        world.gateway.spec.placement = GatewayPlacement()
        world.gateway.spec.placement?.pool = "main"
        world.facts.hosts += [Self.pod("g-0", for: .gateway), Self.pod("other", in: "other", for: .gateway)]
        world.settle()
        #expect(world.places == ["g-0"])
        #expect(
            GatewayPlacer(world.gateway, world.facts, now: world.now)?.refusal
                == "an instance waits for a Pod of pool main; g-0 already has an instance")
        world.facts.hosts += [Self.pod("g-1", for: .gateway), Self.pod("g-2", for: .gateway)]
        world.settle()
        #expect(world.places == ["g-0", "g-1"] && world.gateway.status.instances.map(\.port) == [2379, 2379])
        #expect(world.gateway.certificateHosts.contains("g.etcd.svc"))
        for (seconds, places) in [(299, ["g-0", "g-1"]), (300, ["g-1", "g-2"])] {
            world.silence("g-0", for: seconds)
            world.settle()
            #expect(world.gateway.stayingInstances.map(\.host).sorted() == places)
        }
        world.gateway.spec.placement = nil
        world.settle()
        #expect(world.gateway.stayingInstances.map(\.host).sorted() == ["a", "b"])
    }
}
