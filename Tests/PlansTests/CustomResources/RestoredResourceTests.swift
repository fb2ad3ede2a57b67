import Model
import Testing

@testable import Plans

/// What outlives the deletion of a resource, and its return without a status.
struct RestoredResourceTests {
    private static func cluster(_ name: String, isDeleted: Bool = false) -> EtcdCluster {
        var (cluster, origin) = (GatewayWorld.cluster(name), RecordOrigin())
        (origin.uid, origin.isDeleted, origin.isDetached) = ("resource", isDeleted, isDeleted)
        (cluster.metadata.uid, cluster.metadata.annotations[RecordOrigin.key]) = (name, origin.encoded.json)
        return cluster
    }

    private static func world(_ kind: Kind, spec: Value = [:], status: Value) -> MirrorWorld {
        let names: Value =
            kind == EtcdMigration.kind
            ? ["sourceRef": ["name": "old"], "destinationRef": ["name": "new"]] : ["clusterRef": ["name": "old"]]
        var world = MirrorWorld(kind, spec: names.merging(patch: spec))
        world.facts.clusters = [cluster("old"), cluster("new")]
        world.pass()
        world.report(status)
        world.pass()
        return world
    }

    private static let serving: Value = ["route": ["cluster": "old"], "endpoints": ["https://instance:2379"]]
    private static let switched: Value = serving.merging(patch: [
        "route": ["cluster": "new", "formerClusters": ["old"]]
    ])

    @Test(
        "Without status and record, work is not done again and a gateway does not return",
        arguments: [
            (EtcdBackup.kind, "RecordRemoved"), (EtcdMigration.kind, "RecordRemoved"),
            (EtcdGateway.kind, "ClusterLeft"),
        ] as [(Kind, String)])
    func lost(kind: Kind, reason: String) {
        var world = Self.world(kind, status: Self.switched)
        world.facts.record = .none
        world.restore()
        var (copy, fresh) = (world, world)
        #expect(world.pass() == [.status] && world.pass() == [])
        #expect(world.condition(CustomKind.accepted)?.reason == reason)
        copy.edit(["metadata": ["namespace": "staging"]])
        #expect(copy.pass().contains(.spec), "a copy in another namespace is something new")
        fresh.edit(["metadata": ["annotations": nil]])
        #expect(fresh.pass().contains(.spec), "and so is a manifest")
    }

    @Test("A restored cluster asks for its members, and repeats no request")
    func cluster() {
        var world = MirrorWorld.running()
        world.edit(["metadata": ["annotations": [EtcdCluster.operationKey: "1"]]])
        world.pass()
        world.facts.record = .none
        world.restore()
        world.pass()
        #expect(world.annotations[EtcdCluster.adoptionKey] == "shop-orders-1")
        #expect(world.annotations[EtcdCluster.operationKey] == nil)
    }

    @Test("A restored backup takes its own record, and not a later one with its name")
    func laterBackup() {
        var world = Self.world(EtcdBackup.kind, status: ["phase": "Succeeded", "location": "s3://b/first"])
        world.facts.isNamespaceDeleted = true
        let isKept = world.delete()
        #expect(isKept)
        world.restore()
        var (later, lost) = (world, world)
        world.pass()
        #expect(world.facts.isOwnRecord && world.status["location"] == "s3://b/first")
        later.facts.record?["metadata"]?["uid"] = "later"
        lost.facts.record = .none
        #expect(!later.pass().contains(.spec) && !lost.pass().contains(.spec))
        #expect(lost.condition(.ready)?.message.contains("s3://b/first") == true)
    }

    @Test("A refused annotation is reported, and holds nothing up")
    func refusedMemory() {
        var world = MirrorWorld()
        world.failures[.memory] = "denied by a webhook"
        #expect(world.pass() == [.finalizer, .spec, .status] && world.warnings.map(\.reason) == ["NotAnnotated"])
    }

    @Test(
        "A record stays while clients can depend on it, and goes by itself afterwards",
        arguments: [
            (EtcdGateway.kind, [:], serving, true), (EtcdGateway.kind, [:], switched, true),
            (EtcdGateway.kind, [:], [:], false), (EtcdMigration.kind, [:], ["phase": "Completed"], true),
            (EtcdMigration.kind, [:], ["phase": "CutOver"], true), (EtcdMigration.kind, [:], ["phase": "Ready"], false),
            (EtcdMigration.kind, ["cutover": ["source": "Released"]], ["phase": "Completed"], false),
            (EtcdMigration.kind, [:], ["phase": "RolledBack"], false),
            (EtcdBackup.kind, [:], ["phase": "Succeeded"], false),
        ] as [(Kind, Value, Value, Bool)])
    func protection(kind: Kind, spec: Value, status: Value, stays: Bool) {
        var world = Self.world(kind, spec: spec, status: status)
        var unprotected = world
        unprotected.edit(["metadata": ["annotations": [RecordProtection.key: "true"]]])
        let outcomes = [unprotected.delete(), world.delete()]
        #expect(outcomes == [false, stays])
        guard stays else { return }
        #expect(world.warnings.map(\.reason) == ["Detached"] && world.pass() == [])
        #expect(MirrorStep(world.facts, now: MirrorWorld.now).pause(atMost: .seconds(30)) != nil)
        var restored = world
        restored.restore()
        restored.pass()
        #expect(restored.facts.isOwnRecord && restored.facts.origin?.isDeleted == false)
        world.facts.clusters = []
        #expect(world.pass() == [.deletion])
    }

    @Test("A gateway goes with the resource of its only cluster, and never because its own is missing")
    func uninstall() {
        var world = Self.world(EtcdGateway.kind, status: Self.serving)
        world.facts.clusters = [Self.cluster("old", isDeleted: true)]
        var missing = world
        missing.facts.resource = nil
        #expect(missing.pass() == [.origin] && missing.pass() == [])
        let isKept = world.delete()
        #expect(!isKept)
    }

    @Test("A new gateway does not put former data behind the address of a lost one")
    func newGateway() {
        var world = MirrorWorld(EtcdGateway.kind, spec: ["clusterRef": ["name": "old"]])
        let cluster: Value = ["status": ["clients": ["gateway": "orders", "cluster": "new"]]]
        world.facts.wantedCluster = CustomResource(cluster)
        #expect(!world.pass().contains(.spec) && world.condition(CustomKind.accepted)?.reason == "ClusterLeft")
        world.facts.wantedCluster = CustomResource(
            cluster.merging(patch: ["metadata": ["annotations": [ClientRoute.returnKey: "new"]]]))
        #expect(world.pass().contains(.spec))
    }
}
