import Etcd
import Model
import TestSupport
import Testing
import Transport

/// `keys`, `value` and `changes` in the past, through the whole program.
@Suite(.timeLimit(.minutes(10)))
struct PastKeysTests {
    @Test("The past is read from encrypted backups and the log, after a compaction and without the cluster")
    func past() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(try await fixture.succeed("backup", "key", "new", "--id", "k1"))
            let policy = "  backup: {interval: 24h, log: {interval: 1s}, encryption: {secretRef: {name: backup-keys}}}"
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: policy))
            let member = try #require(try await fixture.waitForCluster("orders").status.members.first)
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=BackupReady", "--timeout", "60s")
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: member.endpoint))
            defer { client.close() }
            let long = String(repeating: "long ", count: 20_000)
            let secret = "/registry/secrets/shop/db"
            try await client.put("/app/long", long)
            try await client.put(secret, #"{"apiVersion":"v1","kind":"Secret","data":{"password":"aHVudGVyMg=="}}"#)
            let first = try await client.put("/app/limits", "limit: 1").header.revision
            try await fixture.succeed("backup", "orders", "--name", "middle")
            try await client.put("/app/limits", "limit: 2")
            try await client.delete(.key("/app/long"))
            let last = try await client.delete(.key(secret)).header.revision
            try await eventually("the log has revision \(last)", timeout: .seconds(120)) {
                try await fixture.lodestone("keys", "orders", "--at-revision", "\(last)").status == 0
            }
            try await client.compact(at: last, isPhysical: true)
            // A member that is slow to confirm its revision, and a search that reaches its time limit, need another try.
            try await eventually("the present is listed", timeout: .seconds(120)) {
                try await fixture.lodestone("keys", "orders", "--at-time", "0s", "-o", "name").output == "/app/limits\n"
            }

            func expectHistory(of key: String, _ wanted: [String]) async throws {
                try await eventually("the history of \(key) is \(wanted)", timeout: .seconds(120)) {
                    let text = try await fixture.lodestone("value", "orders", key, "--history").output
                    let rows = text.split(separator: "\n").dropFirst()
                    return rows.map { $0.split(separator: " ").prefix(2).joined(separator: " ") } == wanted
                }
            }
            try await expectHistory(of: "/app/limits", ["2 \(first + 1)", "1 \(first)"])

            try await fixture.apply(
                ControllerFixture.manifest("orders", size: 1, more: "\(policy)\n  hibernated: true"))
            try await eventually("the member has stopped", timeout: .seconds(120)) { fixture.members.isEmpty }
            try await expectHistory(of: "/app/long", ["deleted \(first + 2)", "1 \(first - 2)"])
            #expect(try await fixture.succeed("value", "orders", "/app/long", "--from-backup", "middle") == long)
            let masked = try await fixture.lodestone("value", "orders", secret, "--at-revision", "\(last - 1)")
            #expect(masked.output.contains("password: (masked)") && masked.errors.contains("from the backup middle"))
            let changes = ["changes", "orders", "--since-revision", "\(first)"]
            let rows = try await fixture.succeed(all: changes).split(separator: "\n").map { $0.split(separator: " ") }
            #expect(rows.map(\.first) == ["CHANGE", "deleted", "CHANGE", "changed", "deleted"])
            #expect(rows.dropFirst().first?.prefix(4) == ["deleted", "secrets", "shop", "db"])
            let diff = try await fixture.succeed(all: changes + ["--diff"])
            #expect(diff.contains("-limit: 1\n+limit: 2\n") && diff.contains("(masked)") && !diff.contains("aHVudGVy"))
            let selected = try await fixture.succeed(all: changes + ["--kubernetes-namespace", "shop", "-o", "name"])
            #expect(selected == secret + "\n")
            #expect(directoryEntries("\(fixture.data)/scratch").isEmpty)
        }
    }
}
