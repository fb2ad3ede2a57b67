import KeyRestore
import Model
import Store
import Testing

@testable import API

/// What the writes of users leave in the history.
@Suite(.timeLimit(.minutes(5)))
struct UserChangeTests {
    private static let merge = "application/merge-patch+json"

    private static func line(_ change: RecordedChange) -> String {
        let fields = change.changedFields.map { "\($0.path) \($0.from ?? "-") > \($0.to ?? "-")" }
        let parts = (fields + change.effects).map { "; \($0)" }.joined()
        return "\(change.user) \(change.action.rawValue) \(change.kind) \(change.name)\(parts)"
    }

    /// The changes of a cluster; sorted, because two writes can have the same millisecond.
    private static func lines(_ api: APIFixture, _ name: String, in namespace: String = "default") async throws
        -> [String]
    {
        let period = TimeSpan(.now - .seconds(3600), .now + .seconds(3600))
        return try await api.store.journal(during: period, of: JournalSubject(namespace: namespace, name: name))
            .changes.map(line).sorted()
    }

    private static func describe(_ kind: Kind, _ old: Value, _ patch: Value) -> [String] {
        let id = RecordID(kind, namespace: "default", name: "a")
        return UserChange(id: id, before: old, after: old.merging(patch: patch), context: UserChange.Context())
            .entries(by: "u", at: .now).compactMap { write in
                guard case .change(let change) = write.entry else { return nil }
                return line(change).split(separator: "; ").dropFirst().joined(separator: "; ")
            }
    }

