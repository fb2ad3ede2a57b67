import Glibc
import Model
import TestSupport
import Testing

/// The shortest manifests, with all defaults.
@Suite(.timeLimit(.minutes(10)))
struct SafeDefaultsTests {
    /// Runs etcdctl as `lodestone endpoints --env` sets it up.
    private func etcdctl(_ lab: ControllerFixture, _ cluster: String, _ words: String) async throws
        -> ChildProcess.Output
    {
        let environment = [
            "PATH": "/usr/bin:/bin", "HOME": lab.file("home"), "LODESTONE_KUBECONFIG": lab.data + "/kubeconfig",
        ]
        let script = "eval \"$(\(ControllerFixture.executable) endpoints \(cluster) --env)\" && etcdctl \(words)"
        return try await ChildProcess.run("/bin/sh", ["-c", script], environment: environment)
    }

    private func refusesStrangers(_ cluster: EtcdCluster) async throws -> Bool {
        let url = try #require(cluster.status.members.first?.endpoint)
        let words = ["--endpoints", url, "--insecure-skip-tls-verify", "--command-timeout", "1s", "get", "a"]
        return try await ChildProcess.run("/usr/bin/etcdctl", words).status != 0 && url.hasPrefix("https://")
    }

    @Test("A cluster with a version and a size is closed and restorable, and its first manifest takes nothing away")
    func shortest() async throws {
        try await ControllerFixture.run(keepsDefaults: true) { lab, _ in
            let manifest = ControllerFixture.manifest("orders", size: 1)
            #expect(try await lab.apply(manifest).status == 0)
            #expect(try await refusesStrangers(try await lab.waitForCluster("orders")))
            let arguments = lab.members.compactMap { readTextFile("/proc/\($0)/cmdline") }.joined()
            let hosts = arguments.matches(of: #/https?://([^:/]+):/#).map { String($0.1) }
            #expect(Set(hosts) == ["127.0.0.1"], "\(arguments)")
            #expect(try await etcdctl(lab, "orders", "put a kept").status == 0)
            try await lab.wait(for: EtcdCluster.self, "orders", until: "has stored the write") {
                $0.status.backup?.log?.revision ?? 0 >= 2 && $0.status.backup?.lastSuccessTime != nil
            }
            try await lab.patch(EtcdCluster.self, "orders", ["spec": ["backup": ["retention": ["weekly": 4]]]])
            for command in ["apply", "diff"] {
                try writeTextFile(lab.file("orders.yaml"), manifest)
                let again = try await lab.lodestone(command, "-f", lab.file("orders.yaml"))
                #expect(again.status == 0 && !again.output.contains("configured"), "\(again)")
                #expect(
                    again.errors.contains("orders keeps spec.backup") && !again.errors.contains("spec.tls")
                        && again.errors.contains("spec.backup.enabled: false"))
            }
            try await lab.succeed("restore", "copy", "--source-cluster", "orders", "--latest", "--size", "1")
            let copy = try await lab.waitForCluster("copy")
            #expect(try await refusesStrangers(copy) && copy.spec.backup?.retention.weekly == 4)
            #expect(try await etcdctl(lab, "copy", "get a").output.contains("kept"))
            // The first manifest brings a deleted cluster back as it was.
            let former = try await lab.waitForCluster("orders")
            try await lab.succeed("delete", "ec", "orders", "--unprotect")
            let annotation = "  name: orders\n  annotations: {\(EtcdCluster.undeletionKey): \(former.metadata.uid)}"
            #expect(try await lab.apply(manifest.replacing("  name: orders", with: annotation)).status == 0)
            #expect(try await lab.waitForCluster("orders").spec == former.spec)
        }
    }

    @Test("A cluster from a snapshot file or from an open source is as protected as a new one")
    func copies() async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run(keepsDefaults: true) { lab, _ in
                try await etcd.etcdctl("put", "a", "kept")
                try await etcd.etcdctl("snapshot", "save", lab.file("snapshot.db"))
                try await lab.succeed("import", "open", "--endpoints", etcd.endpoints[0], "--drill=false")
                try await lab.succeed(
                    "restore", "file", "--from-file", lab.file("snapshot.db"), "--size", "1", "--etcd-version",
                    EtcdNumber.v3_4)
                try await lab.succeed("migrate", "open", "moved", "--size", "1", "--automatic")
                for name in ["file", "moved"] {
                    let copy = try await lab.waitForCluster(name)
                    #expect(try await refusesStrangers(copy) && copy.spec.backup?.log != nil, "\(name)")
                    #expect(try await etcdctl(lab, name, "get a").output.contains("kept"))
                }
            }
        }
    }

    @Test("A storage outside the controller's directory needs a key or a refusal, on each way")
    func clearStorage() async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run(keepsDefaults: true) { lab, _ in
                let vault = lab.file("vault")
                mkdir(vault, 0o700)
                let copy = "  backup: {copies: [{name: far, storage: {path: \(vault)}}]}"
                let applied = try await lab.apply(ControllerFixture.manifest("orders", size: 1, more: copy))
                #expect(applied.status == 1 && applied.errors.contains("spec.backup.encryption: must be given"))
                let plain = ["import", "open", "--endpoints", etcd.endpoints[0], "--drill=false"]
                try await lab.succeed(all: plain)
                for words in [["backup", "open", "--path", vault], plain + ["--storage-path", vault]] {
                    let refused = try await lab.lodestone(all: words)
                    #expect(refused.status == 1 && refused.errors.contains("add --encrypt=false"), "\(refused)")
                    try await lab.succeed(all: words + ["--encrypt=false"])
                }
            }
        }
    }
}
