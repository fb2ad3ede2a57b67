import Model
import TestSupport
import Testing

/// Restores and failovers keep the protections of their source, and make clients of Kubernetes read again.
struct ProtectedCopyTests {
    private static let protections = """
          tls: {automatic: true}
          auth: {enabled: true, secretRef: {name: root}}
          storage: {quota: 8Gi}
          args: {max-request-bytes: "8000000", bcrypt-cost: "4"}
        """

    /// A client with the certificate and the password that a cluster gave it.
    private struct Client {
        var options: [String] = []

        init(of name: String, _ fixture: ControllerFixture) async throws {
            let lines = try await fixture.succeed("endpoints", name, "--env", "--certificates", fixture.file(name))
            let record = try await fixture.succeed("get", "ec", name, "-o", "json")
            #expect(record.contains("lodestone.dev/exported-"))
            let printed = try await ChildProcess.run(
                "/bin/sh", ["-c", lines + "\necho $ETCDCTL_CACERT $ETCDCTL_CERT $ETCDCTL_KEY"])
            let files = printed.output.split(whereSeparator: \.isWhitespace)
            options = zip(["--cacert", "--cert", "--key"], files).map { "\($0)=\($1)" } + ["--user=root:secret"]
        }

        func run(_ cluster: EtcdCluster, _ arguments: String...) async throws -> String {
            try await Etcdctl.run(cluster.status.members[0].endpoint, options + arguments)
        }
    }

