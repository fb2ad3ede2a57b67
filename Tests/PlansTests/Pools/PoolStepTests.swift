import Inspectors
import Model
import Testing

@testable import Plans

/// What a pass over a pool creates, keeps and deletes.
struct PoolStepTests {
    @Test("A new cluster gets records, then Secrets and claims, and then Pods")
    func creation() {
        var world = PoolWorld()
        #expect(world.pass() == [])
        world.facts.clusters = [PoolWorld.cluster("orders", size: 1)]
        world.facts.clientSecrets = ["default/orders": "7"]
        #expect(world.pass() == ["create host orders-0"])
        #expect(
            world.pass() == [
                "create Service lodestone-main", "create Secret orders-0-host", "create claim orders-0",
                "create Service orders", "create budget orders", "create Secret orders-client",
            ])
        #expect(world.pass() == ["create Pod orders-0"])
        #expect(world.pass() == [])
        #expect(world.facts.hosts[0].spec.url == "https://default-orders-0.lodestone-main.etcd.svc.cluster.local:7421")
        world.facts.clientSecrets = ["default/orders": "8"]
        #expect(world.pass() == ["patch Secret orders-client"])
        #expect(world.pass() == [])
    }

    @Test("1,000 idle members cause no effect and no new status")
    func idleFleet() {
        var world = PoolWorld(clusters: (0..<200).map { "c\($0)" }, size: 5)
        world.pool = world.step.status(refusals: []).record
        #expect(world.pool.status.pods == 1000 && world.pool.status.runningPods == 1000)
        world.now = world.now + .seconds(86400)
        let step = world.step
        #expect(step.effects.isEmpty)
        #expect(step.status(refusals: []).record == world.pool)
    }

    @Test("Whichever lists are empty, objects are only created", arguments: [true, false])
    func emptyLists(hasRecords: Bool) {
        let kinds = PoolObject.Kind.allCases
        var whole = PoolWorld(clusters: ["orders"])
        if hasRecords { whole.pool.spec.image += "1" } else { (whole.facts.hosts, whole.facts.clusters) = ([], []) }
        for choice in 1..<1 << kinds.count {
            var world = whole
            let empty = kinds.indices.filter { choice >> $0 & 1 == 1 }.map { kinds[$0] }
            world.facts.objects = world.facts.objects.filter { !empty.contains($0.key.kind) }
            // The renewal is due also with complete lists.
            let others = world.effects.filter { !$0.hasPrefix("create") && !whole.effects.contains($0) }
            #expect(others == [], "\(empty)")
        }
    }

    @Test("The claim of a deleted cluster is quarantined first, and deleted last")
    func deletion() {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        world.facts.clusters = []
        #expect(world.pass() == [], "its member still has a home")
        world.edit(host: "default-orders-0") { $0.status.members = 0 }
        #expect(world.pass() == ["drain host orders-0"])
        #expect(world.pass() == [])
        world.now = world.now + .seconds(10)
        #expect(world.pass() == ["delete host orders-0"])
        #expect(
            world.pass() == [
                "patch claim orders-0", "delete budget orders", "delete Service orders",
                "delete Service lodestone-main",
            ])
        #expect(world.pass() == ["delete Pod orders-0", "delete Secret orders-0-host"])
        #expect(world.pass() == ["release host orders-0"])
        world.now = world.now + world.facts.quarantineAge - .seconds(1)
        #expect(world.pass() == [])
        #expect(world.step.status(refusals: []).record.status.quarantinedClaims == 1)
        world.now = world.now + .seconds(1)
        var returning = EtcdCluster()
        returning.metadata.annotations[EtcdCluster.undeletionKey] = "uid"
        world.facts.clusters = [returning]
        #expect(world.pass() == [], "an undeletion may need the claim")
        world.facts.clusters = []
        #expect(world.pass() == ["delete claim orders-0"])
        #expect(world.documents.isEmpty)
    }

    @Test(
        "A claim without a record is deleted only after a valid time of quarantine",
        arguments: [("1700000000", true), ("1799999999", false), ("1900000000", false), ("1", false), ("yes", false)])
    func quarantine(label: String, isOver: Bool) {
        let effects = PoolWorld.effects { world in
            world.cluster.spec.size = 1
            world.cluster.status.members.removeLast(2)
            world.facts.hosts.removeLast()
            world.patch(
                .claim, "default-orders-2", ["metadata": ["labels": [PodNames.quarantineLabel: .string(label)]]])
        }
        // An empty list has hidden the Pod and its Secret from the removal.
        #expect(
            effects.filter { $0.contains("orders-2") }
                == (isOver ? ["delete claim orders-2"] : []) + ["delete Pod orders-2", "delete Secret orders-2-host"])
    }

    @Test("Older records get their claim out of the quarantine, and the hosts that they lack")
    func olderRecords() {
        var world = PoolWorld(clusters: ["orders"])
        world.patch(.claim, "default-orders-0", ["metadata": ["labels": [PodNames.quarantineLabel: "1700000000"]]])
        #expect(world.pass() == ["patch claim orders-0"])
        #expect(world.facts.objects.values.allSatisfy { $0.quarantineTime == nil })
        (world.facts.hosts, world.facts.clusters) = ([], [])
        #expect(world.pass() == (0..<3).map { "create host orders-\($0)" })
        world.now = world.now + .seconds(86400)
        #expect(world.pass() == [], "a host that has not answered may have a member")
    }

    @Test("New hosts get no name of a quarantined claim, of a machine, or of another owner's object")
    func freeNames() {
        let effects = PoolWorld.effects { world in
            world.facts.hosts.removeLast()
            world.cluster.status.members.removeLast()
            world.patch(.claim, "default-orders-2", ["metadata": ["labels": [PodNames.quarantineLabel: "1799999999"]]])
            world.facts.hosts.append(EtcdHost())
            world.facts.hosts[2].metadata.name = "default-orders-3"
            world.facts.foreignNames = ["default-orders-4"]
        }
        #expect(effects.filter { $0.hasPrefix("create") } == ["create host orders-5"])
    }

    @Test("The objects of another pool with the same name are reported and left alone")
    func strangers() {
        var world = PoolWorld(clusters: ["orders"])
        (world.pool.metadata.uid, world.facts.hosts, world.facts.clusters) = ("new-uid", [], [])
        #expect(world.effects == [])
        #expect(world.ready?.message.contains("lodestone.dev/pool-uid=new-uid --overwrite") == true)
        world.facts.clusters = ["orders", "stock"].map { PoolWorld.cluster($0, size: 1) }
        #expect(
            world.effects == ["create host stock-0"], "no empty cluster starts behind the Service of the former one")
        #expect(world.ready?.status == .false && world.ready?.message.contains("default/orders gets no Pod") == true)
    }

    @Test("Pods that were taken over get no further Pod beside them")
    func takeOver() {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        (world.facts.hosts, world.facts.clusters) = ([], [PoolWorld.cluster("orders", size: 1)])
        #expect(world.pass() == ["create host orders-0"])
        #expect(world.effects == [])
    }

    @Test("A new cluster gets no Pod without its Service, which may be that of a pool with another name")
    func foreignService() {
        var world = PoolWorld()
        world.facts.clusters = [PoolWorld.cluster("orders", size: 1)]
        for _ in 0..<2 { world.pass() }
        world.put(nil, as: .init(.service, "default-orders"))
        #expect(world.pass() == ["create Service orders"])
        #expect(world.pass() == ["create Pod orders-0"])
    }

    @Test("Of two records with one name in Kubernetes, the first keeps its Service")
    func collision() {
        var world = PoolWorld(clusters: ["orders-gateway"], size: 1)
        var gateway = EtcdGateway()
        gateway.metadata = ObjectMeta(name: "orders", namespace: "default")
        (gateway.spec.replicas, gateway.spec.placement) = (1, GatewayPlacement())
        gateway.spec.placement?.pool = "main"
        world.facts.gateways = [gateway]
        #expect(world.pass() == ["create host orders-gateway-1"])
        #expect(world.pass() == ["create Secret orders-gateway-1-host"])
        #expect(world.pass() == ["create Pod orders-gateway-1"])
        #expect(world.ready?.status == .false)
        #expect(world.ready?.message.contains("two records need the name of Service default-orders-gateway") == true)
    }

    @Test("A namespace without a grant keeps its Pods, and gets no more")
    func grants() {
        var world = PoolWorld(clusters: ["orders"])
        (world.pool.spec.namespaces, world.cluster.spec.size) = (["other"], 5)
        world.put(nil, as: .init(.pod, "default-orders-1"))
        #expect(world.effects == ["create Pod orders-1", "patch budget orders"])
        #expect(world.ready?.message.contains("default/orders gets no Pod") == true)
    }

    @Test("At most three clusters are renewed at once, or as many as the budget of disruption allows")
    func renewalsOfFleet() {
        var world = PoolWorld(clusters: ["a", "b", "c", "d"])
        world.pool.spec.image += "1"
        #expect(world.effects == ["evict Pod a-1", "evict Pod b-1", "evict Pod c-1"])
        world.facts.disruptions = 2
        world.delete(.pod, "default-d-0")
        #expect(world.effects == ["evict Pod a-1"])
        #expect(world.step.status(refusals: []).record.status.outdatedPods == 11)
    }

    @Test("A standby, whose Pods are never ready, does not hold up the renewal of other clusters")
    func renewalBesideStandby() {
        var world = PoolWorld(clusters: ["a", "b"])
        (world.pool.spec.image, world.facts.disruptions) = ("registry.example/lodestone:2", 1)
        for number in 0..<3 { world.report("default-a-\(number)", isReady: false) }
        world.show(.available, false)
        #expect(world.effects == [])
        world.cluster.status.restore = ClusterRestoreStatus()
        world.cluster.status.restore?.phase = .following
        #expect(world.effects == ["evict Pod b-1"])
    }

    @Test("A refusal or a silent API server gives one event, a finding, and no old figures")
    func status() {
        var world = PoolWorld(clusters: ["orders"])
        let connecting = AccessProblem(reason: EtcdHostPool.connectingReason, description: "")
        let first = PoolStep.status(of: world.pool, without: connecting, now: world.now)
        #expect(first.events.isEmpty && StoppedWork.finding(of: first.record) == nil)
        let refused = world.step.status(refusals: ["a", "b", "c", "d", "e"])
        #expect(refused.events.map(\.message) == ["a; b; c; 2 more"])
        world.pool = refused.record
        #expect(world.step.status(refusals: ["a"]).events.isEmpty)
        #expect(StoppedWork.finding(of: world.pool)?.code == .poolProblem)
        let silent = PoolStep.status(
            of: world.pool, without: AccessProblem(reason: "NoAnswer", description: ""), now: world.now)
        #expect(silent.record.status.conditions[.ready]?.status == .unknown && silent.record.status.pods == nil)
        #expect(StoppedWork.finding(of: world.step.status(refusals: []).record) == nil)
    }
}
