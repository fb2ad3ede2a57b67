import Etcd
import Model
import TestSupport
import Testing
import Transport

/// What depends on the content of storages, which the records alone do not show.
@Suite(.timeLimit(.minutes(10)))
struct MovedStorageTests {
    @Test("After a change of the storage, the past and its undo are found, and prune keeps the last stored backup")
    func moved() async throws {
        try await ControllerFixture.run { fixture, _ in
            _ = try await store(in: "first", count: 1, fixture)
            let member = try #require(try await fixture.waitForCluster("orders").status.members.first)
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: member.endpoint))
            defer { client.close() }
            let point = ["--at-revision", "\(try await client.put("/app/a", "early").header.revision)"]
            try await client.delete(.key("/app/a"))
            try await eventually("the key is restored", timeout: .seconds(120)) {
                try await fixture.lodestone(all: ["restore", "keys", "orders", "/app/", "--yes"] + point).status == 0
            }
            let backups = try await store(in: "second", count: 2, fixture)
            #expect(try await fixture.succeed(all: ["value", "orders", "/app/a"] + point).contains("early"))
            #expect(try await fixture.succeed(all: ["keys", "orders"] + point).contains("/app/a"))
            let undo = try await fixture.succeed("restore", "keys", "orders", "--undo", "latest", "--dry-run")
            #expect(undo.contains("1 to delete"))

            // Otherwise the controller replaces a lost backup within a second, and the old one may go.
            try await fixture.succeed("patch", "ec", "orders", "-p", #"{"spec":{"backup":{"suspend":true}}}"#)
            try await eventually("the backups are suspended") {
                try await fixture.records(EtcdCluster.self).allSatisfy { $0.status.conditions[.logged] == nil }
            }
            let prune = ["backup", "prune", "orders", "--keep-last", "1", "-o", "name"]
            let old = backups[0].metadata.name
            #expect(try await fixture.succeed(all: prune + ["--dry-run"]) == "etcdbackup/\(old)\n")
            let found = try await ChildProcess.run(
                "/usr/bin/find", [fixture.file("second"), "-name", "manifest.json", "-delete", "-print"])
            try #require(found.output.contains("manifest.json"))
            #expect(try await fixture.succeed(all: prune).isEmpty)
            #expect(try await fixture.records(EtcdBackup.self).contains { $0.metadata.name == old })
        }
    }

    @Test("After a return to the first storage, a time gives the state that the cluster had then")
    func returned() async throws {
        try await ControllerFixture.run { fixture, _ in
            _ = try await store(in: "first", count: 1, fixture)
            let member = try #require(try await fixture.waitForCluster("orders").status.members.first)
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: member.endpoint))
            defer { client.close() }
            /// Returns a time at which the key had the value, once the log has passed it.
            func write(_ value: String) async throws -> [String] {
                func log(_ key: String) async throws {
                    let point = ["--at-revision", "\(try await client.put(key, value).header.revision)"]
                    try await eventually("\(key) is in the log", timeout: .seconds(120)) {
                        try await fixture.lodestone(all: ["value", "orders", key] + point).status == 0
                    }
                }
                try await log("/k")
                let time = Timestamp.now
                // The segment of a later change shows that the value did not change until then.
                try await log("/other")
                return ["--at-time", time.text(fractionDigits: 6)]
            }
            let first = try await write("inFirst")
            _ = try await store(in: "second", count: 2, fixture)
            let second = try await write("inSecond")
            _ = try await store(in: "first", count: 3, fixture)
            let again = try await write("inFirstAgain")
            for (point, value) in [(first, "inFirst"), (second, "inSecond"), (again, "inFirstAgain")] {
                let output = try await fixture.succeed(all: ["value", "orders", "/k"] + point)
                #expect(output.split(whereSeparator: \.isWhitespace).contains("\(value)"), "\(output)")
            }
        }
    }

    private func store(in name: String, count: Int, _ fixture: ControllerFixture) async throws -> [EtcdBackup] {
        let storage = "storage: {type: Directory, path: \(fixture.file(name))}"
        let policy = "  backup: {interval: 24h, log: {interval: 1s}, \(storage)}"
        try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: policy))
        return try await eventually("\(name) has a backup", timeout: .seconds(120)) {
            let good = try await fixture.records(EtcdBackup.self).filter { $0.status.phase == .succeeded }
            return good.count == count ? good.sorted { $0.finishTime < $1.finishTime } : nil
        }
    }
}