    @Test("Each real write has one entry, and dry runs, refusals, status and repetitions have none")
    func writes() async throws {
        let api = try await APIFixture()
        let (one, otto) = ("\(Sample.clusters)/demo", try await api.makeToken("otto", user: "otto", role: "operator"))
        let label: Value = ["metadata": ["labels": ["tier": "gold"]]]
        for suffix in ["?dryRun=All", "", ""] {
            _ = try await api.call("POST", Sample.clusters + suffix, Sample.cluster("demo", ["spec": ["size": 3]]))
        }
        for suffix in ["?dryRun=All", "", ""] {
            _ = try await api.call("PATCH", one + suffix, label, type: Self.merge, token: otto)
            _ = try await api.call("PATCH", "\(one)/scale\(suffix)", ["spec": ["replicas": 5]], type: Self.merge)
        }
        _ = try await api.call("PATCH", "\(one)/status", ["status": ["phase": "Running"]], type: Self.merge)
        for suffix in ["?dryRun=All", ""] { _ = try await api.call("DELETE", Sample.clusters + suffix, token: otto) }
        #expect(
            try await Self.lines(api, "demo") == [
                "admin Changed EtcdCluster demo; spec.size 3 > 5", "admin Created EtcdCluster demo",
                "otto Changed EtcdCluster demo; metadata.labels.tier - > gold", "otto Deleted EtcdCluster demo",
            ])
    }

    @Test("A set, its pruning and the deletion of a namespace reach the history of each cluster")
    func sets() async throws {
        let api = try await APIFixture { options in
            options.admission.effects = { new, old, _ in
                new != .none && old != .none
                    ? [RecordEffect(.pauses, "all"), RecordEffect(.restarts, "3 members")] : []
            }
        }
        try await api.applySet([Shop.namespace("shop")])
        try await api.pruneSet([Shop.cluster("a", in: "shop"), Shop.cluster("b", in: "shop")])
        for isDryRun in [true, false, false] {
            try await api.pruneSet([Shop.cluster("a", in: "shop", ["spec": ["paused": true]])], isDryRun: isDryRun)
        }
        #expect(try await api.call("DELETE", "/api/v1/namespaces/shop").status == 200)
        #expect(
            try await Self.lines(api, "a", in: "shop") == [
                "admin Changed EtcdCluster a; spec.paused false > true; paused all; asked to restart 3 members",
                "admin Created EtcdCluster a",
                "admin Deleted EtcdCluster a; deleted it together with its namespace or its owner",
            ])
        #expect(
            try await Self.lines(api, "b", in: "shop") == [
                "admin Created EtcdCluster b", "admin Deleted EtcdCluster b",
            ])
        #expect(
            try await Self.lines(api, "", in: "") == ["admin Created Namespace shop", "admin Deleted Namespace shop"])
    }

    @Test("A Secret leaves only the names of its keys, with the clusters that use it")
    func secrets() async throws {
        let api = try await APIFixture { options in
            options.admission.effectsOnClusters = { _, old, _ in old == .none ? [:] : ["demo": []] }
        }
        _ = try await api.call("POST", Sample.secrets, Sample.secret("root"))
        let patch: Value = [
            "stringData": ["password": "hunter2"],
            "metadata": ["annotations": [ObjectMeta.lastAppliedKey: "hunter2", "kapp/original": "hunter2"].encoded],
        ]
        #expect(try await api.call("PATCH", "\(Sample.secrets)/root", patch, type: Self.merge).status == 200)
        #expect(try await Self.lines(api, "") == ["admin Created Secret root; data.password - > -"])
        #expect(
            try await Self.lines(api, "demo") == [
                "admin Changed Secret root; data.password - > -; metadata.annotations.kapp/original - > -"
            ])
    }

    @Test("Credentials are removed, requests are in words, and notes of programs are left out")
    func fields() {
        func annotation(_ key: String, _ value: String) -> Value { ["metadata": ["annotations": [key: value].encoded]] }
        let cluster = Sample.cluster("a")
        let hook: Value = ["metadata": ["name": "a"], "spec": ["webhook": ["url": "https://h/T0/one"]]]
        let users: Value = ["spec": ["auth": ["users": [["name": "app", "roles": ["r"]]]]]]
        let cases: [(Kind, Value, Value, String?)] = [
            (
                EtcdCluster.kind, cluster, ["spec": ["args": ["discovery-password": "hunter2", "log-level": "debug"]]],
                "spec.args.discovery-password - > [removed]; spec.args.log-level - > debug"
            ),
            (
                EtcdCluster.kind, cluster, ["spec": ["args": ["x": "https://me:hunter2@h/p?sig=hunter2"]]],
                "spec.args.x - > https://[removed]@h/p?[removed]"
            ),
            (
                EtcdCluster.kind, cluster.merging(patch: users),
                ["spec": ["auth": ["users": [["name": "app", "roles": ["w"]]]]]],
                "spec.auth.users[app].roles [\"r\"] > [\"w\"]"
            ),
            (EtcdNotifier.kind, hook, ["spec": ["webhook": ["url": "https://h/T0/two"]]], "spec.webhook.url - > -"),
            (
                EtcdNotifier.kind, hook, ["spec": ["webhook": ["url": "https://i/T0/two"]]],
                "spec.webhook.url https://h/[removed] > https://i/[removed]"
            ),
            (AccessToken.kind, ["spec": ["digest": "aa"]], ["spec": ["digest": "bb"]], "spec.digest - > -"),
            (
                EtcdCluster.kind, cluster, annotation(EtcdCluster.operationKey, "{\"type\": \"Defragment\"}"),
                "asked to defragment all members"
            ),
            (
                EtcdCluster.kind, cluster, annotation(EtcdCluster.acceptedLoss, "657"),
                "accepted that the cluster has gone back from revision 657"
            ),
            (EtcdCluster.kind, cluster, annotation(EtcdCluster.operationKey, "{\"type\": \"Survey\"}"), nil),
            (EtcdCluster.kind, cluster, annotation(ObjectMeta.lastAppliedKey, "{}"), nil),
            (EtcdCluster.kind, cluster, annotation(ClusterNode.key, "[]"), nil),
            (EtcdCluster.kind, cluster, ["spec": ["paused": false]], nil),
        ]
        for (kind, old, patch, expected) in cases {
            #expect(Self.describe(kind, old, patch) == (expected.map { [$0] } ?? []), "\(patch.json)")
        }
    }

    @Test("A restore of keys has an entry with its figures; its plan has none")
    func keys() async throws {
        let api = try await APIFixture { options in
            options.restores = KeyRestores { order throws(KeyReadingError) in
                var (report, entry) = (KeyRestoreReport(), KeyRestoreEntry())
                (report.isApplied, report.revision) = (order.request.confirm != nil, 3)
                (entry.action, entry.outcome) = (.create, report.isApplied ? .written : nil)
                report.entries = [entry]
                return report
            } read: { _, _ throws(KeyReadingError) in
                throw KeyReadingError(.notFound, "no backups")
            }
        }
        let plan: Value = ["atRevision": 3, "keys": ["YQ"]]
        for body in [plan, plan.merging(patch: ["confirm": "yes"])] {
            #expect(try await api.call("POST", "\(Sample.clusters)/demo/restore", body).status == 200)
        }
        #expect(
            try await Self.lines(api, "demo") == [
                "admin Performed EtcdCluster demo; restored keys from revision 3: 1 created"
            ])
    }
}
