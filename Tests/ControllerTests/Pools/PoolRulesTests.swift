import Model
import Store
import TestSupport
import Testing

@testable import Admission
@testable import Plans

/// What admission accepts of pools, of their hosts, and of the records that name them.
@Suite(.timeLimit(.minutes(5)))
struct PoolRulesTests {
    private static func fields(_ problems: [FieldProblem]) -> [String] { problems.map(\.path.description) }

    @Test(
        "Each invalid field of a pool is named",
        arguments: [
            (#"{"spec":{"etcdImages":{"3.5.16":"a:1"},"storageClass":"a.b","namespaces":["*","team"]}}"#, nil),
            (#"{"metadata":{"name":"a.b"}}"#, "metadata.name"),
            (#"{"metadata":{"name":"\#(String(repeating: "a", count: 41))"}}"#, "metadata.name"),
            (#"{"spec":{"namespace":"a.b"}}"#, "spec.namespace"),
            (#"{"spec":{"clusterDomain":"cluster.local."}}"#, "spec.clusterDomain"),
            (#"{"spec":{"storageClass":"Fast"}}"#, "spec.storageClass"),
            (#"{"spec":{"image":"a b"}}"#, "spec.image"),
            (#"{"spec":{"etcdImages":{"v3.5.16":"a"}}}"#, "spec.etcdImages"),
            (#"{"spec":{"etcdImages":{"3.5":"a"}}}"#, "spec.etcdImages"),
            (#"{"spec":{"etcdImages":{"3.5.16":""}}}"#, "spec.etcdImages"),
            (#"{"spec":{"namespaces":["team-*"]}}"#, "spec.namespaces[0]"),
            (#"{"spec":{"podTemplate":{"spec":{"volumes":[{}]}}}}"#, "spec.podTemplate.spec.volumes"),
            (#"{"spec":{"podTemplate":{"spec":{"hostNetwork":true}}}}"#, "spec.podTemplate.spec.hostNetwork"),
            (
                #"{"spec":{"podTemplate":{"metadata":{"labels":{"lodestone.dev/pool":"a"}}}}}"#,
                "spec.podTemplate.metadata.labels"
            ),
        ] as [(String, String?)])
    func validation(patch: String, field: String?) throws {
        let document = PoolWorld().pool.document.merging(patch: try Value(json: patch))
        var found: [String] = []
        do throws(InvalidRecord) {
            _ = try EtcdHostPool(document: document)
        } catch {
            found = Self.fields(error.problems)
        }
        #expect(found.count == (field == nil ? 0 : 1) && found.allSatisfy { $0.hasPrefix(field ?? "") }, "\(found)")
    }

    @Test("A cluster in a pool names no place on a machine")
    func places() {
        var cluster = PoolWorld.cluster("orders")
        cluster.spec.learners = ClusterLearners()
        cluster.spec.learners?.hostSelector = ["city": "far"]
        #expect(Self.fields(cluster.validate()) == [] && cluster.spec.learnerPool == "")
        cluster.spec.learners?.pool = "other"
        cluster.spec.placement?.hostSelector = ["disk": "fast"]
        cluster.spec.storage.walPath = "/wal"
        #expect(
            Self.fields(cluster.validate()) == [
                "spec.placement.hostSelector", "spec.learners.hostSelector", "spec.storage.walPath",
            ])
    }

    @Test("The fields from which members have their names cannot change")
    func fixedFields() {
        let world = PoolWorld(clusters: ["orders"], size: 1)
        func problems<Record: Resource>(_ old: Record, _ change: (inout Record) -> Void) -> [String] {
            var new = old
            change(&new)
            return Self.fields(RecordRules.problems(new.document, replacing: old.document, of: Record.kind))
        }
        #expect(problems(world.pool) { $0.spec.image = "other" } == [])
        #expect(problems(world.pool) { $0.spec.namespace = "other" } == ["spec.namespace"])
        #expect(problems(world.pool) { $0.spec.clusterDomain = "other" } == ["spec.clusterDomain"])
        let host = world.facts.hosts[0]
        #expect(problems(host) { $0.spec.drained = true } == [])
        #expect(problems(host) { $0.spec.url = "https://127.0.0.1:1" } == ["spec.url"])
        #expect(problems(host) { $0.spec.pod = nil } == ["spec.pod"])
        #expect(Self.fields(RecordRules.problems(host.document, replacing: nil, of: EtcdHost.kind)) == ["spec.pod"])
    }

    @Test("A record names only a pool that grants its namespace, and a pool with hosts stays")
    func references() async throws {
        let directory = try TemporaryDirectory("pools")
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        let (rules, world) = (PoolRules(store: store), PoolWorld(clusters: ["orders"], size: 1))
        var pool = world.pool
        (pool.metadata.uid, pool.spec.namespaces) = ("", ["team"])
        try await store.create(pool)
        let fields = [
            (EtcdCluster.kind, "placement"), (EtcdCluster.kind, "learners"), (EtcdGateway.kind, "placement"),
            (EtcdMigration.kind, "destination"),
        ]
        for (kind, field) in fields {
            for (namespace, name) in [("team", "main"), ("team", ""), ("default", "main"), ("team", "gone")] {
                var record: Value = ["metadata": ["namespace": .string(namespace)], "spec": [:]]
                record["spec"]?[field] = ["pool": .string(name)]
                let isRefused = namespace != "team" || name == "gone"
                let problems = Self.fields(try await rules.problems(record, replacing: nil, of: kind))
                #expect(problems == (isRefused ? ["spec.\(field).pool"] : []), "\(namespace) \(name)")
                #expect(try await rules.problems(record, replacing: record, of: kind).isEmpty)
            }
        }
        let admission = RecordAdmission(store: store)
        #expect(await admission.objection(toRemoving: pool.document, of: EtcdHostPool.kind) == nil)
        var host = world.facts.hosts[0]
        host.metadata.uid = ""
        try await store.create(host)
        let objection = await admission.objection(toRemoving: pool.document, of: EtcdHostPool.kind)
        #expect(objection?.contains("it has the Pod default-orders-0 of default/orders") == true)
        await store.close()
    }
}
