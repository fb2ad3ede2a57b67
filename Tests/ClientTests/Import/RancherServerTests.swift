import Glibc
import System
import TestSupport
import Testing

@testable import Client
@testable import NodeReading

/// The token and the tombstone of k3s and RKE2.
@Suite(.timeLimit(.minutes(5)))
struct RancherServerTests {
    /// The key for the password `example`: `printf example | sha256sum | cut -c1-12`.
    static let key = "/bootstrap/50d858e0985e"

    private static func files(_ texts: [String: String]) -> NodeFiles {
        NodeFiles { (path) throws(FileError) in
            guard let text = texts[path] else { throw FileError(path, errno: ENOENT) }
            return Array(text.utf8)
        } list: { (_) throws(FileError) in
            []
        }
    }

    @Test(
        "A token fits the data if the hash of its password is in the name of the key",
        arguments: [
            ("example\n", nil), ("K10\(String(repeating: "a", count: 64))::server:example\n", nil),
            ("other", "another server token"), ("K10::server:example:2", "another server token"), ("", "is missing"),
            (nil, "is missing"),
        ] as [(String?, String?)])
    func token(text: String?, problem: String?) {
        let files = Self.files(text.map { ["/server/token": $0] } ?? [:])
        let server = RancherServer(program: "k3s", directory: "/server", settings: nil, files: files)
        let found = server.tokenProblem(with: [Self.key])
        #expect((found == nil) == (problem == nil) && (problem.map { found?.contains($0) == true } ?? true))
        #expect(server.tokenProblem(with: []) == nil)
    }

    @Test(
        "A data directory shows which server runs it",
        arguments: [
            ("/var/lib/rancher/k3s/server/db/etcd/", "k3s"), ("/host/var/lib/rancher/rke2/server/db/etcd", "rke2"),
            ("/srv/server/db/etcd", "rke2"), ("/other/server/db/etcd", nil), ("/var/lib/etcd", nil),
        ] as [(String, String?)])
    func owner(directory: String, program: String?) {
        let files = Self.files(["/etc/rancher/rke2/config.yaml": "data-dir: /srv"])
        #expect(RancherServer.owning(directory, files: files)?.program == program)
    }

    @Test(
        "The commands check the token, rename the tombstone, and give the steps of the distribution",
        arguments: [("k3s", "systemctl stop k3s", "start k3s"), ("rke2", "rke2-killall.sh", "start rke2-server")])
    func commands(program: String, stop: String, start: String) async throws {
        try await withRealEtcd { etcd in
            let (member, root) = (etcd.members[0], etcd.scratchDirectory)
            let server = "\(root)/var/lib/rancher/\(program)/server"
            let data = "\(server)/db/etcd"
            try #require(try await ChildProcess.run("/bin/mkdir", ["-p", "\(server)/db"]).status == 0)
            try #require(symlink(member.dataDirectory, data) == 0)
            try writeTextFile(
                "\(data)/config",
                "name: \(member.name)\ndata-dir: \(data.dropFirst(root.count))\nlisten-client-urls: \(member.clientURL)"
            )
            try await etcd.etcdctl("put", Self.key, "sealed")
            func run(_ line: String, _ code: ExitCode = .success) async -> String {
                let session = TestSession(in: root)
                #expect(await session.run(line) == code, "\(line): \(session.errors)")
                return session.output + session.errors
            }
            let node = "--\(program) --root \(root)"

            #expect(await run("check \(node) --only health").contains("the server token is missing"))
            try writeTextFile("\(server)/token", "other\n")
            #expect(await run("import a \(node) --dry-run").contains("another server token"))
            try writeTextFile("\(server)/token", "K10::server:example\n")
            #expect(!(await run("check \(node) --only health")).contains("token"))
            let saved = await run("snapshot save \(node) a.db")
            #expect(saved.contains("keep a copy of \(server)/token") && !saved.contains("another server"), "\(saved)")
            let running = await run("restore member --from a.db \(node)", .failure)
            #expect(running.contains(stop) && !running.contains("kubeadm"), "\(running)")

            try await etcd.kill(0)
            // The commands that are printed for other members name only the directory.
            for (place, token) in [(node, "example"), ("--data-dir \(data)", "rotated")] {
                try writeTextFile("\(data)/tombstone", "")
                try writeTextFile("\(server)/token", token)
                let restored = await run("restore member --from a.db \(place)")
                #expect(restored.contains("Tombstone") && restored.contains("systemctl \(start)"), "\(restored)")
                #expect(restored.contains("another server token") == (token == "rotated"), "\(restored)")
                #expect(restored.contains("--cluster-reset-restore-path"), "\(restored)")
                #expect(!restored.contains("example") && !directoryEntries(data).contains("tombstone"))
            }
            #expect(directoryEntries(data).count { $0.hasPrefix("tombstone.before-") } == 2)
            try writeTextFile("\(data)/tombstone", "")
            #expect(await run("snapshot save \(node) b.db", .unreachable).contains("has removed this node"))
        }
    }
}
