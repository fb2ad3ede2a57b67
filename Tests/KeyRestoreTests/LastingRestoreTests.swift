import Etcd
import Kubernetes
import Model
import TestSupport
import Testing

@testable import KeyRestore

/// What keeps restored objects from being deleted again, and from destroying other data.
struct LastingRestoreTests {
    private typealias Keys = SampleKeys
    private static let definitionPath = "apiextensions.k8s.io/customresourcedefinitions/widgets.example.com"
    private static let claim = Keys.object("persistentvolumeclaims/a/data", spec: ["volumeName": "disk"])
    private static let chain = [
        Keys.object("persistentvolumeclaims/a/data", metadata: Keys.owned(by: "StatefulSet", "db")),
        Keys.object("example.com/widgets/a/w"),
        Keys.object("statefulsets/a/db", metadata: owned(byWidget: "w", "v1")),
    ]

    private static func owned(byWidget name: String, _ version: String) -> Value {
        let reference: Value = [
            "apiVersion": .string("example.com/\(version)"), "kind": "Widget", "name": .string(name),
            "uid": .string(name),
        ]
        return ["ownerReferences": [reference]]
    }

    private static func definition(_ versions: String..., scope: Value = "Namespaced") -> KeyValue {
        let entries: [Value] = versions.map { ["name": .string($0), "served": true] }
        return Keys.object(definitionPath, spec: ["versions": .array(entries), "scope": scope])
    }

    private static func volume(_ policy: Value) -> KeyValue {
        let reference: Value = ["namespace": "a", "name": "data", "uid": "data"]
        return Keys.object(
            "persistentvolumes/disk", spec: ["persistentVolumeReclaimPolicy": policy, "claimRef": reference])
    }

    private static func stored(_ write: KeyWritePlan.Write) -> KeyValue {
        KeyValue(key: write.entry.key.bytes, value: write.value ?? [], createRevision: 11, modRevision: 11, version: 1)
    }

    @Test("Objects get a deleted owner only after they were written; the undo and a second run recognize them")
    func owners() {
        let plan = Keys.plan(past: Self.chain)
        #expect(plan.summary == ["Create data", "Create w", "Create db"])
        #expect(plan.writes.allSatisfy { StoredOwners.uids(in: $0.value ?? []).isEmpty })
        let written = plan.writes.map(Self.stored)
        let watch = RestoreWatch(of: plan.writes.map { ($0, 11) }, registry: nil)
        let second = watch.attachments(written)
        #expect(second.map(\.value) == [Self.chain[0].value, Self.chain[2].value])
        #expect(Keys.plan(past: Self.chain, present: written).summary == ["Change data", "Change db", "Same w"])

        var record = UndoRecord(of: plan.writes, at: 10, clusterID: "c", registry: nil)
        record.finish(plan.writes.map { _ in (.written, 11) })
        record.amend(by: second.map { ($0, 12) })
        var present = PresentKeys()
        for key in written { present.keys[key.key] = key }
        for write in second {
            let key = write.entry.key.bytes
            present.keys[key] = KeyValue(key: key, value: write.value ?? [], modRevision: 12, version: 2)
        }
        #expect(
            UndoPlanner(record, overwrites: false).plan(present).summary == ["Delete db", "Delete w", "Delete data"])

