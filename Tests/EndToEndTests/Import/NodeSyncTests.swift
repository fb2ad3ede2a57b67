import Archive
import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

@testable import Client
@testable import NodeReading

/// A node with the files of the real kubeadm keeps its import current.
@Suite(.timeLimit(.minutes(10)), .enabled(if: KubeadmNode.isAvailable, "kubeadm or etcd is missing"))
struct NodeSyncTests {
    private struct Story {
        let node: KubeadmNode
        let controller: ControllerFixture

        var link: NodeLink { get throws { try #require(NodeLink.all(in: NodeFiles(root: node.root)).first) } }

        @discardableResult
        func run(_ line: String, _ status: Int32 = 0) async throws -> String {
            let result = try await controller.call(line.split(separator: " ").map(String.init))
            try #require(result.status == status, "\(line): \(result.errors)")
            return result.output + result.errors
        }

        @discardableResult
        func sync(_ status: Int32 = 0) async throws -> String { try await run("node sync --root \(node.root)", status) }

        func renewal() async throws {
            #expect(try await sync().contains("up to date"))
            let pki = "\(node.root)/etc/kubernetes/pki"
            let names = ["apiserver-etcd-client", "etcd/healthcheck-client"]
            for name in names { for end in ["crt", "key"] { unlink("\(pki)/\(name).\(end)") } }
            try await node.runPhase("certs all")
            try await sync()
            let stored = try #require(try await controller.record(Secret.self, "prod-import")?.text("tls.crt"))
            #expect(names.map { readTextFile("\(pki)/\($0).crt") }.contains(stored))
        }

        func rights() async throws {
            let (engine, session) = (HTTPEngine(), Session(console: .silent, workingDirectory: "/"))
            defer { engine.shutdown() }
            let client = try link.controller.client(on: engine, in: session)
            var other = try NodeSync.request(for: link).request
            other.node.node = "cp2"
            let table: [(method: String, path: String, body: Value?, status: Int)] = [
                ("GET", "/api/v1/namespaces/default/secrets/prod-node-files", nil, 403),
                ("GET", "/etcd-versions", nil, 403),
                ("POST", "/node-links/joining", [:], 403), ("POST", "/node-links/archives/00", [:], 403),
                ("POST", "/node-links/sync", other.encoded, 400),
            ]
            for row in table {
                let error = await #expect(throws: APIError.self) {
                    try await client.json(row.method, row.path, body: row.body)
                }
                #expect(error?.status?.code == row.status, "\(row.path)")
            }
        }

        func invitation() async throws {
            let token = try #require(try await controller.record(EtcdCluster.self, "prod")?.nodes.first?.token)
            try await run("token revoke \(token)")
            #expect(try await sync(1).contains("lodestone node invite prod cp1"))
            let line =
                try await controller.succeed("node", "invite", "prod").trimmed
                .replacing("| lodestone ", with: "| \(ControllerFixture.executable) ") + " --root \(node.root)"
            let attempts: [(String, Int32)] = [
                (line.replacing("--authority ", with: "--authority 0"), 1), (line, 0), (line, 1),
            ]
            for (text, status) in attempts {
                let result = try await ChildProcess.run("/bin/sh", ["-c", text])
                #expect(result.status == status, "\(result.errors)")
            }
        }

        func recovery() async throws {
            let former = try #require(try await controller.record(EtcdCluster.self, "prod")?.status.clusterID)
            try await node.killEtcd()
            try #require(rename(node.dataDirectory, node.dataDirectory + ".former") == 0)
            #expect(try await sync(1).contains("has no data"))
            #expect(try link.members.map(\.peerURLs) == [[node.peerURL]])
            try await run("restore member prod --kubeadm --root \(node.root) --node-files none")
            try await node.startEtcd()
            #expect(try await sync().contains("follows the restored cluster"))
            try await controller.wait(for: EtcdCluster.self, "prod", until: "has the new ID") {
                $0.status.clusterID != former
            }

            try await node.killEtcd()
            removeTree(node.dataDirectory)
            try #require(rename(node.dataDirectory + ".former", node.dataDirectory) == 0)
            try await node.startEtcd()
            #expect(try await sync(1).contains("`lodestone recover prod --here`"))
            _ = try await controller.call(["inspect", "prod", "health"])
            try await eventually("the former cluster is reported", timeout: .seconds(30), poll: .seconds(0.5)) {
                let report = try await controller.call(["report", "prod", "-o", "json"]).output
                return report.contains("NodeOfOtherCluster") && report.contains("gets no backups")
            }
            #expect(try await controller.record(EtcdCluster.self, "prod")?.status.incarnation != former)
        }
    }

    @Test(
        "A node renews its certificate, has only its own right, and leads the record to a restored cluster but not back"
    )
    func life() async throws {
        let node = try await KubeadmNode()
        _ = try await node.access.etcdctl("put", "/registry/namespaces/default", "x")
        try await ControllerFixture.run { controller, _ in
            let story = Story(node: node, controller: controller)
            let imported = try await story.run(
                "import prod --kubeadm --root \(node.root) --to \(controller.file("vault")) --key-file \(controller.file("keys.yaml")) "
                    + "--drill=false --change-log=false --self-backup=false")
            #expect(imported.contains("left to Kubernetes") && !imported.contains("NodeNotSynced"), "\(imported)")
            try await story.renewal()
            try await story.invitation()
            try await story.rights()
            try await controller.wait(for: EtcdCluster.self, "prod", until: "has a backup of the new files") {
                $0.status.backup?.kept ?? 0 > 1
            }
            try await story.recovery()
        }
    }
}
