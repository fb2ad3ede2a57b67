import Etcd
import Model
import TestSupport
import Testing
import Transport

/// `lodestone restore keys` through the whole program, with encrypted backups.
@Suite(.timeLimit(.minutes(10)))
struct RestoredKeysTests {
    @Test("The writes of a killed member return from its database and its log, and are undone")
    func file() async throws {
        try await withRealEtcd(extraArguments: ["--backend-batch-interval", "1h"]) { disk in
            for key in ["/shared", "/gone", "/stored"] { try await disk.etcdctl("put", key, "disk") }
            // Only a clean stop commits the database, so the later writes are only in the log.
            try await disk.stop(0)
            try await disk.restart(0)
            try await disk.etcdctl("del", "/gone")
            try await disk.etcdctl("put", "/logged", "disk")
            try await withRealEtcd { etcd in
                for key in ["/shared", "/gone", "/logged"] { try await etcd.etcdctl("put", key, "cluster") }
                try await restore(from: disk, into: etcd)
            }
        }
    }

    @Test("More keys than one page are listed, compared and restored")
    func pages() async throws {
        try await withRealEtcd { etcd in
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: etcd.endpoints[0]))
            let keys = (100_000..<(Soak.isLong ? 250_000 : 110_100)).map { "/a'\($0)" }
            let last = try await EtcdEndpoints(client).bulkWrite { writer in
                for key in keys { try await writer.put(Array(key.utf8), [1]) }
            }.revision
            try await ControllerFixture.run { fixture, _ in
                try await fixture.apply(
                    """
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdCluster
                    metadata: {name: prod}
                    spec:
                      provider: Imported
                      endpoints: ["\(etcd.endpoints[0])"]
                      backup: {interval: 24h, log: {interval: 1s}, drill: {enabled: false}}
                    """)
                func lists(_ words: String...) async throws -> Bool {
                    let result = try await fixture.lodestone(all: words + ["--limit", "0", "-o", "name"])
                    return result.output.split(separator: "\n").map(String.init) == keys
                }
                try await eventually("the backup has the keys") {
                    try await lists("keys", "prod", "--at-revision", "\(last)")
                }
                #expect(try await lists("keys", "prod"))
                let first = try await fixture.lodestone(all: ["keys", "prod", "--limit", "1"])
                #expect(first.errors.contains(#"--after $'/a\x27100000', or"#), "\(first)")
                try await client.delete(.prefix("/a"))
                try await eventually("the log has the deletion") {
                    try await lists("changes", "prod", "--since-revision", "\(last)")
                }
                try await fixture.succeed("restore", "keys", "prod", "/a", "--at-revision", "\(last)", "--yes")
                #expect(try await lists("keys", "prod"))
            }
        }
    }

    private func restore(from disk: RealEtcd, into etcd: RealEtcd) async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdCluster
                metadata: {name: prod}
                spec: {provider: Imported, endpoints: ["\(etcd.endpoints[0])"]}
                """)
            try await fixture.succeed("wait", "ec/prod", "--for", "condition=Ready", "--timeout", "60s")
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: etcd.endpoints[0]))
            func content() async throws -> [String] {
                try await client.range(RangeRequest(.all)).keyValues.map { "\($0.keyText)=\($0.valueText)" }
            }
            let member: String = "\(disk.members[0].dataDirectory)/member"
            func restore(_ path: String, after revision: Int, _ option: String) -> [String] {
                [
                    "restore", "keys", "prod", "--from-file", path, "--after-revision", "\(revision)", "--overwrite",
                    option,
                ]
            }
            let running = try await fixture.lodestone(all: restore(member, after: 3, "--yes"))
            #expect(running.status == 1 && running.errors.contains("stop the member"), "\(running)")
            try await disk.kill(0)

            let unsaved = try await fixture.lodestone(all: restore(member, after: 3, "--dry-run"))
            #expect(unsaved.status == 1 && unsaved.errors.contains("has no backups; set spec.backup"), "\(unsaved)")
            try await fixture.patch(
                EtcdCluster.self, "prod",
                [
                    "spec": [
                        "backup": [
                            "enabled": true, "interval": "24h", "log": ["enabled": false], "drill": ["enabled": false],
                        ]
                    ]
                ])
            let none = try await fixture.lodestone(all: restore(member, after: 6, "--yes"))
            #expect(none.status == 1 && none.errors.contains("its last revision is 6"), "\(none)")
            let plain: String = try await fixture.succeed(all: restore("\(member)/snap/db", after: 3, "--dry-run"))
            #expect(plain.contains("No write-ahead log") && plain.contains("1 to create, 0 to change"), "\(plain)")

            let before: [String] = try await content()
            let plan: String = try await fixture.succeed(all: restore(member, after: 3, "--yes"))
            #expect(plan.contains("deletes no key: /gone") && plan.contains("write-ahead log (1)"), "\(plan)")
            #expect(try await content() == ["/gone=cluster", "/logged=disk", "/shared=cluster", "/stored=disk"])
            try await fixture.succeed("restore", "keys", "prod", "--undo", "latest", "--yes")
            #expect(try await content() == before)
        }
    }

    @Test("Keys return, overwriting is undone after a restart and a compaction, and an alarm stops a restore")
    func life() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(try await fixture.succeed("backup", "key", "new"))
            let policy = "  backup: {interval: 24h, log: {interval: 1s}, encryption: {secretRef: {name: backup-keys}}}"
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: policy))
            let record = try await fixture.waitForCluster("orders")
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=BackupReady", "--timeout", "60s")
            let url = try #require(record.status.members.first?.endpoint)
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: url))
            func content() async throws -> [String] {
                try await client.range(RangeRequest(.all)).keyValues.map { "\($0.keyText)=\($0.valueText)" }
            }
            for key in ["/app/a", "/app/b", "/app/c", "/other"] { try await client.put(key, "old") }
            let lease = try await client.leaseGrant(timeToLive: .seconds(3600)).id
            let revision = try await client.put("/app/lock", "mine", lease: .id(lease)).header.revision
            _ = try await client.delete(.all)
            for key in ["/app/b", "/app/c", "/app/new"] { try await client.put(key, "newer") }
            try await fixture.wait(for: EtcdCluster.self, "orders", until: "has logged the keys") {
                $0.status.backup?.log?.revision ?? 0 >= revision
            }
            let restore = ["restore", "keys", "orders", "/app/", "--at-revision", "\(revision)"]

            let unasked = try await fixture.lodestone(all: restore)
            #expect(unasked.status == 1 && unasked.errors.contains("add --yes"), "\(unasked)")
            #expect(unasked.output.contains("1 to create, 0 to change, 3 to leave"), "\(unasked)")
            #expect(try await content() == ["/app/b=newer", "/app/c=newer", "/app/new=newer"])
            let result = try Value(json: try await fixture.succeed(all: restore + ["--overwrite", "-y", "-o", "json"]))
            let id = try #require(result["undo"]?.string)
            #expect(try await content() == ["/app/a=old", "/app/b=old", "/app/c=old", "/app/new=newer"])
            let events = try await fixture.succeed("events")
            #expect(events.contains("KeysRestored") && events.contains("1 created, 2 changed, 1 left"), "\(events)")
            let backup = try #require(try await fixture.records(EtcdBackup.self).first)
            let stored = directoryEntries("\(backup.status.location)/..").filter { $0.hasPrefix("undo-") }
            #expect(stored == ["undo-\(id).done.zst.sealed"])

            _ = try await client.compact(at: try await client.put("/app/c", "newest").header.revision)
            try await fixture.killAndStart(&controller)
            let undone = try await fixture.lodestone("restore", "keys", "orders", "--undo", id, "--yes")
            #expect(undone.status == 3 && undone.output.contains("1 changed, 1 deleted, 1 left"), "\(undone)")
            #expect(try await content() == ["/app/b=newer", "/app/c=newest", "/app/new=newer"])

            // A cluster with the name "keys" is still restored as a whole.
            let whole = try await fixture.succeed("restore", "keys", "--from-backup", backup.metadata.name, "--dry-run")
            #expect(whole.contains("name: keys"), "\(whole)")

            try await fixture.succeed("restore", "keys", "orders", "--undo", "latest", "--overwrite", "--yes")
            #expect(try await content() == ["/app/b=newer", "/app/c=newer", "/app/new=newer"])
            _ = try await client.activateAlarm(EtcdAlarm(memberID: RaisedAlarm.freezeTag(of: "other"), kind: .corrupt))
            let frozen = try await fixture.lodestone(all: restore + ["--yes"])
            #expect(frozen.status == 1 && frozen.errors.contains("it is frozen"), "\(frozen)")
        }
    }
}
