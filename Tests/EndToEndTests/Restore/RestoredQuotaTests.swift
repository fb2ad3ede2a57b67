import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// Restores of a change log that is larger than the quota of its cluster.
@Suite(.timeLimit(.minutes(10)))
struct RestoredQuotaTests {
    private static let quota = 4 << 20

    @Test("Each way of restoring gives a member that takes a write, or refuses live data that cannot fit")
    func churn() async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd(quota: Self.quota) { etcd in
            try await ControllerFixture.run { fixture, _ in
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                try await fixture.apply(
                    """
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdCluster
                    metadata: {name: prod}
                    spec:
                      provider: Imported
                      endpoints: ["\(etcd.endpoints[0])"]
                      backup: {interval: 24h, log: {interval: 1s}}
                    """)
                try await fixture.succeed("wait", "ec/prod", "--for", "condition=BackupReady", "--timeout", "90s")
                var revision: Int64 = 0
                for round in 0..<6 {
                    for key in 0..<10 {
                        revision = try await client.put(
                            [UInt8(key + 65)], [UInt8](repeating: UInt8(round), count: 100_000)
                        )
                        .header.revision
                    }
                    try await fixture.wait(for: EtcdCluster.self, "prod", until: "has recorded the round") {
                        [revision] in
                        $0.status.backup?.log?.revision == revision
                    }
                    try await client.compact(at: revision, isPhysical: true)
                    try await client.defragment()
                }

                try await fixture.succeed("backup", "drill", "prod")
                let drilled = try await fixture.record(EtcdCluster.self, "prod")?.status.drill?.history.first
                #expect(drilled?.revision == revision && drilled?.size?.bytes ?? .max < Self.quota / 2)

                let export = try await fixture.lodestone("snapshot", "export", "ec/prod", fixture.file("latest.db"))
                #expect(export.status == 0 && export.errors.contains("is compacted"), "\(export)")
                try await withRealEtcd(quota: Self.quota, snapshot: fixture.file("latest.db")) { restored in
                    _ = try await restored.etcdctl("put", "after", "the export")
                }

                let wish = ["--source-cluster", "prod", "--latest", "--size", "1", "--without", "tls,backup"]
                try await fixture.succeed(all: ["restore", "copy"] + wish)
                let copy = try await fixture.waitForCluster("copy")
                #expect(copy.spec.storage.quota?.bytes == Int64(Self.quota))
                try await EtcdClient(engine: engine, endpoint: try Endpoint(url: copy.status.members[0].endpoint))
                    .put("after", "the restore")

                var small = try Value(
                    json: try await fixture.succeed(all: ["restore", "small", "--dry-run", "-o", "json"] + wish))
                small["spec"]?["storage"] = ["quota": "900Ki"]
                try await fixture.apply(small.json)
                try await fixture.wait(for: EtcdCluster.self, "small", until: "is refused") {
                    $0.status.conditions[.restored]?.reason == "QuotaExceeded"
                }

                try await etcd.kill(0)
                let member = etcd.members[0]
                try await fixture.succeed(
                    "restore", "member", "prod", "--member", member.name, "--data-dir", member.dataDirectory,
                    "--at-revision", "\(revision)"
                )
                #expect(try DatabaseFile(path: "\(member.dataDirectory)/member/snap/db").summary().records == 10)
                try await etcd.restart(0)
                try await etcd.etcdctl("put", "after", "the restore")
            }
        }
    }
}
