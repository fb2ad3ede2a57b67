import Glibc
import Model
import TestSupport
import Testing

/// Migrations with other methods and options than the default.
// One after the other: each has a controller and several members.
@Suite(.serialized, .timeLimit(.minutes(15)))
struct MigrationMethodTests {
    @Test(
        "A cluster of three members moves to one member of a newer etcd, with its leases",
        .enabled(if: RealEtcd.isAvailable(.v3_5), "an etcd is missing"))
    func newerVersion() async throws {
        let newer = try #require(RealEtcd.Version.v3_5.directory)
        let directory = try TemporaryDirectory("versions")
        symlink(newer, directory.file("3.5.1"))
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", directory.path]) { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 3))
            let endpoint = try await fixture.waitForCluster("orders").status.members[0].endpoint
            let lease = try await Etcdctl.run(endpoint, ["lease", "grant", "5000"]).split(separator: " ")[1]
            _ = try await Etcdctl.run(endpoint, ["put", "leased", "x", "--lease", String(lease)])
            let writer = try await SteadyWriter.start(at: endpoint)
            try await fixture.succeed(
                "migrate", "orders", "orders2", "--etcd-version", "3.5.1", "--size", "1", "--automatic")
            let acknowledged = await writer.end()
            let copy = try await fixture.waitForCluster("orders2")
            #expect(copy.status.version == "3.5.1" && copy.status.members.count == 1)
            let migration = try #require(try await fixture.record(EtcdMigration.self, "orders-to-orders2"))
            let revision = try #require(migration.status.frozenRevision)
            #expect(migration.status.proof?.leases == 1)
            let member = copy.status.members[0].endpoint
            try await fixture.release("orders", from: "orders-to-orders2")
            #expect(try await Etcdctl.hash(member, at: revision) == Etcdctl.hash(endpoint, at: revision))
            #expect(try await Etcdctl.run(member, ["lease", "timetolive", String(lease), "--keys"]).contains("leased"))
            let keys = Set(
                try await Etcdctl.run(member, ["get", "writer/", "--prefix", "--keys-only"]).split(separator: "\n")
                    .map(String.init))
            #expect(acknowledged.subtracting(keys).isEmpty)
        }
    }

    @Test("Selected keys are copied under another prefix into a running cluster, and conflicts are reported")
    func part() async throws {
        try await ControllerFixture.run { fixture, _ in
            for name in ["orders", "events"] { try await fixture.apply(ControllerFixture.manifest(name, size: 1)) }
            let source = try await fixture.waitForCluster("orders").status.members[0].endpoint
            let destination = try await fixture.waitForCluster("events").status.members[0].endpoint
            try await SteadyWriter.fill(source, (0..<300).map { "/old/\($0)" })
            _ = try await Etcdctl.run(source, ["put", "/other", "stays"])
            _ = try await Etcdctl.run(destination, ["put", "/new/7", "in the way"])
            try await fixture.succeed(
                "migrate", "orders", "events", "--method", "Copy", "--select", "/old/=/new/", "--automatic",
                "--release-source", "--wait=false")
            try await eventually("the key is reported", timeout: .seconds(30)) {
                let migration = try await fixture.record(EtcdMigration.self, "orders-to-events")
                let ready = migration?.status.conditions[.ready]
                return ready?.reason == "DestinationNotEmpty" && (ready?.message.contains("/new/7") ?? false)
            }
            _ = try await Etcdctl.run(destination, ["del", "/new/7"])
            try await fixture.succeed("migrate", "watch", "orders-to-events", "--timeout", "60s")
            try await eventually("the copy is completed", timeout: .seconds(60)) {
                try await fixture.record(EtcdMigration.self, "orders-to-events")?.status.phase == .completed
            }
            let keys = try await Etcdctl.run(destination, ["get", "/new/", "--prefix", "--keys-only"])
            #expect(keys.split(separator: "\n").count == 300)
            #expect(try await Etcdctl.run(destination, ["get", "/other"]).isEmpty)
            try await eventually("the source takes writes again", timeout: .seconds(30)) {
                try await Etcdctl.attempt(source, ["put", "/other", "again"]).status == 0
            }
        }
    }

    @Test("Kubernetes events move to another cluster, the API server's flag is shown, and the source is cleaned")
    func split() async throws {
        try await ControllerFixture.run { fixture, _ in
            for name in ["kube", "events"] { try await fixture.apply(ControllerFixture.manifest(name, size: 1)) }
            let source = try await fixture.waitForCluster("kube").status.members[0].endpoint
            let destination = try await fixture.waitForCluster("events").status.members[0].endpoint
            try await SteadyWriter.fill(source, (0..<120).map { "/registry/events/default/e\($0)" })
            _ = try await Etcdctl.run(source, ["put", "/registry/pods/default/p", "stays"])
            let output = try await fixture.succeed(
                "migrate", "kube", "events", "--method", "Copy", "--select", "/registry/events/", "--automatic")
            #expect(output.contains("--etcd-servers-overrides=/events#\(destination)"), "\(output)")
            let refusal = try await fixture.lodestone("migrate", "remove", "kube-to-events")
            #expect(refusal.status == 1 && refusal.errors.contains("120 keys would be removed"), "\(refusal.errors)")
            // A late write moves too, before its key is removed.
            try await eventually("the source takes writes again", timeout: .seconds(30)) {
                try await Etcdctl.attempt(source, ["put", "/registry/events/default/e7", "newer"]).status == 0
            }
            let removed = try await fixture.succeed("migrate", "remove", "kube-to-events", "--yes")
            #expect(removed.contains("120 keys from the source"), "\(removed)")
            let left = try await Etcdctl.run(source, ["get", "/registry/", "--prefix", "--keys-only"])
            #expect(left.split(separator: "\n") == ["/registry/pods/default/p"])
            #expect(try await Etcdctl.run(destination, ["get", "/registry/events/default/e7"]).contains("newer"))
        }
    }

    @Test("A migration copies the v2 store to v3 keys and follows its changes until the cut-over")
    func legacy() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("old", size: 1, more: #"  args: {enable-v2: "true"}"#))
            try await fixture.apply(ControllerFixture.manifest("new", size: 1))
            let source = try await fixture.waitForCluster("old").status.members[0].endpoint
            let destination = try await fixture.waitForCluster("new").status.members[0].endpoint
            func set(_ path: String, _ value: String) async throws {
                let result = try await ChildProcess.run(
                    "/usr/bin/etcdctl",
                    ["--endpoints", source, "--timeout", "20s", "--total-timeout", "20s", "set", path, value],
                    environment: ["ETCDCTL_API": "2", "PATH": "/usr/bin:/bin"])
                try #require(result.status == 0, "\(result.errors)")
            }
            for number in 0..<50 { try await set("/app/\(number)", "value \(number)") }
            try await set("/other/x", "stays")
            try await fixture.succeed("migrate", "old", "new", "--method", "V2ToV3", "--select", "/app=/v3/app")
            try await set("/app/late", "later")
            let output = try await fixture.succeed("migrate", "approve", "old-to-new")
            let proof = try await fixture.record(EtcdMigration.self, "old-to-new")?.status.proof
            #expect(proof?.verdict == .equal && proof?.keys == 51, "\(output)")
            let keys = try await Etcdctl.run(destination, ["get", "/v3/app/", "--prefix", "--keys-only"])
            #expect(keys.split(separator: "\n").count == 51 && keys.contains("/v3/app/late"))
            #expect(try await Etcdctl.run(destination, ["get", "/other", "--prefix"]).isEmpty)
            // The source itself is a destination too.
            try await fixture.succeed(
                "migrate", "old", "old", "--method", "V2ToV3", "--select", "/other", "--automatic")
            #expect(try await Etcdctl.run(source, ["get", "/other/x", "--print-value-only"]) == "stays\n")
        }
    }

    @Test("The method Snapshot freezes and copies the source, verifies the copy, and has a way back")
    func snapshot() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let endpoint = try await fixture.waitForCluster("orders").status.members[0].endpoint
            try await fixture.succeed("load", "orders", "--keys", "500")
            try await fixture.succeed("migrate", "orders", "orders2", "--method", "Snapshot", "--automatic")
            let copy = try await fixture.waitForCluster("orders2").status.members[0].endpoint
            try await fixture.awaitStop(of: "orders")
            #expect(try await Etcdctl.attempt(copy, ["put", "after", "b"]).status == 0)
            try await fixture.succeed("migrate", "rollback", "orders-to-orders2")
            #expect(try await Etcdctl.run(endpoint, ["get", "after"]).contains("after"))
        }
    }

    @Test("A standby follows its source, is compared, and serves after a failover")
    func standby() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let endpoint = try await fixture.waitForCluster("orders").status.members[0].endpoint
            try await fixture.succeed("migrate", "orders", "standby", "--standby")
            _ = try await Etcdctl.run(endpoint, ["put", "late", "x"])
            try await eventually("the standby has it", timeout: .seconds(30)) {
                let status = try await fixture.record(EtcdMigration.self, "orders-to-standby")?.status
                return status?.conditions[.ready]?.reason == "Standby" && (status?.applied ?? 0) >= 2
                    && status?.lagRevisions == 0
            }
            for process in fixture.members
            where readTextFile("/proc/\(process)/cmdline")?.contains("--name=orders-0\0") ?? false {
                suspend(process)
            }
            let refusal = try await fixture.lodestone("migrate", "failover", "orders-to-standby")
            #expect(refusal.status == 1 && refusal.errors.contains("would be lost"), "\(refusal.errors)")
            let output = try await fixture.succeed("migrate", "failover", "orders-to-standby", "--yes")
            #expect(output.contains("failed over"), "\(output)")
            let copy = try await fixture.waitForCluster("standby").status.members[0].endpoint
            #expect(try await Etcdctl.run(copy, ["get", "late"]).contains("late"))
            #expect(try await Etcdctl.attempt(copy, ["watch", "late", "--rev", "3"]).errors.contains("compacted"))
            #expect(try await Etcdctl.attempt(copy, ["put", "a", "b"]).status == 0)
        }
    }
}
