import Model
import Testing

@testable import Plans

/// How many hosts a cluster or a gateway has in a pool.
struct HostSupplyTests {
    /// The effects on the records of hosts.
    private static func effects(_ change: (inout PoolWorld) -> Void) -> [String] {
        PoolWorld.effects(after: change).filter { $0.contains(" host ") }
    }

    /// Moves the last member to a fourth host; the third one still reports a member.
    private static func replace(in world: inout PoolWorld) {
        world.cluster.spec.size = 4
        for _ in 0..<3 { world.pass() }
        world.runPods()
        (world.cluster.spec.size, world.cluster.status.members[2].host) = (3, "default-orders-3")
    }

    @Test("Voters and learners need hosts; paused, imported and deleted clusters get none")
    func demand() {
        #expect(Self.effects { _ in } == [])
        #expect(Self.effects { $0.cluster.spec.size = 5 } == ["create host orders-3", "create host orders-4"])
        #expect(Self.effects { $0.cluster.spec.learners = ClusterLearners() } == ["create host orders-3"])
        let others: [(inout EtcdCluster) -> Void] = [
            { $0.spec.paused = true }, { $0.spec.provider = .imported }, { $0.spec.place(in: "other") },
            { $0.metadata.deletionTimestamp = Timestamp(secondsSinceEpoch: 1) },
        ]
        for change in others {
            let effects = Self.effects { world in
                world.cluster.spec.size = 5
                change(&world.cluster)
            }
            #expect(effects == [])
        }
    }

    @Test("A host with a member gets a successor when it is drained, or silent for long enough")
    func successors() {
        let (name, created) = ("default-orders-1", ["create host orders-3"])
        #expect(Self.effects { $0.edit(host: name) { $0.spec.drained = true } } == created)
        #expect(Self.effects { $0.edit(host: name) { $0.spec.unschedulable = true } } == [])
        #expect(Self.effects { $0.silence(name, for: 299) } == [])
        #expect(Self.effects { $0.silence(name, for: 300) } == created)
        let found = Self.effects { world in
            world.facts.hosts.remove(at: 1)
            world.pass()
            world.facts.hosts.removeAll { $0.metadata.name == "default-orders-3" }
            world.silence(name, for: 300)
        }
        #expect(found == created)
    }

    @Test("A Pod that has never run gets a successor only if it is deleted, or its name is taken")
    func neverRan() {
        var world = PoolWorld()
        world.facts.clusters = [PoolWorld.cluster("orders", size: 1)]
        for _ in 0..<3 { world.pass() }
        world.silence("default-orders-0", for: 86400)
        #expect(world.effects == [])
        var taken = world
        taken.facts.foreignNames = ["default-orders-0"]
        world.delete(.pod, "default-orders-0")
        for effects in [world.effects, taken.effects] {
            #expect(effects == ["create host orders-1", "drain host orders-0"])
        }
    }

    @Test(
        "A Pod that has never run gets a successor if only the node of its volume can take it, and does not",
        arguments: [
            ("Bound", true, false, 300, true), ("Bound", true, false, 299, false), ("Bound", true, true, 300, false),
            // A successor would wait too, and leave one more volume in quarantine each time.
            ("Bound", false, false, 86400, false), ("Pending", true, false, 86400, false),
        ])
    func strandedVolume(phase: String, isForNode: Bool, hasNode: Bool, seconds: Int, isReplaced: Bool) {
        var (world, name) = (PoolWorld(), "default-orders-0")
        world.facts.clusters = [PoolWorld.cluster("orders", size: 1)]
        for _ in 0..<3 { world.pass() }
        let annotations: Value = isForNode ? ["volume.kubernetes.io/selected-node": "node-a"] : [:]
        world.patch(.claim, name, ["metadata": ["annotations": annotations], "status": ["phase": .string(phase)]])
        if hasNode { world.report(name, runs: false) }
        world.silence(name, for: seconds)
        #expect(world.effects == (isReplaced ? ["create host orders-1", "drain host orders-0"] : []))
    }

    @Test("A host leaves when its member has, or if it is silent while the cluster is complete")
    func releases() {
        func effects(_ change: (inout PoolWorld) -> Void) -> [String] {
            Self.effects { world in
                Self.replace(in: &world)
                change(&world)
            }
        }
        let (name, drained) = ("default-orders-2", ["drain host orders-2"])
        #expect(effects { _ in } == [])
        #expect(effects { $0.edit(host: name) { $0.status.members = 0 } } == drained)
        #expect(effects { $0.silence(name, for: 1) } == drained)
        let others: [(inout PoolWorld) -> Void] = [
            { $0.show(.available, false) }, { $0.cluster.status.members[0].phase = .stopped },
            { $0.cluster.spec.paused = true }, { $0.facts.clusters = [] },
        ]
        for change in others {
            let kept = effects { world in
                world.silence(name, for: 1000)
                change(&world)
            }
            #expect(kept == [])
        }
    }

    @Test("An incomplete cluster keeps a silent host until it is lost, because its record may be old")
    func oldRecord() {
        for seconds in [299, 300] {
            let effects = Self.effects { world in
                Self.replace(in: &world)
                world.edit(host: "default-orders-2") { $0.status.members = 0 }
                world.silence("default-orders-2", for: seconds)
                world.show(.available, false)
            }
            #expect(effects == (seconds == 300 ? ["drain host orders-2"] : []))
        }
    }

    @Test("A host that a member has got meanwhile is not deleted")
    func lateChoice() {
        let effects = Self.effects { world in
            Self.replace(in: &world)
            world.edit(host: "default-orders-2") { $0.status.members = 0 }
            world.pass()
            world.cluster.status.members.append(PoolWorld.member(2, of: world.cluster))
            world.now = world.now + .seconds(60)
        }
        #expect(effects == [])
    }

    @Test("A gateway has a host for each instance, and one more while its port changes")
    func gateways() {
        var (world, gateway) = (PoolWorld(), EtcdGateway())
        gateway.metadata = ObjectMeta(name: "front", namespace: "default")
        (gateway.spec.replicas, gateway.spec.placement) = (1, GatewayPlacement())
        gateway.spec.placement?.pool = "main"
        world.facts.gateways = [gateway]
        #expect(world.pass() == ["create host front-gateway-0"])
        for _ in 0..<2 { world.pass() }
        var instance = GatewayInstanceStatus()
        (instance.host, instance.port, instance.phase) = ("default-front-gateway-0", 2379, .serving)
        world.facts.gateways[0].status.instances = [instance]
        #expect(world.effects == [])
        world.facts.gateways[0].spec.port = 2479
        #expect(world.effects == ["create host front-gateway-1", "patch Service front-gateway"])
    }
}
