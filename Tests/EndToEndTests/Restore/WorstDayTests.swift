import Glibc
import Model
import TestSupport
import Testing
import Transport

/// The story of docs/worst-day.md, with real kubeadm, etcd, kube-apiserver and MinIO.
@Suite(
    .timeLimit(.minutes(15)),
    .enabled(
        if: KubeadmNode.isAvailable && RealMinIO.isInstalled,
        "put micromamba on the PATH and run scripts/fetch-companions"))
struct WorstDayTests {
    private static let space = "/api/v1/namespaces/default"

    @Test("An emptied locked bucket and one key restore encrypted Secrets, former tokens and the controller")
    func worstDay() async throws {
        try await RealMinIO.with { minio in
            let day = try await Day(minio)
            let (node, former) = (day.node, try await day.node.startAPIServer())
            defer { former.stop() }
            try await Self.createSecret("in-backup", former)
            let token = try await Self.token(of: former)
            let authority = readTextFile("\(node.root)/etc/kubernetes/pki/ca.crt")
            try await day.protect { try await Self.createSecret("in-log", former) }

            former.stop()
            try await node.killEtcd()
            for name in directoryEntries(node.root) { removeTree("\(node.root)/\(name)") }
            try await minio.deleteEverything(in: day.bucket)
            try #require(try await minio.names(in: day.bucket).isEmpty)

            let restored = try await day.run(["restore", "member", "prod"] + node.options + day.source)
            #expect(restored.output.contains("systemctl restart kubelet"), "\(restored.output)")
            try await node.runPhase("kubeconfig kubelet")
            // This stands for the kubelet: the flags come from the restored manifests.
            try await node.startEtcd()
            let server = try await node.startAPIServer()
            defer { server.stop() }

            for name in ["in-backup", "in-log"] {
                let secret = try await server.request("GET", "\(Self.space)/secrets/\(name)")
                #expect(secret["data"] == ["password": "c2VjcmV0"])
                let stored = try await node.access.etcdctl("get", "/registry/secrets/default/\(name)")
                #expect(stored.output.contains("k8s:enc:aescbc:v1:key1:"))
            }
            let tls = TLSOptions(certificateAuthority: authority)
            let client = HTTPClient(
                engine: minio.engine, endpoint: try Endpoint(url: "https://127.0.0.1:\(node.apiPort)", tls: tls))
            let question = HTTPClientRequest(
                method: "POST", path: "/apis/authentication.k8s.io/v1/selfsubjectreviews",
                headers: [("Authorization", "Bearer \(token)"), ("Content-Type", "application/json")],
                body: Array("{}".utf8))
            try await eventually("the former token is accepted", timeout: .seconds(60), poll: .seconds(0.5)) {
                let answer = try await client.send(question)
                return answer.status == 201 && answer.text.contains("system:serviceaccount:default:shop")
            }
            server.stop()

            try await day.run(["controller", "restore", "--data-dir", day.data] + day.source)
            try await day.withController {
                try await day.run(["recover", "prod"])
                #expect(try await day.cluster().status.backup?.revision ?? 0 > 1_000_000_000)

                let pki = "\(node.root)/etc/kubernetes/pki"
                try writeTextFile("\(pki)/ca.crt", readTextFile("\(pki)/etcd/ca.crt") ?? "")
                let foreign = try await day.run(["import", "prod"] + node.options)
                #expect(foreign.errors.contains("the files of cp1 lack the certificate authority"), "\(foreign.errors)")
            }
        }
    }

    /// Creates a Secret, and returns its revision.
    @discardableResult
    private static func createSecret(_ name: String, _ server: KubernetesServer) async throws -> Int64 {
        let secret: Value = ["metadata": ["name": .string(name)], "data": ["password": "c2VjcmV0"]]
        try await server.request("POST", "\(space)/secrets", secret, accepting: [201, 409])
        let stored = try await server.request("GET", "\(space)/secrets/\(name)")
        return try #require(stored[path: "metadata", "resourceVersion"]?.string.flatMap { Int64($0) })
    }