    @Test("The clients of a source use its restore and its standby; a backup protects a restore without the record")
    func sameClients() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                "{apiVersion: v1, kind: Secret, metadata: {name: root}, stringData: {username: root, password: secret}}"
            )
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: Self.protections))
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=Ready", "--timeout", "90s")
            #expect(
                try await fixture.record(EtcdCluster.self, "orders")?.status.conditions["UsersReady"]?.status == .true)
            let source = try await fixture.waitForCluster("orders")
            let client = try await Client(of: "orders", fixture)
            _ = try await client.run(source, "put", "/registry/pods/a", "1")
            try await fixture.succeed("backup", "orders", "--name", "first")

            async let restore = fixture.lodestone("restore", "restored", "--from-backup", "first", "--size", "1")
            try await fixture.succeed("migrate", "orders", "standby", "--standby")
            let failover = try await fixture.lodestone("migrate", "failover", "orders-to-standby", "--lose-writes")
            for (name, output) in [("restored", try await restore), ("standby", failover)] {
                #expect(output.status == 0 && output.errors.contains("raised by 1000000000"), "\(output)")
                let copy = try await fixture.waitForCluster(name)
                #expect(copy.spec.storage == source.spec.storage && copy.spec.args == source.spec.args)
                #expect(copy.status.restore?.revision == 1_000_000_002, "\(name)")
                #expect(copy.status.restore?.compactRevision == 1_000_000_002, "\(name)")
                #expect(try await client.run(copy, "get", "/registry/pods/a", "--print-value-only") == "1\n")
            }

            try await fixture.succeed("delete", "em", "orders-to-standby")
            try await fixture.succeed("delete", "ec", "orders", "--unprotect")
            try await fixture.succeed(
                "restore", "lost", "--source-cluster", "orders", "--latest", "--etcd-version", EtcdNumber.v3_4,
                "--size", "1",
                "--revision-bump", "0")
            let lost = try await fixture.waitForCluster("lost")
            #expect(lost.spec.tls == source.spec.tls && lost.spec.auth == source.spec.auth)
            #expect(lost.spec.storage == source.spec.storage && lost.spec.args == source.spec.args)
            #expect(lost.status.restore?.revision == 2)
            // The key of the authority was lost with the record: the client needs a new ca.crt, and nothing else.
            var renewed = client
            renewed.options[0] = try await Client(of: "lost", fixture).options[0]
            #expect(try await renewed.run(lost, "get", "/registry/pods/a", "--print-value-only") == "1\n")
        }
    }

    @Test("A backup from before a change of the password is restored with the present one, also without TLS")
    func formerPassword() async throws {
        try await ControllerFixture.run { fixture, _ in
            func set(_ password: String) async throws {
                try await fixture.apply(
                    "{apiVersion: v1, kind: Secret, metadata: {name: root}, stringData: {password: \(password)}}")
            }
            func read(_ name: String, with password: String) async throws -> String? {
                let endpoint = try await fixture.waitForCluster(name).status.members[0].endpoint
                let arguments = ["--user=root:\(password)", "get", "a", "--print-value-only"]
                let result = try await Etcdctl.attempt(endpoint, arguments)
                return result.status == 0 ? result.output : nil
            }
            try await set("former")
            let users = "  auth: {enabled: true, secretRef: {name: root}}\n  args: {bcrypt-cost: \"4\"}"
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: users))
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=Ready", "--timeout", "90s")
            let source = try await fixture.waitForCluster("orders")
            _ = try await Etcdctl.run(source.status.members[0].endpoint, ["--user=root:former", "put", "a", "1"])
            try await fixture.succeed("backup", "orders", "--name", "first")
            try await set("present")
            try await eventually("the source has the new password") {
                try await read("orders", with: "present") == "1\n"
            }

            let output = try await fixture.lodestone("restore", "copy", "--from-backup", "first", "--size", "1")
            #expect(output.status == 0 && !output.errors.contains("no valid password"), "\(output)")
            #expect(try await read("copy", with: "present") == "1\n")
            #expect(try await read("copy", with: "former") == nil)
        }
    }

    @Test("A user that the spec has dropped is in no restored cluster, with or without the record of the source")
    func droppedUser() async throws {
        try await ControllerFixture.run { fixture, _ in
            func apply(users: String) async throws {
                let more = """
                      auth: {enabled: true, secretRef: {name: root}, users: [\(users)]}
                      args: {bcrypt-cost: "4"}
                      backup: {interval: 24h}
                    """
                try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: more))
            }
            func users(of name: String) async throws -> String {
                let endpoint = try await fixture.waitForCluster(name).status.members[0].endpoint
                return try await Etcdctl.attempt(endpoint, ["--user=root:made-up", "user", "list"]).output
            }
            try await fixture.apply(
                "{apiVersion: v1, kind: Secret, metadata: {name: root}, stringData: {password: made-up}}")
            try await apply(users: "{name: bob, secretRef: {name: root}}")
            try await eventually("the source has bob") { try await users(of: "orders") == "bob\nroot\n" }
            try await fixture.succeed("backup", "orders", "--name", "first")
            try await apply(users: "")
            try await eventually("the source lacks bob") { try await users(of: "orders") == "root\n" }

            try await fixture.succeed("restore", "copy", "--from-backup", "first", "--size", "1")
            #expect(try await users(of: "copy") == "root\n")

            try await eventually("the latest state lacks bob", timeout: .seconds(90)) {
                let file = fixture.file("\(uniqueName()).db")
                try await fixture.succeed("snapshot", "export", "ec/orders", file)
                return try await fixture.succeed("snapshot", "inspect", file).contains("on, 1 user,")
            }
            try await fixture.succeed("delete", "ec", "orders", "--unprotect")
            try await fixture.succeed("restore", "orphan", "--from-backup", "first", "--size", "1")
            #expect(try await users(of: "orphan") == "root\n")
            #expect(try await fixture.waitForCluster("orphan").spec.auth?.users == [])
        }
    }

    @Test("A migration makes no destination while its source names certificates that do not exist")
    func missingCertificates() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            try await fixture.waitForCluster("orders")
            try await fixture.apply(
                ControllerFixture.manifest("orders", size: 1, more: "  tls: {secretRef: {name: x}}"))
            try await fixture.succeed("migrate", "orders", "copy", "--standby", "--wait=false")
            try await fixture.wait(for: EtcdMigration.self, "orders-to-copy", until: "names the Secret") {
                $0.status.message.contains("Secret \"x\" does not exist")
            }
            #expect(try await fixture.record(EtcdCluster.self, "copy") == nil)
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            try await fixture.wait(for: EtcdMigration.self, "orders-to-copy", until: "is ready") {
                $0.status.phase == .ready
            }
        }
    }

    @Test("A manifest that asks for less gets a warning and a finding, until it names the field")
    func weakerManifest() async throws {
        try await ControllerFixture.run { fixture, _ in
            let settings = "  tls: {automatic: true}\n  storage: {quota: 4Gi}"
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: settings))
            try await fixture.waitForCluster("orders")
            try await fixture.succeed("backup", "orders", "--name", "first")
            // The fixture declines TLS and the inheritance; only what is not declined is reported.
            func apply(_ more: String) async throws -> String {
                let restore = "  restore: {backupRef: {name: first}\(more)}"
                let output = try await fixture.apply(ControllerFixture.manifest("open", size: 1, more: restore))
                #expect(output.status == 0, "\(output)")
                return output.errors
            }
            let warnings = try await apply("")
            #expect(warnings.contains("spec.storage: orders needs a quota") && !warnings.contains("spec.tls"))
            try await fixture.wait(for: EtcdCluster.self, "open", until: "knows its source") { $0.status.source != nil }
            #expect(try await fixture.succeed("report", "-o", "json").contains("WeakerThanSource"))
            let copy = try await fixture.lodestone("migrate", "orders", "open", "--method", "Copy", "--dry-run")
            #expect(copy.errors.contains("orders requires TLS, but open serves the copied keys without"), "\(copy)")
            #expect(try await !apply(", without: [storage]").contains("spec.storage"))
            #expect(try await !fixture.succeed("report", "-o", "json").contains("WeakerThanSource"))
        }
    }
}
