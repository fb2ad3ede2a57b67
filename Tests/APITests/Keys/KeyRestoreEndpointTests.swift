import Etcd
import KeyRestore
import Model
import Telemetry
import TestSupport
import Testing

@testable import API

/// Restores of keys and manifests over HTTP: rights, Secrets, bad requests and the audit log.
@Suite(.timeLimit(.minutes(5)))
struct KeyRestoreEndpointTests {
    private static let path = "\(Sample.clusters)/orders"
    private static let body: Value = ["atRevision": 3, "kubernetes": ["namespaces": ["default"]]]

    private static let source = KeyRestores { order throws(KeyReadingError) in
        guard order.request.confirm != "old" else { throw KeyReadingError(.conflict, "the keys have changed") }
        var report = KeyRestoreReport()
        report.notes = [order.user]
        return report
    } read: { _, _ throws(KeyReadingError) in
        let key = Array("/registry/secrets/default/db".utf8)
        return (PastSource(), [KeyValue(key: key, value: KubernetesBytes.secret(password: "hunter2"))])
    }

    @Test("Each route needs its rights, and Secrets are printed only when they are revealed")
    func rights() async throws {
        let api = try await APIFixture { $0.restores = Self.source }
        let keys = RoleRule([.get], on: ["etcdclusters/keys"])
        let restore = RoleRule([.create], on: ["etcdclusters/restore"])
        let (read, reveal) = (
            RoleRule([.get], on: ["etcdclusters/values"]), RoleRule([.reveal], on: ["etcdclusters/values"])
        )
        let users: [([RoleRule], [Int])] = [
            (Role.operator.spec.rules, [403, 403, 403]), ([restore, read, reveal], [403, 403, 403]),
            ([keys, restore], [200, 403, 403]), ([keys, read], [403, 200, 403]), ([keys, reveal], [403, 403, 403]),
            ([keys, read, reveal], [403, 200, 200]),
        ]
        for (index, (rules, statuses)) in users.enumerated() {
            let token = try await api.makeToken("user\(index)", user: "user\(index)", rules: rules)
            for (route, status) in zip(["restore", "manifests", "manifests?reveal=true"], statuses) {
                let answer = try await api.call("POST", "\(Self.path)/\(route)", Self.body, token: token)
                #expect(answer.status == status, "\(route) for \(rules)")
                let showsSecret = answer.text.contains(Base64.encode(Array("hunter2".utf8)))
                #expect(showsSecret == (status == 200 && route.contains("reveal")) && !answer.text.contains("hunter2"))
            }
        }
    }

    @Test("The keys of a file need the right to write values, and are audited without them", arguments: [3, 300_000])
    func file(size: Int) async throws {
        let directory = try TemporaryDirectory("restore")
        let options = AuditLog.Options(path: directory.file("audit.log"))
        let log = try await AuditLog(options, metrics: MetricsRegistry())
        let api = try await APIFixture { ($0.audit, $0.restores) = (log, Self.source) }
        let value: String = String(repeating: "c2Vj", count: size)
        let entry: Value = ["key": "YQ", "value": .string(value), "revision": 9]
        let body: Value = ["file": ["name": "/disk", "revision": 9, "afterRevision": 7, "entries": [entry]]]
        let former: [RoleRule] = [
            RoleRule([.get, .reveal], on: ["etcdclusters/keys", "etcdclusters/values"]),
            RoleRule([.create], on: ["etcdclusters/restore"]),
        ]
        for (rules, status) in [(former, 403), (former + [RoleRule([.update], on: ["etcdclusters/values"])], 200)] {
            let token = try await api.makeToken("user\(status)", user: "user\(status)", rules: rules)
            #expect(try await api.call("POST", "\(Self.path)/restore", body, token: token).status == status)
        }
        await log.close()
        let text: String = try #require(readTextFile(options.path))
        let line = try Value(json: String(try #require(text.split(separator: "\n").last)))
        #expect(line["selection"] == "after revision 7" && line["point"] == "file /disk", "\(line.json)")
        #expect(!text.contains("c2Vj") && !text.contains("secsec"))
    }

    @Test("Unclear requests are refused, and the audit log has the selection and the confirmation")
    func requests() async throws {
        let directory = try TemporaryDirectory("restore")
        let options = AuditLog.Options(path: directory.file("audit.log"))
        let log = try await AuditLog(options, metrics: MetricsRegistry())
        let api = try await APIFixture { ($0.audit, $0.restores) = (log, Self.source) }
        let patches: [(Value, Int)] = [
            (["atRevision": nil], 400), (["kubernetes": nil], 400), (["kubernetes": ["kind": ["pods"]]], 400),
            (["undo": "latest"], 400), (["atTime": "2026-11-21T14:00:00Z"], 400), (["keys": [""]], 400),
            (["confirm": "old"], 409), (["confirm": "new"], 200),
        ]
        #expect(try await api.call("GET", "\(Self.path)/restore").status == 405)
        for (patch, status) in patches {
            let answer = try await api.call("POST", "\(Self.path)/restore", Self.body.merging(patch: patch))
            #expect(answer.status == status, "\(patch.json): \(answer.text)")
        }
        await log.close()
        let line = try Value(json: String(try #require(readTextFile(options.path)?.split(separator: "\n").last)))
        #expect(line["subresource"] == "restore" && line["selection"] == "namespace default", "\(line.json)")
        #expect(line["point"] == "revision 3" && line["confirm"] == "new")
    }
}
