import Model
import Testing

@testable import Plans

/// Webhooks, defaults and people change the objects of a pool, which restores its own fields and no others.
struct ObjectDriftTests {
    private static let (base, host) = ("default-orders", "default-orders-0")

    private static func world() -> PoolWorld {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        world.facts.clientSecrets = ["default/orders": "1"]
        world.pass()
        return world
    }

    @Test(
        "An own field is restored by one patch",
        arguments: [
            ("services", base, #"{"spec":{"selector":{"app":"other","lodestone.dev/owner":null}}}"#),
            ("services", base, #"{"spec":{"ports":[{"name":"client","port":2379,"targetPort":80}]}}"#),
            ("services", base, #"{"spec":{"ports":[{"name":"renamed","port":2379}]}}"#),
            ("services", base, #"{"metadata":{"labels":{"lodestone.dev/purpose":null}}}"#),
            ("services", "lodestone-main", #"{"spec":{"publishNotReadyAddresses":null}}"#),
            ("poddisruptionbudgets", base, #"{"spec":{"minAvailable":null,"maxUnavailable":3}}"#),
            ("poddisruptionbudgets", base, #"{"spec":{"selector":{"matchLabels":{"app":"other"}}}}"#),
            ("pods", host, #"{"metadata":{"labels":{"lodestone.dev/owner":null}}}"#),
            ("persistentvolumeclaims", host, #"{"metadata":{"annotations":{"lodestone.dev/name":null}}}"#),
        ])
    func restored(kind: String, name: String, patch: String) throws {
        var world = Self.world()
        let key = PoolObject.Key(try #require(PoolObject.Kind(rawValue: kind)), name)
        let before = try #require(world.documents[key])
        world.patch(key.kind, name, try Value(json: patch))
        #expect(world.pass().count == 1)
        #expect(world.documents[key] == before && world.effects == [])
    }

    @Test("The fields of others cause no write, and outlast one")
    func foreignFields() {
        var world = Self.world()
        let client: Value = ["name": "client", "port": 2379, "targetPort": 2379, "protocol": "TCP", "nodePort": 30000]
        let spec: Value = ["type": "NodePort", "ports": [["name": "metrics", "port": 9000], client]]
        world.patch(.service, Self.base, ["metadata": ["labels": ["team": "db"]], "spec": spec])
        let before = world.documents
        #expect(world.effects == [])
        let moved = client.merging(patch: ["targetPort": 80])
        world.patch(.service, Self.base, ["spec": ["ports": [["name": "metrics", "port": 9000], moved]]])
        #expect(world.pass() == ["patch Service orders"] && world.documents == before)
    }

    @Test("A Secret is written again if one of its own keys has changed", arguments: ["-client", "-0-host"])
    func secrets(ending: String) throws {
        var world = Self.world()
        let key = PoolObject.Key(.secret, Self.base + ending)
        let plain = try #require(world.documents[key])
        world.put(SecretNote.added(to: plain.merging(patch: ["data": ["own": "YQ=="]])), as: key)
        world.patch(.secret, key.name, ["data": ["added": "Yg=="]])
        #expect(world.effects == [] && world.facts.objects[key]?.keys.contains("added") == false)
        for value in [Value.string("Yg=="), .null] {
            world.patch(.secret, key.name, ["data": ["own": value]])
            #expect(world.effects == ["patch Secret orders\(ending)"])
        }
    }

    @Test(
        "A Pod that starts is outdated by a former copier, but not by the init container of a webhook",
        arguments: [("istio-init", false), ("etcd-proxy", false), ("etcd-3-5-30-0a1b2c", true)])
    func injected(name: String, isOutdated: Bool) {
        var world = Self.world()
        world.patch(.pod, Self.host, ["spec": ["initContainers": [["name": .string(name)], ["name": "tools"]]]])
        world.report(Self.host, runs: false)
        #expect(world.effects == (isOutdated ? ["evict Pod orders-0"] : []))
    }

    @Test("A default for another limit is accepted, and another value for an own limit is reported")
    func limits() {
        var world = Self.world()
        world.cluster.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(1))
        world.put(nil, as: .init(.pod, Self.host))
        world.pass()
        world.report(Self.host)
        for (memory, isMet) in [("1024Mi", true), ("2Gi", false)] {
            let limits: Value = ["cpu": "500m", "memory": .string(memory)]
            world.patch(.pod, Self.host, ["spec": ["containers": [["name": "host", "resources": ["limits": limits]]]]])
            #expect(world.effects == [])
            #expect(world.ready?.message.contains("500m CPU and 2Gi of memory instead of spec.resources") == !isMet)
        }
    }

    @Test("The Pods of a gateway get its resources, which need a pool and room for the hold")
    func gatewayResources() {
        var (gateway, resources) = (EtcdGateway(), GatewayResources())
        gateway.metadata = ObjectMeta(name: "front", namespace: "default")
        (resources.cpu, resources.memory) = (CPUCount(millicores: 49), .mebibytes(95))
        gateway.spec.resources = resources
        #expect(gateway.validate().map(\.path.description) == ["spec.resources"])
        gateway.spec.placement = GatewayPlacement()
        gateway.spec.placement?.pool = "main"
        #expect(gateway.validate().map(\.path.description) == ["spec.resources.cpu", "spec.resources.memory"])
        (resources.cpu, resources.memory) = (CPUCount(millicores: 50), .mebibytes(96))
        gateway.spec.resources = resources
        #expect(gateway.validate().isEmpty)
        var world = PoolWorld()
        world.facts.gateways = [gateway]
        for _ in 0..<3 { world.pass() }
        let agent = world.documents[.init(.pod, "default-front-gateway-0")]?[path: "spec", "containers"]?.array?.first
        let amounts: Value = ["cpu": "50m", "memory": "96Mi"]
        #expect(agent?["resources"] == ["requests": amounts, "limits": amounts])
    }
}
