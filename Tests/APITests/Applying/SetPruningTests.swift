import API
import Model
import Store
import TestSupport
import Testing

/// The deletion of records that have left a set.
@Suite(.timeLimit(.minutes(5)))
struct SetPruningTests {
    @Test("What has left goes, also the last record of a kind or a namespace; the dry run has the same plan")
    func everyKind() async throws {
        let api = try await APIFixture()
        let rest = [Shop.cluster("orders")]
        try await api.pruneSet(
            rest + [Shop.secret("key"), Shop.role("reader"), Shop.namespace("b"), Shop.cluster("users", in: "b")])
        let trial = try await api.pruneSet(rest, isDryRun: true)
        let plan = try await api.pruneSet(rest)
        #expect(
            plan.changes == [
                "Role reader pruned", "EtcdCluster b/users pruned", "Secret default/key pruned", "Namespace b pruned",
            ])
        #expect(trial.lines == plan.lines && !trial.encoded.json.contains("c2VjcmV0"))
        #expect(try await api.pruneSet(rest).changes == [])
        #expect(try await api.store.list(Namespace.self).map(\.metadata.name) == ["default"])
    }

    @Test("Two folders with one selector in different namespaces keep each other's records")
    func neighbours() async throws {
        let api = try await APIFixture()
        func folder(_ name: String) -> [Value] {
            [Shop.namespace(name), Shop.secret("key", in: name), Shop.role(name), Shop.role("shared")]
        }
        try await api.pruneSet(folder("a"))
        #expect(try await api.pruneSet(folder("b")).changes.allSatisfy { $0.hasSuffix(" created") })
        for name in ["a", "b", "a"] { #expect(try await api.pruneSet(folder(name)).changes == []) }
        let smaller = [Shop.namespace("b"), Shop.secret("key", in: "b"), Shop.role("shared")]
        #expect(try await api.pruneSet(smaller).changes == ["Role b pruned"])
    }

    @Test("Records of people, of other managers, of other selectors and of owners stay")
    func others() async throws {
        let api = try await APIFixture()
        _ = try await api.call("POST", "\(Sample.secrets)?fieldManager=kubectl-create", Shop.secret("person"))
        try await api.applySet([Shop.secret("managed")]) { ($0.isServerSide, $0.manager) = (true, "other") }
        try await api.applySet([Shop.secret("narrow", ["metadata": ["labels": ["tier": "data"]]])]) {
            $0.prune = ["app": "shop", "tier": "data"]
        }
        let owner = OwnerReference(to: try await api.store.get(Secret.self, named: "person", in: "default"))
        try await api.applySet([Shop.secret("owned", ["metadata": ["ownerReferences": [owner.encoded]]])])
        try await api.applySet([Shop.secret("earlier")])
        let plan = try await api.pruneSet([Shop.cluster("orders")])
        #expect(plan.changes == ["EtcdCluster default/orders created", "Secret default/earlier pruned"])
    }

    @Test("A record of release 1.3 is pruned by that release's rule, and is named if it may be of another folder")
    func released() async throws {
        let api = try await APIFixture()
        _ = try await api.call("POST", "\(Sample.secrets)?fieldManager=lodestone", Shop.secret("key"))
        for name in ["orders", "users"] {
            _ = try await api.call("POST", "\(Sample.clusters)?fieldManager=lodestone", Shop.cluster(name))
        }
        let plan = try await api.pruneSet([Shop.cluster("orders")])
        #expect(plan.changes == ["EtcdCluster default/users pruned", "Secret default/key retained"])
        #expect(plan.records.last?.warnings.first?.contains("lodestone delete secret key") == true)
    }

    @Test("A cluster that a person has restored is not pruned for the labels of its source")
    func restored() async throws {
        let api = try await APIFixture()
        try await api.pruneSet([Shop.cluster("orders")])
        let copy = Shop.cluster("copy").merging(patch: ["spec": ["restore": ["backupRef": ["name": "last"]]]])
        let created = try await api.call("POST", "\(Sample.clusters)?fieldManager=lodestone", copy)
        try #require(created.status == 201, "\(created.text)")
        #expect(try await api.pruneSet([Shop.cluster("orders")]).changes == [])
    }

    @Test("A namespace stays while it has a record of the folder, or of a person")
    func namespace() async throws {
        let api = try await APIFixture()
        let (rest, key) = ([Shop.secret("rest")], Shop.secret("key", in: "b"))
        try await api.pruneSet(rest + [Shop.namespace("b"), key])
        #expect(try await api.pruneSet(rest + [key]).changes == ["Namespace b retained"])
        _ = try await api.call("POST", "/api/v1/namespaces/b/secrets", Sample.secret("own"))
        #expect(try await api.pruneSet(rest).changes == ["Secret b/key pruned", "Namespace b retained"])
        #expect(try await api.call("GET", "/api/v1/namespaces/b/secrets/own").status == 200)
    }

    @Test(
        "A migration and its source stay until the manifest of the destination names the storage of its backups",
        arguments: ["move", "old"])
    func destination(leaving: String) async throws {
        let api = try await APIFixture()
        let move: Value = [
            "apiVersion": .string(EtcdMigration.kind.apiVersion), "kind": "EtcdMigration",
            "metadata": ["name": "move", "namespace": "default", "labels": ["app": "shop"]],
            "spec": ["sourceRef": ["name": "old"], "destinationRef": ["name": "new"]],
        ]
        let backup: Value = ["storage": ["path": "/vault"], "encryption": ["enabled": false]]
        let (plain, whole) = (Shop.cluster("new"), Shop.cluster("new", ["spec": ["backup": backup]]))
        let all: [Value] = [Shop.cluster("old"), move]
        let rest: [Value] = all.filter { $0[path: "metadata", "name"]?.string != leaving }
        #expect(try await api.pruneSet(all + [whole]).problems.isEmpty)
        #expect(try await api.pruneSet(all + [plain]).changes == [])
        #expect(try await api.pruneSet(rest + [plain]).lines == ["EtcdCluster default/new FieldValueRequired"])
        let changes: [String] = try await api.pruneSet(rest + [whole]).changes
        #expect(changes.count == 1 && changes.allSatisfy { $0.hasSuffix("/\(leaving) pruned") }, "\(changes)")
    }

    @Test("A refused deletion, and a manifest without the labels, are mistakes of the set")
    func refused() async throws {
        let api = try await APIFixture { options in
            options.admission.objection = { _, kind in kind == EtcdCluster.kind ? "it holds data" : nil }
        }
        try await api.pruneSet([Shop.cluster("orders"), Shop.secret("key"), Shop.secret("old")])
        let before = api.store.revision
        let plan = try await api.pruneSet([Shop.secret("key"), Shop.secret("new", ["metadata": ["labels": nil]])])
        #expect(plan.lines == ["Secret default/new FieldValueRequired", "EtcdCluster default/orders Forbidden"])
        #expect(plan.problems.map(\.manifest) == [1, nil] && api.store.revision == before)
    }
}
