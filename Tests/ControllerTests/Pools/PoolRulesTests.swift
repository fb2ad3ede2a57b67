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

    private static var pool: EtcdHostPool {
        var pool = EtcdHostPool()
        pool.metadata = ObjectMeta(name: "main", namespace: "")
        pool.spec.namespace = "etcd"
        pool.spec.image = "registry.example/lodestone:1"
        pool.spec.namespaces = ["team"]
        return pool
    }

    private static var host: EtcdHost {
        let owner = HostPod(in: "main", for: .member, of: ObjectMeta(name: "orders", namespace: "default"))
        return HostSupply.host("default-orders-0", of: owner, in: pool)
    }

    @Test("The fields from which members have their names cannot change")
    func fixedFields() {
        func problems<Record: Resource>(_ old: Record, _ change: (inout Record) -> Void) -> [String] {
            var new = old
            change(&new)
            return Self.fields(RecordRules.problems(new.document, replacing: old.document, of: Record.kind))
        }
        #expect(problems(Self.pool) { $0.spec.image = "other" } == [])
        #expect(problems(Self.pool) { $0.spec.namespace = "other" } == ["spec.namespace"])
        #expect(problems(Self.pool) { $0.spec.clusterDomain = "other" } == ["spec.clusterDomain"])
        let host = Self.host
        #expect(problems(host) { $0.spec.drained = true } == [])
        #expect(problems(host) { $0.spec.url = "https://127.0.0.1:1" } == ["spec.url"])
        #expect(problems(host) { $0.spec.pod = nil } == ["spec.pod"])
        #expect(Self.fields(RecordRules.problems(host.document, replacing: nil, of: EtcdHost.kind)) == ["spec.pod"])
    }

    @Test("A record names only a pool that grants its namespace, and a pool with hosts stays")
    func references() async throws {
        let directory = try TemporaryDirectory("pools")
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        let rules = PoolRules(store: store)
        let pool = Self.pool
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
        try await store.create(Self.host)
        let objection = await admission.objection(toRemoving: pool.document, of: EtcdHostPool.kind)
        #expect(objection?.contains("it has the Pod default-orders-0 of default/orders") == true)
        await store.close()
    }
}
