import Model
import TestSupport
import Testing
import Transport

/// The manifests of a Kstone installation, applied without a change.
@Suite(.timeLimit(.minutes(10)), .enabled(if: RealS3.isInstalled, "Ceph is not installed"))
struct KstoneManifestTests {
    @Test("An exported cluster with TLS, a user and a bucket is inspected and backed up")
    func imported() async throws {
        let tls = try TLSFixture()
        try await withRealS3 { server in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let bucket = try await server.makeBucket(engine)
            try await withRealEtcd(tls: tls.server) { etcd in
                try await etcd.etcdctl("user", "add", "root:first")
                try await etcd.etcdctl("auth", "enable")
                let manifests = Self.manifests(etcd.endpoints[0], tls.client, server, bucket)
                try await ControllerFixture.run { fixture, _ in
                    // Kstone has no key, so the bucket needs a decision, which the fixture adds to the converted record.
                    let applied = try await fixture.apply(manifests)
                    #expect(
                        applied.status == 1 && applied.errors.contains("first run \"lodestone convert\""),
                        "\(applied.errors)")
                    try writeTextFile(fixture.file("kstone.yaml"), manifests)
                    let converted = try await fixture.apply(
                        try await fixture.succeed("convert", "-f", fixture.file("kstone.yaml")))
                    try #require(converted.status == 0, "\(converted.errors)")
                    #expect(applied.errors.contains("spec.diskSize: has no counterpart"), "\(applied.errors)")
                    try await fixture.wait(for: EtcdCluster.self, "shop", until: "has a backup") {
                        $0.status.phase == .running && $0.status.backup?.lastSuccessTime != nil
                    }
                    let objects = try await server.names(in: bucket, engine).objects
                    #expect(objects.contains { $0.hasPrefix("lodestone/shop/default/shop/") }, "\(objects)")
                    let again = try await fixture.apply(manifests)
                    #expect(
                        again.output.split(separator: "\n").map { $0.hasSuffix(" unchanged") } == [true, true, true])
                }
            }
        }
    }

    private static func manifests(_ url: String, _ tls: TLSOptions, _ server: RealS3, _ bucket: String) -> String {
        func encoded(_ text: String?) -> String { Base64.encode(Array((text ?? "").utf8)) }
        return """
            apiVersion: kstone.tkestack.io/v1alpha2
            kind: EtcdCluster
            metadata:
              name: shop
              uid: 5f0c1a52-7d3e-4b7a-9c55-0d2f6e8a1b34
              resourceVersion: "90210"
              annotations:
                importedAddr: \(url)
                certName: default/shop
                featureGates: healthy=true,consistency=true,backup=true
                backup: |
                  {"storageType": "S3", "backupPolicy": {"backupIntervalInSecond": 3600, "maxBackups": 5},
                   "s3": {"path": "\(bucket)/shop", "awsSecret": "aws", "endpoint": "\(server.url)",
                          "forcePathStyle": true}}
            spec: {clusterType: imported, name: shop, diskSize: 20}
            ---
            apiVersion: v1
            kind: Secret
            metadata:
              name: shop
              resourceVersion: "90211"
              ownerReferences:
              - {apiVersion: kstone.tkestack.io/v1alpha2, kind: EtcdCluster, name: shop, uid: 5f0c1a52}
            data:
              ca.pem: \(encoded(tls.certificateAuthority))
              client.pem: \(encoded(tls.clientCertificate))
              client-key.pem: \(encoded(tls.clientKey))
              username: \(encoded("root"))
              password: \(encoded("first"))
            ---
            apiVersion: v1
            kind: Secret
            metadata: {name: aws}
            stringData:
              credentials: |
                [default]
                aws_access_key_id = \(server.user.accessKeyID)
                aws_secret_access_key = \(server.user.secretAccessKey)
            """
    }
}
