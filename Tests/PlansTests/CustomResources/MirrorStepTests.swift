import Model
import Testing

@testable import Plans

/// What the mirror writes for a custom resource, and what it never writes.
struct MirrorStepTests {
    private static let deleted: Value = ["metadata": ["deletionTimestamp": MirrorWorld.now.encoded]]

    @Test("A new resource gets its finalizer before its record, which has the pool and only the user's labels")
    func creation() {
        var world = MirrorWorld()
        let labels: Value = ["team": "a", EtcdCluster.drillKey: "true", EtcdRollout.importanceLabel: "2"]
        world.edit(["metadata": ["labels": labels, "annotations": ["lodestone.dev/reach": "all", "note": "x"]]])
        #expect(world.pass() == [.finalizer, .spec, .status])
        #expect(world.facts.record?["spec"] == ["version": "3.5.30", "placement": ["pool": "main"]])
        #expect(world.facts.record?[path: "metadata", "labels"] == ["team": "a", EtcdRollout.importanceLabel: "2"])
        #expect(world.annotations.members?.keys == [RecordOrigin.key])
        #expect(world.condition(.ready)?.status == .unknown && world.status["observedGeneration"] == 0)
        #expect(world.pass() == [])
    }

    @Test(
        "Only what would run inside the controller gets the pool",
        arguments: [
            (EtcdCluster.kind, ["provider": "Imported"], nil), (EtcdCluster.kind, ["placement": ["pool": "b"]], "b"),
            (EtcdCluster.kind, ["placement": ["hostSelector": ["a": "b"]]], nil), (EtcdGateway.kind, [:], "main"),
            (EtcdMigration.kind, [:], "main"), (EtcdMigration.kind, ["method": "Copy"], nil),
            (EtcdMigration.kind, ["method": "Copy", "destination": [:]], "main"), (EtcdBackup.kind, [:], nil),
        ] as [(Kind, Value, String?)])
    func defaultPool(kind: Kind, spec: Value, pool: String?) {
        var world = MirrorWorld(kind, spec: spec)
        world.pass()
        let place = world.facts.record?[path: "spec", "placement"] ?? world.facts.record?[path: "spec", "destination"]
        #expect(place?["pool"]?.string == pool)
    }

    @Test("A person's record is taken only after it was handed over, and stays on its machines")
    func handOver() {
        var world = MirrorWorld()
        world.facts.record = ["metadata": ["uid": "record", "generation": 1], "spec": ["version": "3.4.23"]]
        #expect(world.pass() == [.finalizer, .status])
        #expect(world.condition(CustomKind.accepted)?.reason == "NameTaken" && world.status["record"] == nil)
        var leaving = world
        leaving.edit(Self.deleted)
        #expect(leaving.pass() == [.finalizer] && leaving.facts.record != nil)
        world.facts.record?["metadata"]?["annotations"] = [RecordOrigin.key: "open"]
        #expect(world.pass() == [.spec, .status])
        #expect(world.facts.record?["spec"] == ["version": "3.5.30"])
    }

    @Test("Ready and the generations are those of the record, but a refused spec is never Ready")
    func generations() {
        var world = MirrorWorld.running()
        func shown() -> String {
            let ready = world.condition(.ready)
            return
                "\(ready?.status.rawValue ?? "") \(ready?.observedGeneration ?? -1) \(world.status["observedGeneration"]?.json ?? "")"
        }
        #expect(shown() == "True 1 1")
        world.failures[.spec] = "spec.size: 9 is not supported"
        world.edit(["spec": ["size": 9]])
        #expect(world.pass() == [.spec, .status] && world.pass() == [.spec])
        #expect(shown() == "False 2 2" && world.status["phase"] == world.facts.record?[path: "status", "phase"])
        #expect(world.warnings == [MirrorWarning(reason: "Refused", message: "spec.size: 9 is not supported")])
        world.failures = [:]
        world.edit(["spec": ["size": 5]])
        world.pass()
        #expect(shown() == "Unknown 3 2")
        world.report([:], ready: 2)
        world.pass()
        #expect(shown() == "True 3 2")
        world.report(["observedGeneration": 2])
        world.pass()
        #expect(shown() == "True 3 3")
    }

    @Test("A refusal that lasts for five minutes is a finding, until the manifest is corrected")
    func stoppedWork() {
        var world = MirrorWorld.running()
        func code(after seconds: Int) -> FindingCode? {
            MirrorStep(world.facts, now: MirrorWorld.now + .seconds(seconds)).finding?.code
        }
        world.failures[.spec] = "spec.size: 9 is not supported"
        world.edit(["spec": ["size": 9]])
        world.pass()
        #expect(code(after: 299) == nil && code(after: 300) == .workStopped)
        world.failures = [:]
        world.pass()
        #expect(code(after: 300) == nil)
    }

    @Test("Times and figures of a record cause no write, and another phase does")
    func idle() {
        var world = MirrorWorld.running()
        var conditions = world.facts.record?[path: "status", "conditions"]?.array ?? []
        conditions[0]["message"] = "17 serve"
        world.report(["revision": 9, "observedTime": "2027-01-01T00:00:00Z", "conditions": .array(conditions)])
        #expect(world.pass() == [])
        world.report(["phase": "Degraded"])
        #expect(world.pass() == [.status] && world.status["phase"] == "Degraded")
    }

    @Test("A missing resource detaches its record, and the next one with its name takes it")
    func absence() {
        var world = MirrorWorld.running()
        world.facts.resource = nil
        #expect(world.pass() == [.origin] && world.pass() == [])
        #expect(MirrorStep(world.facts, now: MirrorWorld.now).finding?.code == .detached)
        world.edit(["metadata": ["uid": "other"], "status": nil])
        #expect(world.pass() == [.spec, .secret("orders-client"), .status])
        #expect(world.facts.origin?.uid == "other" && MirrorStep(world.facts, now: MirrorWorld.now).finding == nil)
    }

