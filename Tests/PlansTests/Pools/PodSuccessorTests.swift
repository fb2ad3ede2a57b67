import Model
import Testing

@testable import Plans

/// What a pool proves before it gives a Pod up, and what it keeps for the next one.
struct PodSuccessorTests {
    private static func world(_ names: [String] = ["orders"], template: [String: Value]) -> PoolWorld {
        var world = PoolWorld(clusters: names)
        world.pool.spec.podTemplate = PodTemplate()
        world.pool.spec.podTemplate?.spec = template
        return world
    }

    @Test("An eviction carries the Pod that would follow")
    func successor() {
        var world = Self.world(template: ["priorityClassName": "high"])
        guard case .evict(let pod, let dryRun) = world.step.effects.last else {
            Issue.record("no eviction: \(world.effects)")
            return
        }
        world.pass()
        #expect(world.step.effects.last == .recreate(dryRun.document))
        #expect(dryRun.predecessor == pod.pod && dryRun.document[path: "spec", "priorityClassName"] == "high")
    }

    @Test("Clusters whose next Pod is refused are asked for again, and hold up no other")
    func refusedClusters() {
        var world = PoolWorld(clusters: ["a", "b", "c", "d"])
        world.pool.spec.image += "1"
        world.facts.irreplaceable = ["default-a-1", "default-b-1", "default-c-1"]
        #expect(world.effects == ["check Pod a-1", "check Pod b-1", "check Pod c-1", "evict Pod d-1"])
    }

    @Test("The only Pod of a cluster leaves after a trial Pod with the new settings has run")
    func trial() throws {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        let (own, name) = ("default-orders-0", "default-orders-0-trial")
        world.patch(
            .pod, own, ["spec": ["containers": [["name": "host", "resources": ["limits": ["memory": "1Gi"]]]]]])
        world.cluster.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(500))
        #expect(world.pass() == ["try Pod orders-0"])
        let found = try #require(world.facts.objects[.init(.pod, name)])
        #expect(found.owner == nil && found.pod?.limits.memory == .gibibytes(499))
        #expect(world.documents[found.key]?[path: "spec", "volumes"] == nil)
        #expect(world.effects == [] && world.ready?.status == .true)
        let unfit: Value = ["type": "PodScheduled", "status": "False", "message": "3 Insufficient memory"]
        world.patch(.pod, name, ["status": ["conditions": [unfit]]])
        #expect(world.effects == [] && world.ready?.status == .false)
        #expect(world.ready?.message.contains("3 Insufficient memory") == true)

        var reverted = world
        reverted.cluster.spec.resources = nil
        #expect(reverted.effects == ["delete Pod orders-0-trial"])
        world.cluster.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(2))
        #expect(world.pass() == ["delete Pod orders-0-trial"])
        #expect(world.pass() == ["try Pod orders-0"])
        world.report(name, isReady: false)
        for effect in ["patch Pod orders-0", "delete Pod orders-0-trial", "evict Pod orders-0", "create Pod orders-0"] {
            #expect(world.pass() == [effect])
        }
    }

    private static let quota = "pods \"a\" is forbidden: exceeded quota: q, requested: "

    @Test(
        "Only the name and the share of the predecessor in a quota are no objection",
        arguments: [
            (409, "pods \"a\" already exists", true),
            (403, "pods \"a\" is forbidden: no PriorityClass with name high was found", false),
            (500, "failed calling webhook", false),
            (403, quota + "pods=1, used: pods=3, limited: pods=3", true),
            (403, quota + "pods=1, used: pods=4, limited: pods=3", false),
            (403, quota + "cpu=1500m,pods=1, used: cpu=3,pods=3, limited: cpu=3,pods=3", true),
            (403, quota + "cpu=1501m,pods=1, used: cpu=3,pods=3, limited: cpu=3,pods=3", false),
            (403, quota + "limits.memory=2Gi, used: limits.memory=3Gi, limited: limits.memory=4Gi", true),
            (403, quota + "limits.memory=2Gi, used: limits.memory=3Gi, limited: limits.memory=4095Mi", false),
            (403, quota + "limits.cpu=1, used: limits.cpu=3, limited: limits.cpu=3", false),
            (403, quota + "memory=1Ei, used: memory=0, limited: memory=1Gi", false),
        ])
    func answers(status: Int, message: String, isAdmitted: Bool) {
        let own: Value = ["resources": ["requests": ["cpu": "1"], "limits": ["memory": "1Gi"]]]
        let sidecar: Value = ["restartPolicy": "Always", "resources": ["requests": ["cpu": "500m"]]]
        let pod = PodState(["spec": ["containers": [own], "initContainers": [own, sidecar]]])
        let objection = PodDryRun(document: [:], predecessor: pod).objection(status: status, message: message)
        #expect(isAdmitted ? objection == nil : objection?.hasSuffix(message) == true)
    }

    @Test("A template is checked until Kubernetes accepts it, also in a pool without Pods")
    func template() {
        var world = Self.world([], template: ["nodeselector": ["disk": "ssd"]])
        world.pool.metadata.generation = 1
        let check = ["check Pod lodestone-template"]
        #expect(world.effects == check)
        world.pool = world.step.status(refusals: ["unknown field"]).record
        #expect(world.effects == check)
        world.pool = world.step.status(refusals: []).record
        #expect(world.effects == [])
        world.pool.metadata.generation = 2
        #expect(world.effects == check)
    }

    @Test(
        "The sample of a template is judged only by its form",
        arguments: [
            (400, "Pod in version \"v1\" cannot be handled as a Pod: strict decoding error: unknown field", false),
            (422, "Pod \"a\" is invalid: spec.tolerations[0].operator: Unsupported value", false),
            (400, "admission webhook \"limits\" denied the request", true),
            (403, "pods \"a\" is forbidden: failed quota: q: must specify requests.cpu", true),
        ])
    func sample(status: Int, message: String, isAccepted: Bool) {
        let objection = PodDryRun(document: [:], predecessor: nil).objection(status: status, message: message)
        #expect((objection == nil) == isAccepted)
    }

    @Test("An image that leaves the spec stays while a cluster needs its version, unless a release has it")
    func keptImage() throws {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        world.pool.spec.etcdImages = ["3.5.16": "etcd:16", "3.5.30": "etcd:30"]
        // The spec changes before Kubernetes has answered.
        let silence = AccessProblem(reason: EtcdHostPool.connectingReason, description: "")
        world.pool = PoolStep.status(of: world.pool, without: silence, now: world.now).record
        world.pool.spec.etcdImages = ["3.5.33": "etcd:33"]
        func images(_ world: PoolWorld) -> [String] {
            world.step.status(refusals: []).record.status.etcdImages.values.sorted()
        }
        world.pool = world.step.status(refusals: []).record
        #expect(images(world) == ["etcd:30", "etcd:33"] && world.pool.spec.etcdImages.count == 1)
        #expect(world.ready?.message.contains("etcd 3.5.30 is not in spec.etcdImages") == true)
        world.cluster.spec.size = 3
        for _ in 0..<3 { world.pass() }
        let first = try #require(
            world.documents[.init(.pod, "default-orders-2")]?[path: "spec", "initContainers"]?.array)
        #expect(first.last?["image"] == "etcd:30")

        var released = world
        released.facts.releases = ["3.5.30"]
        #expect(images(released) == ["etcd:33"])
        world.cluster.spec.version = "3.5.33"
        #expect(images(world) == ["etcd:30", "etcd:33"], "its member still runs the former version")
        world.cluster.status.members[0].settings?.version = "3.5.33"
        #expect(images(world) == ["etcd:33"])
    }
}