    private static func token(of server: KubernetesServer) async throws -> String {
        let accounts = "\(space)/serviceaccounts"
        try await server.request("POST", accounts, ["metadata": ["name": "shop"]], accepting: [201, 409])
        let answer = try await server.request("POST", "\(accounts)/shop/token", ["spec": [:]], accepting: [201])
        return try #require(answer[path: "status", "token"]?.string)
    }

    /// The node, the controller with the first storage, the bucket, and the key.
    private struct Day {
        let minio: RealMinIO
        let bucket: String
        let node: KubeadmNode
        private let directory: TemporaryDirectory
        private let port: Int

        init(_ minio: RealMinIO) async throws {
            (self.minio, directory, port) = (minio, try TemporaryDirectory("worst-day"), try FreePort.next())
            bucket = try await minio.makeBucket(objectLock: true, retentionDays: 1)
            node = try await KubeadmNode(encryptsSecrets: true)
        }

        var data: String { directory.file("controller") }
        var source: [String] { ["--from", "s3://\(bucket)", "--s3-endpoint", minio.url, "--key-file", keys] }
        private var keys: String { directory.file("keys.yaml") }

        private var environment: [String: String] {
            [
                "PATH": "/usr/bin:/bin", "LODESTONE_KUBECONFIG": "\(data)/kubeconfig",
                "AWS_ACCESS_KEY_ID": minio.accessKeyID, "AWS_SECRET_ACCESS_KEY": minio.secretAccessKey,
            ]
        }

        @discardableResult
        func run(_ arguments: [String]) async throws -> ChildProcess.Output {
            let result = try await ChildProcess.run(
                ControllerFixture.executable, arguments, environment: environment, timeout: .seconds(240))
            try #require(result.status == 0, "\(arguments): \(result.errors)")
            return result
        }

        func cluster() async throws -> EtcdCluster {
            try EtcdCluster(document: try Value(json: try await run(["get", "ec", "prod", "-o", "json"]).output))
        }

        /// Runs a controller, and kills it afterwards.
        func withController(_ body: () async throws -> Void) async throws {
            let arguments = [
                "controller", "--data-dir", data, "--listen", "127.0.0.1:\(port)", "--self-backup", "s3://\(bucket)",
                "--self-backup-key-file", keys, "--self-backup-interval", "2s", "--s3-endpoint", minio.url,
            ]
            let controller = try await ChildProcess.start(
                ControllerFixture.executable, arguments, environment: environment, output: directory.file("log"))
            defer { controller.signal(SIGKILL) }
            try await run(["wait", "--for", "ready", "--timeout", "2m"])
            try await body()
            controller.signal(SIGKILL)
            try await controller.waitForExit()
        }

        /// Prepares as the manual says, waits until the bucket has a later change, and erases the controller.
        func protect(change: () async throws -> Int64) async throws {
            try writeTextFile(keys, try await run(["backup", "key", "new"]).output, mode: 0o600)
            try await withController {
                try await run(["apply", "-f", keys])
                let imported = try await run(
                    ["import", "prod", "--keep-node-files", "--encryption-secret", "backup-keys", "--drill=false"]
                        + node.options)
                #expect(!imported.output.contains("NodeFiles"), "\(imported.output)")
                try await addCopy()
                let revision = try await change()
                let earlier = try await ownBackups()
                try await eventually("the bucket has all changes", timeout: .seconds(120), poll: .seconds(2)) {
                    guard try await ownBackups().count > earlier.count + 1 else { return false }
                    return try await cluster().status.backup?.copies.first?.revision ?? 0 >= revision
                }
            }
            removeTree(data)
        }

        private func ownBackups() async throws -> [String] {
            try await minio.names(in: bucket).filter { $0.hasPrefix("_controller/") }
        }

        private func addCopy() async throws {
            try await run([
                "create", "secret", "s3-login", "--from-literal", "accessKeyID=\(minio.accessKeyID)", "--from-literal",
                "secretAccessKey=\(minio.secretAccessKey)",
            ])
            let s3: Value = [
                "endpoint": .string(minio.url), "bucket": .string(bucket), "credentialsSecretRef": ["name": "s3-login"],
            ]
            let patch: Value = [
                "spec": ["backup": ["copies": [["name": "offsite", "storage": ["type": "S3", "s3": s3]]]]]
            ]
            try await run(["patch", "ec", "prod", "-p", patch.json])
        }
    }
}