        #expect(watch.failure(written) == nil)
        #expect(watch.failure(Array(written.prefix(2)))?.contains("restart kube-controller-manager") == true)
    }

    @Test("References are held back only if the owner was deleted", arguments: [(3, false), (9, true)])
    func livingOwner(created: Int64, isHeld: Bool) {
        var owner = Self.chain[1]
        owner.createRevision = created
        #expect(Keys.plan(past: [Self.chain[2]], present: [owner]).writes.map { $0.owned != nil } == [isHeld])
    }

    @Test("A reference gets the version that the collector watches")
    func versions() throws {
        let present = [Self.definition("v1", "v10beta1", "v2", "v3alpha1")]
        let value = try #require(Keys.plan(past: Self.chain, present: present).writes.last?.owned)
        #expect(String(decoding: value, as: UTF8.self).contains("example.com/v2"))
    }

    @Test("In protobuf, only the references change")
    func protobuf() throws {
        typealias Bytes = KubernetesBytes
        func object(_ version: String?) -> [UInt8] {
            let owner = version.map { Bytes.field(13, Bytes.field(4, "u") + Bytes.field(5, $0)) } ?? []
            return Bytes.object("v1", "Pod", Bytes.field(1, Bytes.field(1, "p") + owner) + Bytes.number(99, 0))
        }
        #expect(StoredOwners.uids(in: object("v1")) == ["u"])
        #expect(StoredOwners.removingOwners(from: object("v1")) == object(nil))
        #expect(StoredOwners.adding(ownersOf: object("v1"), to: object(nil)) == object("v1"))
        #expect(StoredOwners.setting(versions: ["u": "v2"], in: object("v1")) == object("v2"))
    }

    @Test("A volume that Kubernetes would erase is written only after a claim that stays")
    func volumes() {
        let (erased, kept) = (Self.volume("Delete"), Self.volume("Retain"))
        let newer = Keys.object(
            "persistentvolumeclaims/a/data", metadata: ["uid": "new"], spec: ["volumeName": "other"])
        for (past, present, summary) in [
            ([erased], [], ["ClaimMissing disk"]), ([kept], [], ["Create disk"]),
            ([erased], [Self.claim], ["Create disk"]), ([erased], [newer], ["ClaimMissing disk"]),
            ([erased, Self.claim], [], ["Create data", "Create disk"]),
            ([erased, Self.chain[0]], [], ["Create data", "ClaimMissing disk"]),
            ([Self.claim], [newer], ["ClaimReplaced data"]),
        ] as [([KeyValue], [KeyValue], [String])] {
            #expect(Keys.plan(past: past, present: present) { $0.overwrites = true }.summary == summary)
        }
        #expect(Keys.plan(past: [erased, Self.claim]).writes.map(\.claim) == [nil, Self.claim.key])
    }

    @Test("An object that its present definition cannot serve is left, with its dependents")
    func dropped() {
        for present in [Self.definition("v2"), Self.definition("v1", scope: "Cluster")] {
            let plan = Keys.plan(past: Self.chain, present: [present])
            #expect(plan.summary == ["OwnerLeft data", "NotServed w", "OwnerLeft db"])
            #expect(plan.notes.count == 2)
        }
    }

    @Test("The search finds what the deletion of a definition removed, and names encrypted objects")
    func dependents() {
        let sealed = Keys.key("/registry/secrets/a/s", "k8s:enc:aescbc:v1:k1:?")
        let past = Self.chain + [sealed, Keys.object("configmaps/a/other"), Keys.object("statefulsets/b/db2")]
        var search = DependentSearch(from: [Self.definition("v1")], registry: nil)
        while !search.ranges.isEmpty { search.add(past.filter { search.reads($0.key) }.compactMap(search.kept)) }
        #expect(search.found == [Self.chain[1], Self.chain[2], Self.chain[0]] && search.hidden == [sealed.key])
        #expect(search.notes(existing: [sealed.key], isRestored: true).isEmpty)
        let notes = search.notes(existing: [Self.chain[0].key], isRestored: false)
        #expect(notes.map { $0.prefix { $0 != ":" }.suffix(3) } == ["(2)", "(1)"])
    }

    @Test("Manifests have claims before their owners, and no finished Job")
    func manifests() {
        let job = #"{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"j"},"status":{"conditions":"#
        func key(_ status: String) -> KeyValue {
            Keys.key("/registry/jobs/a/j", job + #"[{"type":"Complete","status":"\#(status)"}]}}"#)
        }
        for (status, names) in [("True", ["data", "w", "db"]), ("False", ["data", "w", "db", "j"])] {
            let manifests = KeyManifests(of: Self.chain + [key(status)], registry: nil) { _ in false }
            #expect(manifests.objects.compactMap { $0[path: "metadata", "name"]?.string } == names)
        }
    }
}