    @Test("A deleted resource always goes, and takes its record only if that is meant and allowed")
    func deletion() {
        func outcome(_ change: (inout MirrorWorld) -> Void) -> (subjects: [MirrorEffect.Subject], isKept: Bool) {
            var world = MirrorWorld.running()
            world.edit(Self.deleted)
            change(&world)
            let subjects = world.pass()
            #expect(world.facts.resource?.finalizers == [])
            #expect(world.warnings.map(\.reason) == (world.facts.record == nil ? [] : ["Detached"]))
            return (subjects, world.facts.record != nil)
        }
        #expect(outcome { _ in } == ([.origin, .deletion, .finalizer], false))
        #expect(outcome { $0.failures[.deletion] = "protected" } == ([.origin, .deletion, .finalizer], true))
        // A definition that is no older than the deletion has replaced the one with which the resource went.
        for time in [nil, MirrorWorld.now, MirrorWorld.now + .seconds(5)] {
            #expect(
                outcome { $0.facts.definitionTime = time } == ([.origin, .secret("orders-client"), .finalizer], true))
        }
        #expect(outcome { $0.facts.pool = nil } == ([.origin, .finalizer], true))
        #expect(outcome { $0.edit(["spec": ["size": 5]]) } == ([.spec, .origin, .deletion, .finalizer], false))
        let refused = outcome {
            $0.edit(["spec": ["size": 9, "deletionProtection": true]])
            $0.failures[.spec] = "refused"
        }
        #expect(refused == ([.spec, .origin, .finalizer], true))
    }

    @Test("A namespace that is no longer mirrored gets its resources released, once")
    func unmirrored() {
        var world = MirrorWorld.running()
        world.facts.pool = nil
        #expect(world.pass() == [.status, .finalizer, .origin] && world.pass() == [])
        #expect(world.condition(.ready)?.status == .unknown && world.status["incarnation"] == "shop-orders-1")
    }

    @Test("A resource that never had a record is released too when its namespace is no longer mirrored")
    func unmirroredRefusal() {
        var world = MirrorWorld()
        world.failures[.spec] = "refused"
        world.pass()
        #expect(world.facts.resource?.poolUID == "pool-uid")
        world.facts.pool = nil
        #expect(world.pass() == [.status, .finalizer] && world.facts.resource?.finalizers == [])
    }

    @Test("A new label does not take back what a command has changed in a migration")
    func commands() {
        var world = MirrorWorld(EtcdMigration.kind, spec: ["cutover": ["approved": false]])
        world.pass()
        world.facts.record?["spec"]?["cutover"] = ["approved": true]
        world.edit(["metadata": ["labels": ["chart": "2"]]])
        #expect(world.pass().contains(.spec) && world.facts.record?[path: "spec", "cutover"] == ["approved": true])
        world.edit(["spec": ["paused": true]])
        #expect(world.pass().contains(.spec) && world.facts.record?[path: "spec", "cutover"] == ["approved": false])
    }

    @Test("A cluster whose record is lost asks for its members, also after an edit")
    func lostCluster() {
        var world = MirrorWorld.running()
        world.facts.record = .none
        for size in [3, 5] as [Value] {
            world.edit(["spec": ["size": size]])
            world.pass()
            #expect(world.annotations[EtcdCluster.adoptionKey] == "shop-orders-1")
            #expect(world.status["incarnation"] == "shop-orders-1")
        }
        world.facts.record?["metadata"]?["annotations"]?[EtcdCluster.adoptionKey] = .none
        #expect(world.pass() == [.spec] && world.annotations[EtcdCluster.adoptionKey] == "shop-orders-1")
        var conditions: [Condition] = []
        conditions.set(
            Condition(.ready, .false, reason: "AdoptionRefused", message: "none exist. Remove the annotation"),
            at: MirrorWorld.now, generation: 2)
        world.report(["conditions": conditions.encoded])
        world.pass()
        #expect(world.condition(.ready)?.reason == "RecordLost")
        #expect(world.condition(.ready)?.message.contains("annotation") == false)
    }

    @Test(
        "Lost work is not done again, and a lost gateway does not return",
        arguments: [EtcdBackup.kind, EtcdMigration.kind, EtcdGateway.kind])
    func lostWork(kind: Kind) {
        var world = MirrorWorld(kind, spec: ["clusterRef": ["name": "old"]])
        world.pass()
        world.report(["route": ["cluster": "new", "formerClusters": ["old"]]])
        world.pass()
        world.facts.record = .none
        #expect(world.pass() == [.status] && world.pass() == [])
        #expect(world.condition(.ready)?.status == .false)
        world.edit(["spec": ["clusterRef": ["name": "new"]]])
        #expect(world.pass().contains(.spec) == (kind == EtcdGateway.kind))
    }

    @Test("A request is passed once for each value, and not to a new record")
    func requests() {
        let key = EtcdCluster.operationKey
        var world = MirrorWorld.running()
        world.edit(["metadata": ["annotations": [key: "1"]]])
        world.pass()
        world.edit(["spec": ["size": 5]])
        world.pass()
        #expect(world.annotations[key] == "1", "it still waits")
        world.facts.record?["metadata"]?["annotations"]?[key] = .none
        world.edit(["spec": ["size": 3]])
        world.pass()
        #expect(world.annotations[key] == nil)
        world.edit(["metadata": ["annotations": [key: "2"]]])
        world.pass()
        #expect(world.annotations[key] == "2")
        world.facts.record = .none
        world.pass()
        #expect(world.annotations[key] == nil)
    }
}
