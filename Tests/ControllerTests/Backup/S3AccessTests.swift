import Archive
import Model
import Observers
import Store
import TestSupport
import Testing

@testable import Controller

/// Which records may use the controller's own S3 credentials and its remotes.
struct S3AccessTests {
    @Test("The controller lends its credentials only for named buckets", arguments: [["other"], []])
    func lending(buckets: [String]) async throws {
        try await ControllerParts.run { parts in
            let cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            var spec = S3StorageSpec()
            (spec.endpoint, spec.bucket) = ("https://127.0.0.1:1", "backups")
            var grants = StorageGrants()
            for bucket in buckets { grants.lend(bucket, engine: parts.services.archives.engine) }
            let access = S3Access(
                spec: spec, secrets: parts.services.access.secrets(of: cluster), grants: grants)
            let problem = await #expect(throws: AccessProblem.self) { _ = try await access.place() }
            #expect(problem?.reason == "CredentialsMissing")
        }
    }

    @Test(
        "A record names only a granted remote and a path inside it",
        arguments: [
            ("far:a", "other", "RemoteNotGranted"), ("near:a", "team", "RemoteNotGranted"),
            ("far:../a", "team", "RemoteInvalid"),
            ("far:/a", "team", "RemoteInvalid"), ("far,type=local:a", "team", "RemoteInvalid"),
            (":local:a", "team", "RemoteInvalid"),
            ("--far:a", "team", "RemoteInvalid"),
        ])
    func remotes(text: String, namespace: String, reason: String) {
        var grants = StorageGrants()
        (grants.rcloneConfiguration, grants.remotes) = ("/dev/null", ["far": ["team"]])
        let problem = #expect(throws: AccessProblem.self) {
            try grants.place(RcloneStorageSpec(text: text), in: namespace)
        }
        #expect(problem?.reason == reason)
    }

    @Test(
        "An open storage follows the data of its Secret, and stored backups follow its name",
        .enabled(if: RealMinIO.isInstalled, "put micromamba on the PATH and run scripts/fetch-companions"))
    func newKeys() async throws {
        try await RealMinIO.with { minio in
            try await withRealEtcd { etcd in
                let spec: Value = [
                    "provider": "Imported", "endpoints": etcd.endpoints.encoded,
                    "backup": ["interval": "1h", "log": ["interval": "1s"], "encryption": ["enabled": false]],
                ]
                try await RunningCluster.run(spec) { try await changeKeys(of: $0, minio) }
            }
        }
    }

    private func changeKeys(of cluster: RunningCluster, _ minio: RealMinIO) async throws {
        let (store, services, bucket) = (cluster.parts.store, cluster.parts.services, try await minio.makeBucket())
        var secret = Secret()
        secret.stringData = ["accessKeyID": minio.accessKeyID, "secretAccessKey": minio.secretAccessKey]
        secret.applyDefaults()
        for name in ["first", "second"] {
            secret.metadata = ObjectMeta(name: name)
            secret = try await store.create(secret)
            let s3: Value = [
                "endpoint": .string(minio.url), "bucket": .string(bucket),
                "credentialsSecretRef": ["name": .string(name)],
            ]
            try await cluster.change(["backup": ["storage": ["type": "S3", "s3": s3]]])
            try await cluster.wait("all backups in the bucket use \(name)") { _ in
                let done = try await store.list(EtcdBackup.self).filter { $0.status.phase == .succeeded }
                return Set(done.compactMap(\.status.storage?.s3?.credentialsSecretRef?.name)) == [name]
            }
        }
        let record = try await cluster.record
        let archive = try await services.archives.archive(
            try #require(record.spec.backup?.storage), with: services.access.secrets(of: record))
        for key in ["wrong", minio.secretAccessKey] {
            secret.data["secretAccessKey"] = Base64.encode(Array(key.utf8))
            secret = try await store.update(secret)
            let listing = try? await archive.backups(namespace: "default", cluster: "orders")
            #expect((listing == nil) == (key == "wrong"))
        }
    }
}
