import Etcd
import Model
import TestSupport
import Testing
import Transport

/// `lodestone restore keys` through the whole program, with encrypted backups.
@Suite(.timeLimit(.minutes(10)))
struct RestoredKeysTests {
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
            _ = try await client.activateAlarm(EtcdAlarm(memberID: RaisedAlarm.commonFreezeTag, kind: .corrupt))
            let frozen = try await fixture.lodestone(all: restore + ["--yes"])
            #expect(frozen.status == 1 && frozen.errors.contains("it is frozen"), "\(frozen)")
        }
    }
}
