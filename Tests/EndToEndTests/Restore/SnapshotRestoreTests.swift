import Model
import TestSupport
import Testing

/// New clusters from the snapshot files of other tools, with the real executable.
@Suite(.timeLimit(.minutes(10)))
struct SnapshotRestoreTests {
    @Test("A compressed snapshot of etcdctl becomes a cluster with the same data, without any other setting")
    func fromFile() async throws {
        try await ControllerFixture.run { fixture, _ in
            let path = fixture.file("snapshot.db")
            let hash = try await Self.makeSnapshot(at: path)
            try await ChildProcess.run("/usr/bin/gzip", [path])
            let output = try await fixture.succeed("restore", "copy", "--from-file", "\(path).gz", "--size", "1")
            #expect(output.contains(hash) && output.contains("snapshot.db.gz"), "\(output)")
            let copy = try await fixture.waitForCluster("copy")
            #expect(copy.spec.version == EtcdNumber.v3_4 && copy.status.restore?.keys == 301)
            #expect(directoryEntries(fixture.data + "/members/.restore").isEmpty)

            // The command for etcdctl names the members, and the data is there.
            let endpoints = try await fixture.succeed("endpoints", "copy").filter { !$0.isNewline }
            #expect(endpoints == copy.status.members.map(\.endpoint).joined(separator: ","))
            let lines = try await fixture.succeed("endpoints", "copy", "--env")
            let got = try await ChildProcess.run(
                "/bin/sh", ["-c", lines + "\netcdctl get small --print-value-only"],
                environment: [
                    "PATH": "\(RealEtcd.Version.v3_4.directory ?? ""):/usr/bin:/bin",
                    "ETCDCTL_COMMAND_TIMEOUT": "20s", "ETCDCTL_DIAL_TIMEOUT": "20s",
                ])
            #expect(got.output == "1\n", "\(got.errors)")

            // For Kubernetes the revision jumps ahead. The file comes through a pipe, as from another machine.
            let command = "restore ahead --from-file - --size 1 --revision-bump 1000000"
            let piped = try await ChildProcess.run(
                "/bin/sh", ["-c", "cat '\(path).gz' | '\(ControllerFixture.executable)' \(command)"],
                environment: ["PATH": "/usr/bin:/bin", "LODESTONE_KUBECONFIG": fixture.data + "/kubeconfig"],
                timeout: .seconds(120))
            #expect(piped.status == 0 && piped.output.contains("stdin"), "\(piped.output)\(piped.errors)")
            let ahead = try await fixture.waitForCluster("ahead")
            #expect(ahead.status.restore?.revision == (copy.status.restore?.revision ?? 0) + 1_000_000)

            let again = try await fixture.lodestone("restore", "copy", "--from-backup", "none")
            #expect(again.status == 1)
        }
    }

    @Test("A file that is no snapshot is refused before a record exists")
    func refusal() async throws {
        try await ControllerFixture.run { fixture, _ in
            let path = fixture.file("page.db")
            try writeTextFile(path, "<!DOCTYPE html><title>Sign in</title>")
            let output = try await fixture.lodestone("restore", "copy", "--from-file", path)
            #expect(output.status == 1 && output.errors.contains("a web page"), "\(output.errors)")
            #expect(try await fixture.record(EtcdCluster.self, "copy") == nil)
        }
    }

    /// Saves a snapshot of several megabytes, so that it is sent in several parts, and returns its HashKV.
    private static func makeSnapshot(at path: String) async throws -> String {
        try await withRealEtcd { etcd in
            try await etcd.etcdctl("put", "small", "1")
            let value = String(repeating: "x", count: 10_000)
            try await SteadyWriter.fill(etcd.endpoints[0], (0..<300).map { "key-\($0)" }, with: value)
            try await etcd.etcdctl("snapshot", "save", path)
            let hash = try await etcd.etcdctl("endpoint", "hashkv")
            return String(hash.split(separator: ",").last?.filter(\.isNumber) ?? "")
        }
    }
}
