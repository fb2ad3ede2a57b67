import Model
import TestSupport
import Testing
import Transport

/// Backups with the controller's own role, and in its remotes of rclone.
@Suite(
    .timeLimit(.minutes(15)), .enabled(if: Companions.hasRclone, "rclone is not installed"),
    .enabled(
        if: RealMinIO.isInstalled && Companions.apiServer != nil,
        "put micromamba on the PATH and run scripts/fetch-companions"))
struct GrantedStorageTests {
    @Test(
        "A token of Kubernetes stores locked backups, which another host restores after their deletion, as from rclone")
    func life() async throws {
        let directory = try TemporaryDirectory("granted", holdsMembers: false)
        let keys = try await issueToken(to: directory.file("token"))
        // As in EKS, the public keys of the issuer are served without authentication.
        let issuer = try HTTPServer(options: HTTPServerOptions()) { request in
            let discovery: Value = [
                "issuer": "https://127.0.0.1", "jwks_uri": .string("http://\(request.header("host") ?? "")/keys"),
            ]
            return .text((request.path == ["keys"] ? keys : discovery).json)
        }
        let serving = Task { await issuer.run() }
        defer { serving.cancel() }
        let settings = [
            "MINIO_IDENTITY_OPENID_CONFIG_URL": "http://127.0.0.1:\(issuer.port)/discovery",
            "MINIO_IDENTITY_OPENID_CLIENT_ID": "backups", "MINIO_IDENTITY_OPENID_ROLE_POLICY": "readwrite",
        ]
        try await RealMinIO.with(settings: settings) { minio in
            let role = try await eventually("MinIO prints its role", timeout: .seconds(30)) {
                minio.log.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("arn:minio:iam") }
            }
            let environment = [
                "AWS_ROLE_ARN": String(role), "AWS_WEB_IDENTITY_TOKEN_FILE": directory.file("token"),
                "AWS_ENDPOINT_URL": minio.url, "HOME": directory.path,
            ]
            let (bucket, configuration) = (try await minio.makeBucket(objectLock: true), directory.file("rclone.conf"))
            try writeTextFile(configuration, "[far]\ntype = alias\nremote = \(directory.file("far"))\n")
            let arguments = ["--s3-bucket", bucket, "--rclone-config", configuration, "--rclone-remote", "far=default"]
            try await ControllerFixture.run(extraArguments: arguments) { fixture, controller in
                try await controller.end()
                controller = try await fixture.start(environment: environment)
                try await fixture.waitUntilReady()
                try await backUp(fixture, to: bucket, of: minio)
                for (index, location) in ["s3://\(bucket)", "rclone:far:fleet"].enumerated() {
                    let export = try await ChildProcess.run(
                        ControllerFixture.executable,
                        [
                            "snapshot", "export", location, directory.file("\(index).db"), "--rclone-config",
                            configuration,
                        ],
                        environment: environment, timeout: .seconds(120))
                    #expect(
                        export.status == 0 && export.output.contains("Object lock protects") == (index == 0),
                        "\(export)")
                }
                let agent = try await fixture.addHost(arguments: [])
                for name in ["locked", "far"] {
                    let more =
                        "  placement: {hostSelector: {rack: \"2\"}}\n  restore: {backupRef: {name: \(name)}, revisionBump: 9}"
                    let applied = try await fixture.apply(ControllerFixture.manifest(name, size: 1, more: more))
                    try #require(applied.status == 0, "\(applied.errors)")
                    try await fixture.waitForCluster(name)
                }
                try await agent.end()
            }
        }
    }

    private func backUp(_ fixture: ControllerFixture, to bucket: String, of minio: RealMinIO) async throws {
        let storage = "{type: S3, s3: {endpoint: \"\(minio.url)\", bucket: \(bucket), lock: {duration: 48h}}}"
        try await fixture.apply(
            ControllerFixture.manifest(
                "orders", size: 1, more: "  backup: {interval: 24h, suspend: true, storage: \(storage)}"))
        try await fixture.waitForCluster("orders")
        #expect(try await fixture.succeed("backup", "orders", "--name", "locked").contains("Locked"))
        try await fixture.apply(
            """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdBackup
            metadata: {name: far}
            spec: {clusterRef: {name: orders}, storage: {type: Rclone, rclone: {remote: far, path: fleet}}}
            """)
        try await fixture.wait(for: EtcdBackup.self, "far", until: "is made") { $0.status.phase == .succeeded }
        try await minio.deleteEverything(in: bucket)
        try await fixture.succeed("backup", "verify", "locked")
        let report = try await fixture.lodestone("report", "orders").output
        #expect(report.contains("are locked until") && report.contains("another client has deleted"), "\(report)")
    }

    /// Writes a token of a service account of a real kube-apiserver, and returns the public keys of that server.
    private func issueToken(to file: String) async throws -> Value {
        try await withRealEtcd { etcd in
            let server = try await KubernetesServer(ClientAccess(endpoints: etcd.endpoints))
            defer { server.stop() }
            let path = "/api/v1/namespaces/default/serviceaccounts"
            try await server.request("POST", path, ["metadata": ["name": "lodestone"]], accepting: [201, 409])
            let answer = try await server.request(
                "POST", "\(path)/lodestone/token", ["spec": ["audiences": ["backups"]]], accepting: [201])
            try writeTextFile(file, answer[path: "status", "token"]?.string ?? "")
            return try await server.request("GET", "/openid/v1/jwks")
        }
    }
}
