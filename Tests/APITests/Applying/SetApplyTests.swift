import API
import Model
import Store
import TestSupport
import Testing

/// A set of manifests in one request.
@Suite(.timeLimit(.minutes(5)))
struct SetApplyTests {
    private static let orders = "\(Sample.clusters)/orders"

    @Test(
        "A set is applied in any order, a dry run has the same plan, and a second apply writes nothing",
        arguments: [false, true])
    func whole(isServerSide: Bool) async throws {
        let api = try await APIFixture()
        let set = [Shop.cluster("orders", in: "a"), Shop.secret("key", in: "a"), Shop.namespace("a")]
        let before = api.store.revision
        let trial = try await api.applySet(set) { ($0.isDryRun, $0.isServerSide) = (true, isServerSide) }
        #expect(api.store.revision == before)
        let plan = try await api.applySet(set) { $0.isServerSide = isServerSide }
        #expect(plan.lines == ["Namespace a created", "Secret a/key created", "EtcdCluster a/orders created"])
        #expect(trial.lines == plan.lines && plan.records.map(\.manifest) == [2, 1, 0])
        let after = api.store.revision
        let again = try await api.applySet(set) { $0.isServerSide = isServerSide }
        #expect(again.changes == [] && api.store.revision == after)
        #expect(again.records.allSatisfy { $0.stored == .none && $0.future == .none && $0.result == .none })
    }

    @Test("All mistakes come at once with their manifests and fields, and nothing is changed")
    func mistakes() async throws {
        let api = try await APIFixture { options in
            options.admission = Admission { new, _, _ in
                new[path: "metadata", "name"] == "refused" ? [FieldProblem("spec.version", .forbidden, "no")] : []
            }
        }
        let before = api.store.revision
        let plan = try await api.applySet([
            Shop.secret("good"), Shop.cluster("typo", ["spec": ["sise": 3]]), Shop.cluster("refused"),
            Shop.secret("lost", in: "nowhere"), Shop.secret("good"), ["apiVersion": "v1", "kind": "Pod"],
        ])
        #expect(plan.problems.map(\.manifest) == [1, 2, 3, 4, 5])
        #expect(plan.problems.map(\.path.description) == ["spec.sise", "spec.version", "", "", ""])
        #expect(plan.problems.map(\.firstManifest) == [nil, nil, nil, 0, nil])
        #expect(plan.records.isEmpty && api.store.revision == before)
    }

    @Test(
        "A label that left the manifest goes, and one that a person has set or changed stays", arguments: [false, true])
    func labels(isServerSide: Bool) async throws {
        let api = try await APIFixture()
        let more: Value = ["metadata": ["labels": ["wave": "1", "team": "a"], "annotations": ["note": "x"]]]
        try await api.applySet([Shop.cluster("orders", more)]) { $0.isServerSide = isServerSide }
        _ = try await api.call(
            "PATCH", "\(Self.orders)?fieldManager=lodestone-label",
            ["metadata": ["labels": ["own": "1", "team": "b"]]],
            type: "application/merge-patch+json")
        let plan = try await api.applySet([Shop.cluster("orders")]) { $0.isServerSide = isServerSide }
        #expect(plan.changes == ["EtcdCluster default/orders configured"])
        let metadata = try await api.store.get(EtcdCluster.self, named: "orders", in: "default").metadata
        #expect(metadata.labels == ["app": "shop", "own": "1", "team": "b"] && metadata.annotations.isEmpty)
        #expect(metadata.isApplied)
    }

