import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(10)))
struct BackupCopyTests {
    @Test("A copy serves trial restores, and restores and reads when the first storage is damaged or gone")
    func fallback() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(try await fixture.succeed("backup", "key", "new"))
            func manifest(copyIn path: String) -> String {
                let policy = """
                      bootstrap: Empty
                      backup:
                        interval: 24h
                        log: {interval: 1s}
                        encryption: {secretRef: {name: backup-keys}}
                        storage: {path: \(fixture.file("first"))}
                        copies:
                        - {name: far, storage: {path: \(path)}}
                        - {name: broken, storage: {path: \(fixture.file("file"))/below}}
                    """
                return ControllerFixture.manifest("orders", size: 1, more: policy)
            }
            try writeTextFile(fixture.file("file"), "no directory")
            for (path, problem) in [("far", "must be an absolute path"), (fixture.file("first/"), "is the same place")]
            {
                #expect(try await fixture.apply(manifest(copyIn: path)).errors.contains(problem))
            }
            try await fixture.apply(manifest(copyIn: fixture.file("far")))
            let member = try #require(try await fixture.waitForCluster("orders").status.members.first)
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=Logged", "--timeout", "120s")
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: member.endpoint))
            defer { client.close() }
            let revision = try await client.put("/k", "logged").header.revision
            #expect(try await !fixture.succeed("backup", "drill", "orders").contains("copy"))
            try await eventually("the change is copied", timeout: .seconds(120)) {
                try await fixture.record(EtcdCluster.self, "orders")?.backupCopies.first?.revision == revision
            }
            #expect(try await fixture.succeed("backup", "drill", "orders").contains("copy far"))
            let report = try await fixture.lodestone("report", "orders").output
            #expect(
                report.contains("lag 0s; revision \(revision); 1 kept") && report.contains("the copy broken fails"),
                "\(report)")

            let original = try #require(try await fixture.records(EtcdBackup.self).first).status.location
            try damage("\(original)/snapshot.db.zst.sealed")
            let restore = try await fixture.lodestone(
                "restore", "again", "--source-cluster", "orders", "--latest", "--size", "1")
            #expect(restore.status == 0 && restore.errors.contains("the copy far is read"), "\(restore)")
            let restored = try #require(try await fixture.record(EtcdCluster.self, "again"))
            #expect(restored.status.restore?.copy == "far" && restored.status.restore?.revision == revision)
            #expect(restored.spec.backup?.copies.map(\.name) == ["far", "broken"])

            try #require(rename(fixture.file("first"), fixture.file("gone")) == 0)
            let value = try await fixture.lodestone("value", "orders", "/k", "--at-revision", "\(revision)")
            #expect(value.output.contains("logged") && value.errors.contains("the copy far"), "\(value)")
            let late = try await fixture.lodestone("value", "orders", "/k", "--at-revision", "999").errors
            #expect(late.contains("The copy far fails too: the backups and the change log have"), "\(late)")
        }
    }

    @Test("Retention does not remove the last good backup because of a newer one with wrong bytes")
    func lastGoodBackup() async throws {
        try await ControllerFixture.run { fixture, _ in
            func apply(_ policy: String) async throws {
                try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: "  backup: {\(policy)}"))
            }
            try await apply("interval: 10s")
            try await eventually("two backups are begun", timeout: .seconds(120)) {
                try await fixture.records(EtcdBackup.self).count >= 2
            }
            try await apply("interval: 24h")
            let backups: [EtcdBackup] = try await eventually("all are made", timeout: .seconds(120)) {
                let all = try await fixture.records(EtcdBackup.self).sorted { $1.isOlder(than: $0) }
                return all.allSatisfy { $0.status.phase == .succeeded } ? all : nil
            }
            try damage("\(backups[0].status.location)/snapshot.db.zst")
            #expect(try await fixture.succeed("backup", "prune", "orders", "--keep-last", "1").contains("damaged"))
            try await apply("interval: 24h, retention: {keepLast: 1}")
            try await eventually("the damage is reported", timeout: .seconds(120)) {
                try await fixture.record(EtcdBackup.self, backups[0].name)?.status.phase == .lost
            }
            try await fixture.succeed("backup", "verify", backups[1].name)
        }
    }

    @Test("A lost and a damaged segment are restored from a copy, with their times, after etcd has compacted them")
    func holeFromCopy() async throws {
        try await ControllerFixture.run { fixture, _ in
            let policy =
                "interval: 24h, log: {interval: 1s}, copies: [{name: far, storage: {path: \(fixture.file("far"))}}]"
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: "  backup: {\(policy)}"))
            let member = try #require(try await fixture.waitForCluster("orders").status.members.first)
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=Logged", "--timeout", "120s")
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: member.endpoint))
            defer { client.close() }
            let backup = try #require(try await fixture.records(EtcdBackup.self).first)
            let log = "\(backup.status.location)/../log"
            func segments() -> [String] {
                directoryEntries(log).filter { $0.hasPrefix("0") }.sorted().map { "\(log)/\($0)" }
            }
            for count in 1...3 {
                try await client.put("/k", "value \(count)")
                try await eventually("the change is stored", timeout: .seconds(60)) { segments().count == count }
            }
            try await client.compact(at: 4)
            try await eventually("the changes are copied and promised", timeout: .seconds(120)) {
                let cluster = try await fixture.record(EtcdCluster.self, "orders")
                return cluster?.backupCopies.first?.revision == 4 && cluster?.restoreMap?.spans.last?.lastRevision == 4
            }
            let (names, bytes) = (segments(), try segments().map { try readFile($0) })
            try #require(unlink(names[0]) == 0)
            try damage(names[1])
            try await fixture.succeed("backup", "verify", backup.name)
            try await eventually("the log is whole", timeout: .seconds(120)) {
                guard names.compactMap({ try? readFile($0) }) == bytes else { return false }
                return try await fixture.record(EtcdCluster.self, "orders")?.restoreMap?.gaps == []
            }
            let value = try await fixture.lodestone("value", "orders", "/k", "--at-revision", "2")
            #expect(value.output.contains("value 1") && !value.errors.contains("the copy"), "\(value)")
            #expect(try await fixture.records(EtcdBackup.self).count == 1)
        }
    }

    private func damage(_ path: String) throws {
        var bytes = try readFile(path)
        bytes[bytes.count - 1] ^= 1
        try writeFile(bytes, to: path)
    }
}
