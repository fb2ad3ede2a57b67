import Glibc
import Model
import TestSupport
import Testing

/// Two controllers get the same manifest, key and storage.
@Suite(.timeLimit(.minutes(10)))
struct RebuildTests {
    @Test("A second controller waits, starts no twin, and restores the latest state when the first site is lost")
    func rebuild() async throws {
        try await ControllerFixture.run { first, firstController in
            let vault = first.file("vault")
            try #require(mkdir(vault, 0o700) == 0)
            let key = try await first.succeed("backup", "key", "new", "--secret", "keys")
            let plain = ControllerFixture.manifest(
                "orders", size: 1,
                more: """
                      tls: {automatic: true}
                      backup:
                        interval: 1h
                        log: {interval: 1s}
                        storage: {path: \(vault)}
                        encryption: {secretRef: {name: keys}}
                    """)
            let declared = plain + "\n  bootstrap: RestoreOrEmpty"
            try await first.apply(key)
            try await first.apply(declared)
            try await first.wait(for: EtcdCluster.self, "orders", until: "has a log") {
                $0.status.backup?.log?.revision != nil
            }
            try await first.succeed("load", "orders", "--keys", "20")
            let old = try await first.wait(for: EtcdCluster.self, "orders", until: "has logged the keys") {
                $0.status.revision ?? 0 > 1 && $0.status.backup?.log?.revision == $0.status.revision
            }

            try await ControllerFixture.run { second, controller in
                func wait(for reason: String) async throws {
                    try await second.wait(for: EtcdCluster.self, "orders", until: "waits with \(reason)") {
                        $0.status.conditions[.ready]?.reason == reason
                    }
                    #expect(second.members.isEmpty)
                }
                try await second.apply(plain)
                try await wait(for: "BackupsExist")
                let report = try await second.lodestone("report").output
                #expect(
                    report.contains(#"`lodestone patch ec orders -p '{"spec":{"bootstrap":"RestoreOrEmpty"}}'`"#),
                    "\(report)")
                try await second.apply(declared)
                try await wait(for: "FormerClusterRuns")
                #expect(directoryEntries(vault + "/default/orders") == [old.status.incarnation])

                // A new record and old files spare the test the watch of the storage.
                try await second.succeed("delete", "ec", "orders")
                try await firstController.end()
                endMembers(under: first.data)
                _ = try await ChildProcess.run(
                    "/usr/bin/find", [vault, "-exec", "/usr/bin/touch", "-d", "1 hour ago", "{}", "+"])
                try await second.apply(declared)
                try await wait(for: "KeyMissing")
                try await second.killAndStart(&controller)
                try await second.apply(key)
                let new = try await second.waitForCluster("orders")
                #expect(new.status.restore?.cluster?.incarnation == old.status.incarnation)
                #expect(
                    new.status.restore?.keys ?? 0 >= 20 && new.status.restore?.revision ?? 0 >= old.status.revision ?? 0
                )
                #expect(try await second.apply(declared).output.contains("unchanged"))
            }
        }
    }

    /// From 3.6 on, a read without a user is denied, which a probe takes for an answer.
    @Test(
        "A cluster with users is rebuilt without the Secrets of its passwords",
        .enabled(if: RealEtcd.isAvailable(.v3_6), "an etcd is missing"))
    func withoutPasswords() async throws {
        let version = RealEtcd.Version.v3_6
        let arguments = ["--etcd-dir", try #require(version.directory)]
        try await ControllerFixture.run(extraArguments: arguments) { first, firstController in
            let vault = first.file("vault")
            try #require(mkdir(vault, 0o700) == 0)
            let manifest = ControllerFixture.manifest(
                "orders", size: 1, version: version.number,
                more: """
                      bootstrap: RestoreOrEmpty
                      tls: {automatic: true}
                      auth: {enabled: true, secretRef: {name: orders-root}}
                      backup: {storage: {path: \(vault)}, encryption: {enabled: false}}
                    """)
            try await first.apply(manifest)
            try await first.succeed("wait", "ec/orders", "--timeout", "2m")
            try await first.succeed("load", "orders", "--keys", "20")
            try await first.succeed("backup", "orders")
            try await firstController.end()
            endMembers(under: first.data)
            _ = try await ChildProcess.run(
                "/usr/bin/find", [vault, "-exec", "/usr/bin/touch", "-d", "1 hour ago", "{}", "+"])
            try await ControllerFixture.run(extraArguments: arguments) { second, _ in
                try await second.apply(manifest)
                let new = try await second.wait(for: EtcdCluster.self, "orders", until: "has its users") {
                    $0.status.conditions["UsersReady"]?.status == .true
                }
                #expect(new.status.restore?.authEnabled == true && new.status.restore?.keys ?? 0 >= 20)
            }
        }
    }
}
