import Model
import Store
import TestSupport
import Testing

@testable import Admission

/// What admission accepts of records that come from Kubernetes, and of the pools that mirror them.
@Suite(.timeLimit(.minutes(5)))
struct OriginRulesTests {
    private static let attached = #"{"uid":"1","digest":"a"}"#

    private static func cluster(size: Int, origin: String?) -> Value {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "shop")
        (cluster.spec.version, cluster.spec.size, cluster.metadata.annotations[RecordOrigin.key]) = (
            "3.5.30", size, origin
        )
        return cluster.document
    }

    @Test(
        "Only the mirror changes the spec of an attached record",
        arguments: [
            (attached, attached, 5, false), (attached, nil, 5, false), (attached, nil, 3, true),
            (attached, #"{"uid":"1","digest":"b"}"#, 5, true), ("open", "open", 5, true), (nil, nil, 5, true),
            (#"{"uid":"1","detached":true}"#, #"{"uid":"1","detached":true}"#, 5, true),
        ] as [(String?, String?, Int, Bool)])
    func changes(old: String?, new: String?, size: Int, isAllowed: Bool) {
        let stored = Self.cluster(size: 3, origin: old)
        let problems = RecordRules.problems(
            Self.cluster(size: size, origin: new), replacing: stored, of: EtcdCluster.kind)
        #expect(
            problems.map { $0.message.contains("kubectl -n shop edit etcdcluster/orders") } == (isAllowed ? [] : [true])
        )
        #expect((OriginRules.objection(toRemoving: stored, of: EtcdCluster.kind) != nil) == (old == Self.attached))
    }

    @Test("No command changes a copied Secret, or withdraws the request for the members of a lost record")
    func others() {
        func paths(_ kind: Kind, _ old: Value, _ patch: Value) -> [String] {
            RecordRules.problems(old.merging(patch: patch), replacing: old, of: kind).map(\.path.description)
        }
        let secret: Value = ["metadata": ["name": "a", "annotations": [RecordOrigin.key: .string(Self.attached)]]]
        #expect(paths(Secret.kind, secret, ["data": ["a": "eA=="]]) == ["data"])
        let lost = Self.cluster(size: 3, origin: #"{"uid":"1","requests":{"lodestone.dev/adopt":"x"}}"#)
            .merging(patch: ["metadata": ["annotations": [EtcdCluster.adoptionKey: "x"]]])
        let removal: Value = ["metadata": ["annotations": [EtcdCluster.adoptionKey: nil]]]
        #expect(paths(EtcdCluster.kind, lost, removal) == ["metadata.annotations[lodestone.dev/adopt]"])
    }

    @Test("Kubernetes refuses no change that admission would accept")
    func immutableFields() throws {
        let (one, other): (Value, Value) = (["name": "a"], ["name": "c"])
        let specs: [Kind: (old: Value, changes: [String: Value])] = [
            EtcdCluster.kind: (
                ["version": "3.5.30"],
                ["provider": ["provider": "Imported", "version": nil, "endpoints": ["http://a:1"]]]
            ),
            EtcdInspection.kind: (
                ["clusterRef": one, "type": "Health"],
                ["clusterRef": ["clusterRef": other], "type": ["type": "Checkup"]]
            ),
            EtcdBackup.kind: (["clusterRef": one], ["clusterRef": ["clusterRef": other]]),
            EtcdMigration.kind: (
                ["sourceRef": one, "destinationRef": ["name": "b"]],
                [
                    "sourceRef": ["sourceRef": other], "destinationRef": ["destinationRef": other],
                    "method": ["method": "Copy"],
                ]
            ),
        ]
        for custom in CustomKind.all {
            guard case .object(let parts) = custom.registered.schema.shape,
                case .object(let fields) = parts.first(where: { $0.name == "spec" })?.schema.shape
            else { throw TestSupportError("\(custom.kind) has no spec") }
            for field in fields where field.schema.isImmutable {
                let old: Value = ["metadata": ["name": "x"], "spec": try #require(specs[custom.kind]?.old)]
                let new = old.merging(patch: ["spec": try #require(specs[custom.kind]?.changes[field.name])])
                let problems = RecordRules.problems(new, replacing: old, of: custom.kind)
                #expect(problems.contains { $0.path.description == "spec.\(field.name)" }, "\(problems)")
            }
        }
    }

    @Test("No namespace has two pools, and none mirrors the controller's own")
    func namespaces() async throws {
        func pool(_ name: String, _ namespaces: [String]) -> EtcdHostPool {
            var pool = EtcdHostPool()
            pool.metadata = ObjectMeta(name: name, namespace: "")
            (pool.spec.namespace, pool.spec.image, pool.spec.customResourceNamespaces) = ("etcd", "image", namespaces)
            return pool
        }
        let directory = try TemporaryDirectory("pools")
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        try await store.create(pool("first", ["shop"]))
        for (name, namespaces, count) in [("first", ["*"], 0), ("b", ["bank"], 0), ("b", ["shop"], 1), ("b", ["*"], 1)]
        {
            let problems = try await PoolRules(store: store).problems(
                pool(name, namespaces).document, replacing: nil, of: EtcdHostPool.kind)
            #expect(problems.count == count, "\(name) \(namespaces)")
        }
        #expect(
            !pool("all", ["*"]).mirrors("lodestone-system") && pool("own", ["lodestone-system"]).validate().count == 1)
        await store.close()
    }
}