    @Test(
        "A kept protection is named if the former manifest had it, or if it is no default", arguments: [false, true])
    func kept(isServerSide: Bool) async throws {
        let api = try await APIFixture()
        func named(_ more: Value = [:]) async throws -> [String] {
            let plan = try await api.applySet([Shop.cluster("orders", more)]) { $0.isServerSide = isServerSide }
            #expect(plan.problems.isEmpty)
            return plan.records.flatMap(\.kept).map(\.path.description)
        }
        #expect(try await named() == [])
        #expect(try await named() == [])
        #expect(try await named(["spec": ["tls": ["automatic": true]]]) == [])
        #expect(try await named() == ["spec.tls"])
        #expect(try await named() == [])
        let empty: Value = ["spec": ["backup": ["log": [:]]]]
        for _ in 0..<2 { #expect(try await named(empty) == []) }
        #expect(try await named(["spec": ["backup": ["log": ["interval": "5s"]]]]) == [])
        #expect(try await named(empty) == ["spec.backup.log"])
        #expect(try await named() == ["spec.backup"])
        _ = try await api.call(
            "PATCH", Self.orders, ["spec": ["backup": ["retention": ["weekly": 4]]]],
            type: "application/merge-patch+json")
        #expect(try await named() == ["spec.backup"])
        #expect(try await named() == ["spec.backup"])
    }

    @Test("A record of release 1.3 is unchanged by its manifest, counts as applied then, and loses a label later")
    func released() async throws {
        let api = try await APIFixture()
        let more: Value = ["metadata": ["labels": ["wave": "1"]]]
        for name in ["orders", "users"] {
            _ = try await api.call("POST", "\(Sample.clusters)?fieldManager=lodestone", Shop.cluster(name, more))
        }
        #expect(try await !api.store.get(EtcdCluster.self, named: "orders", in: "default").metadata.isApplied)
        let first = try await api.applySet([Shop.cluster("orders", more), Shop.cluster("users")])
        #expect(first.changes == ["EtcdCluster default/users configured"])
        #expect(try await api.store.get(EtcdCluster.self, named: "orders", in: "default").metadata.isApplied)
        try await api.applySet([Shop.cluster("orders")])
        #expect(
            try await api.store.list(EtcdCluster.self).map(\.metadata.labels) == [["app": "shop"], ["app": "shop"]])
    }

    @Test("A server-side apply takes the fields of a plain one, and reports those of other managers")
    func conflicts() async throws {
        let api = try await APIFixture()
        try await api.applySet([Shop.cluster("orders", ["metadata": ["labels": ["wave": "1"]]])])
        try await api.applySet([Shop.cluster("orders", ["spec": ["size": 5]])]) { $0.isServerSide = true }
        #expect(
            try await api.store.get(EtcdCluster.self, named: "orders", in: "default").metadata.labels == ["app": "shop"]
        )
        let other = [Shop.cluster("orders", ["spec": ["size": 7]])]
        let refused = try await api.applySet(other) { ($0.isServerSide, $0.manager) = (true, "other") }
        #expect(refused.problems.map(\.path) == ["spec.size"] && refused.problems.map(\.isConflict) == [true])
        let forced = try await api.applySet(other) {
            ($0.isServerSide, $0.manager, $0.isForced) = (true, "other", true)
        }
        #expect(forced.changes == ["EtcdCluster default/orders configured"])
    }

    @Test("A name is generated, a needed namespace is created once, and a record that is being deleted is refused")
    func specialRecords() async throws {
        let api = try await APIFixture()
        let generated = Shop.secret("x", in: "new", ["metadata": ["name": nil, "generateName": "key-"]])
        let trial = try await api.applySet([generated]) { ($0.namespaces, $0.isDryRun) = (["new", "default"], true) }
        #expect(trial.lines == ["Namespace new created", "Secret new/key- created"])
        let plan = try await api.applySet([generated, generated]) { $0.namespaces = ["new"] }
        #expect(Set(plan.records.map(\.record.name)).count == 3)
        let held = Shop.secret("held", ["metadata": ["finalizers": ["example.com/hold"]]])
        try await api.applySet([held])
        _ = try await api.call("DELETE", "\(Sample.secrets)/held")
        let problems = try await api.applySet([held]).problems
        #expect(problems.count == 1 && problems.allSatisfy { $0.message.hasPrefix("is being deleted; run ") })
    }

    @Test("A set counts as one request; one that is too large, or has a query, is refused")
    func limits() async throws {
        let api = try await APIFixture { options in
            (options.limits.requestsPerSecond, options.limits.burst) = (1, 4)
        }
        #expect(try await api.applySet((0..<50).map { Shop.secret("key-\($0)") }).changes.count == 50)
        var request = ApplyRequest()
        request.manifests = Array(repeating: [:], count: ApplyRequest.countLimit + 1)
        let large = try await api.call("POST", ApplyRequest.path, request.encoded)
        #expect(large.status == 413 && large.message.contains("the limit is \(ApplyRequest.countLimit)"))
        request.manifests = [Shop.secret("other")]
        #expect(try await api.call("POST", "\(ApplyRequest.path)?dryRun=All", request.encoded).status == 400)
    }
}
