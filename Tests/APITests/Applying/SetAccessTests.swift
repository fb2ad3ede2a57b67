import API
import Model
import Store
import Telemetry
import TestSupport
import Testing

/// The rights that a set needs, what its plan shows, and its audit log.
@Suite(.timeLimit(.minutes(5)))
struct SetAccessTests {
    @Test("Each record needs the rights of its own requests", arguments: [false, true])
    func rights(isDryRun: Bool) async throws {
        let api = try await APIFixture()
        try await api.pruneSet([Shop.cluster("orders"), Shop.cluster("users")])
        let viewer = try await api.makeToken("vera", user: "vera", role: "viewer")
        let local = try await api.makeToken("lou", user: "lou", role: "operator", namespaces: ["b"])
        let before = api.store.revision
        let same = try await api.applySet([Shop.cluster("orders")], token: viewer) { $0.isDryRun = isDryRun }
        #expect(same.lines == ["EtcdCluster default/orders unchanged"])
        let changed = [Shop.cluster("orders", ["spec": ["size": 5]]), Shop.cluster("new")]
        #expect(
            try await api.pruneSet(changed, token: viewer, isDryRun: isDryRun).lines
                == ["orders", "new", "users"].map { "EtcdCluster default/\($0) Forbidden" })
        // The answer does not show which of them exists.
        let hidden = try await api.applySet(changed, token: local) { $0.isDryRun = isDryRun }
        #expect(hidden.problems.map { $0.message.contains("cannot get") } == [true, true])
        #expect(try await api.call("POST", ApplyRequest.path, [:], token: nil).status == 401)
        #expect(api.store.revision == before)
    }

    @Test("A set cannot grant what its user does not hold, nor use what it grants")
    func escalation() async throws {
        let api = try await APIFixture()
        let token = try await api.makeToken(
            "rob", user: "rob", rules: [RoleRule([.get, .create], on: ["roles", "rolebindings"])])
        let role = Role(name: "more", rules: [RoleRule([.all], on: ["secrets"])])
        let binding = RoleBinding(name: "more", role: "more", subjects: [AccessSubject(.user, "rob")], namespaces: [])
        let set = [role.document, binding.document, Shop.secret("key")]
        #expect(
            try await api.applySet(set, token: token).lines
                == ["Role more Forbidden", "RoleBinding more Forbidden", "Secret default/key Forbidden"])
        try await api.applySet(set)
        #expect(try await api.call("GET", "\(Sample.secrets)/key", token: token).status == 200)
    }

    @Test("A plan shows which values of a Secret differ, and only to a user who may see them")
    func secrets() async throws {
        let api = try await APIFixture()
        let otto = try await api.makeToken("otto", user: "otto", role: "operator")
        let old = Shop.secret("key", ["data": ["user": "cm9vdA=="]])
        let new = old.merging(patch: ["data": ["password": "b3RoZXI="]])
        try await api.applySet([old], token: otto)
        let plan = try await api.applySet([new]) { ($0.isDryRun, $0.wantsRecords) = (true, true) }
        #expect(plan.records.first?.stored?["data"] == ["password": "*** (before)", "user": "***"])
        #expect(plan.records.first?.future?["data"] == ["password": "*** (after)", "user": "***"])
        #expect(!["c2VjcmV0", "cm9vdA", "b3RoZXI"].contains { plan.encoded.json.contains($0) })
        let right = try await api.applySet([old], token: otto) { ($0.isDryRun, $0.wantsRecords) = (true, true) }
        let wrong = try await api.applySet([new], token: otto) { ($0.isDryRun, $0.wantsRecords) = (true, true) }
        #expect(right == wrong && right.records.first?.warnings.count == 1)
        let before = api.store.revision
        #expect(try await api.applySet([old], token: otto).changes == [] && api.store.revision == before)
        #expect(try await api.applySet([new], token: otto).changes == ["Secret default/key configured"])
        #expect(try await api.store.get(Secret.self, named: "key", in: "default").text("password") == "other")
    }

    @Test("A client that sends its own field managers cannot change the folder of a record")
    func forgedNote() async throws {
        let api = try await APIFixture()
        try await api.pruneSet([Shop.secret("key")])
        let path = "\(Sample.secrets)/key"
        let record = try await api.call("GET", path).json
        let forged = try Value(json: record.json.replacing("f:app=shop", with: "f:app=bank"))
        #expect(forged != record)
        let answer = try await api.call("PUT", path, forged)
        #expect(answer.status == 200 && answer.text.contains("f:app=shop") && !answer.text.contains("f:app=bank"))
    }

    @Test("The audit log has an entry for each record that is written or deleted")
    func audit() async throws {
        let directory = try TemporaryDirectory("audit")
        let path = directory.file("audit.log")
        let log = try await AuditLog(AuditLog.Options(path: path), metrics: MetricsRegistry())
        let api = try await APIFixture { $0.audit = log }
        try await api.pruneSet(["a", "b", "c"].map { Shop.secret($0) })
        let next = [Shop.secret("a"), Shop.secret("b", ["data": ["user": "cm9vdA=="]])]
        try await api.pruneSet(next, isDryRun: true)
        try await api.pruneSet(next)
        let entries = try (readTextFile(path) ?? "").split(separator: "\n").map { try Value(json: Array($0.utf8)) }
        #expect(
            entries.filter { $0["resource"] == "secrets" && $0["user"] == "admin" }
                .map { "\($0["verb"]?.string ?? "") \($0["name"]?.string ?? "")" }
                == ["create a", "create b", "create c", "update b", "delete c"])
        withExtendedLifetime(directory) {}
    }
}
