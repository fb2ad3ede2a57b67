import Model
import Testing

@testable import Plans

/// Where the client Secret of a cluster leads while gateways are switched, deleted and lost.
struct ClientRouteTests {
    private static let front = "https://shop-front-gateway.etcd.svc.cluster.local:2379"
    private static let members = "https://shop-orders.etcd.svc.cluster.local:2379"

    private static func cluster(_ name: String, uid: String) -> EtcdCluster {
        var cluster = GatewayWorld.cluster(name)
        cluster.metadata.uid = uid
        return cluster
    }

    /// A gateway that has served the cluster `orders` since a second, and then others.
    private static func gateway(_ name: String = "front", since: Int64 = 1, then others: [String] = []) -> EtcdGateway {
        var (gateway, route) = (EtcdGateway(), GatewayRoute())
        (gateway.metadata, gateway.spec.placement) = (ObjectMeta(name: name, namespace: "shop"), GatewayPlacement())
        (route.cluster, gateway.status.endpoints) = ("orders", ["https://instance:2379"])
        gateway.spec.placement?.pool = "main"
        gateway.noteServing(cluster("orders", uid: "record"), since: Timestamp(secondsSinceEpoch: since))
        gateway.status.route = others.reduce(route) {
            $0.next(to: $1, continuesHistory: false, cause: .user)
        }
        return gateway
    }

    /// A cluster whose gateway has taken the clients to `restored`.
    private static func moved() -> MirrorWorld {
        var world = MirrorWorld.running()
        for others in [[], ["restored"]] {
            world.facts.gateways = [gateway(then: others)]
            world.pass()
        }
        return world
    }

    private static func address(_ world: MirrorWorld) -> String? { world.text("endpoints", of: "orders-client") }

    @Test("Clients stay with their first gateway, and a later cluster with the same name has others")
    func choice() {
        let (away, late) = (Self.gateway(then: ["b", "c"]), Self.gateway("a-later", since: 2))
        func chosen(_ uid: String, _ gateways: [EtcdGateway]) -> String? {
            EtcdGateway.forClients(of: Self.cluster("orders", uid: uid), among: gateways)?.metadata.name
        }
        #expect(chosen("record", [late, away]) == "front")
        #expect(chosen("record", [late, Self.gateway(since: 3, then: ["b"])]) == "a-later")
        #expect(chosen("other", [away]) == nil)
    }

    @Test("The pass over a gateway notes its cluster, so that the clients follow a user's switch")
    func noted() {
        var world = GatewayWorld()
        let orders = Self.cluster("orders", uid: "first")
        world.facts.clusters = ["orders": orders, "restored": Self.cluster("restored", uid: "second")]
        world.settle()
        world.gateway.spec.clusterRef.name = "restored"
        world.settle()
        #expect(EtcdGateway.forClients(of: orders, among: [world.gateway])?.clusterName == "restored")
        world.gateway.metadata.deletionTimestamp = world.now
        world.pass()
        #expect(world.reasons.contains("ClientsReturn"))
    }

    @Test("The Secret follows a switch and a switch back, and each is announced once")
    func switches() {
        var world = Self.moved()
        #expect(Self.address(world) == Self.front && world.pass() == [])
        #expect(
            world.condition(ClientRoute.moved)?.reason == "GatewaySwitched" && world.condition(.ready)?.status == .true)
        world.facts.gateways = [Self.gateway(then: ["restored", "orders"])]
        world.pass()
        #expect(Self.address(world) == Self.front && world.condition(ClientRoute.moved) == nil)
        #expect(world.warnings.map(\.reason) == ["ClientsMoved", "ClientsReturned"])
    }

    @Test(
        "After the loss of a switched gateway, only a person sends the clients back", arguments: [false, true], 0..<3)
    func loss(isRestored: Bool, variant: Int) {
        var world = Self.moved()
        world.facts.gateways = [[], [Self.gateway()], [Self.gateway("other")]][variant]
        if isRestored { world.restore() }
        world.pass()
        #expect(Self.address(world) == Self.front && world.condition(.ready)?.reason == "GatewayLost")
        world.facts.kubernetesSecrets = [:]
        world.pass()
        #expect(Self.address(world) == nil)
        world.facts.gateways = []
        world.edit(["metadata": ["annotations": [ClientRoute.returnKey: "restored"]]])
        world.pass()
        #expect(Self.address(world) == Self.members && world.condition(.ready)?.status == .true)
        #expect(world.warnings.last?.reason == "ClientsReturned")
    }

    @Test(
        "New Pods leave a gateway whose resource is deleted, unless it has other data", arguments: [[], ["restored"]])
    func deleted(others: [String]) {
        var (world, gateway, origin) = (MirrorWorld.running(), Self.gateway(then: others), RecordOrigin())
        (origin.uid, origin.isDetached, origin.isDeleted) = ("resource", true, true)
        gateway.metadata.annotations[RecordOrigin.key] = origin.encoded.json
        world.facts.gateways = [gateway]
        world.pass()
        #expect(Self.address(world) == (others.isEmpty ? Self.members : Self.front))
    }
}
