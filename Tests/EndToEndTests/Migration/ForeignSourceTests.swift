import Etcd
import Model
import TestSupport
import Testing
import Transport

/// Migrations away from an etcd that another system runs on the controller's machine.
@Suite(.timeLimit(.minutes(10)))
struct ForeignSourceTests {
    @Test("The destination accepts the requests that the source's own flags allow")
    func flags() async throws {
        try await ControllerFixture.run { fixture, _ in
            let directory = try TemporaryDirectory("source")
            let (client, peer) = (try FreePort.next(), try FreePort.next())
            let url = "http://127.0.0.1:\(client)"
            let source = try await ChildProcess.start(
                "\(RealEtcd.Version.v3_4.directory ?? "/usr/bin")/etcd",
                [
                    "--data-dir", directory.file("data"), "--listen-client-urls", url, "--advertise-client-urls", url,
                    "--listen-peer-urls", "http://127.0.0.1:\(peer)", "--initial-advertise-peer-urls",
                    "http://127.0.0.1:\(peer)", "--initial-cluster", "default=http://127.0.0.1:\(peer)",
                    "--max-request-bytes=10485760",
                ],
                environment: ["PATH": "/usr/bin", "ETCD_MAX_TXN_OPS": "2000"])
            try await fixture.apply(
                "apiVersion: lodestone.dev/v1alpha1\nkind: EtcdCluster\nmetadata: {name: old}\n"
                    + "spec: {provider: Imported, endpoints: [\"\(url)\"]}\n")
            try await fixture.waitForCluster("old")

            // A copy needs a destination that accepts its largest value.
            let engine = HTTPEngine(name: "writer")
            let writer = EtcdClient(
                engine: engine, endpoint: try Endpoint(url: url))
            try await writer.put("large", String(repeating: "x", count: 3 << 20))
            try await fixture.apply(ControllerFixture.manifest("small", size: 1))
            try await fixture.waitForCluster("small")
            try await fixture.succeed("migrate", "old", "small", "--method", "Copy", "--wait=false")
            try await eventually("the value is refused", timeout: .seconds(30)) {
                let text = try await fixture.succeed("describe", "em", "old-to-small")
                return text.contains("its max-request-bytes is 1572864 instead of 10485760")
                    && text.contains("too large")
            }
            try await fixture.apply(
                ControllerFixture.manifest("small", size: 1, more: "  args: {max-request-bytes: \"10485760\"}"))
            try await eventually("the value is copied", timeout: .seconds(90)) {
                try await fixture.record(EtcdMigration.self, "old-to-small")?.status.phase == .ready
            }

            try await fixture.succeed(
                "migrate", "old", "new", "--etcd-version", EtcdNumber.v3_4, "--size", "1", "--automatic")
            let copy = try await fixture.waitForCluster("new")
            #expect(copy.spec.args == ["max-request-bytes": "10485760", "max-txn-ops": "2000"])
            try await source.end()
        }
    }

    @Test("A destination that cannot start is a finding with etcd's words, and its remedy ends the trouble")
    func rejectedFlag() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            try await fixture.waitForCluster("orders")
            // The destination gets this flag only at its final addresses, when it has long formed a cluster.
            try await fixture.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdMigration
                metadata: {name: move}
                spec:
                  sourceRef: {name: orders}
                  destinationRef: {name: next}
                  destination: {size: 1, args: {max-txn-ops: many}}
                  cutover: {mode: Automatic}
                """)
            try await eventually("the report names the cause", timeout: .seconds(60)) {
                let text = try await fixture.lodestone("report", "-o", "json").output
                return text.contains("migration move to next: next does not start") && text.contains("-max-txn-ops")
            }
            try await fixture.patch(EtcdCluster.self, "next", ["spec": ["args": ["max-txn-ops": "200"]]])
            try await eventually("the migration continues", timeout: .seconds(90)) {
                try await fixture.record(EtcdMigration.self, "move")?.status.phase == .completed
            }
        }
    }

    @Test("A missing etcd version is named at once by restore and migrate")
    func missingVersion() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            try await fixture.waitForCluster("orders")
            try await fixture.succeed("backup", "orders", "--name", "first")
            let restore = try await fixture.lodestone(
                "restore", "copy", "--from-backup", "first", "--etcd-version", "3.4.99", "--timeout", "30s")
            #expect(restore.status == 1 && restore.errors.contains("3.4.99"), "\(restore.errors)")
            let migrate = try await fixture.lodestone(
                "migrate", "orders", "orders2", "--etcd-version", "3.4.99", "--timeout", "12s")
            #expect(migrate.errors.contains("the destination cannot start: spec.version: "), "\(migrate.errors)")
        }
    }
}
