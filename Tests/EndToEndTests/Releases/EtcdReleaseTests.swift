import Model
import TestSupport
import Testing

/// Runs the whole product on the releases of etcd that people run, with passwords, because they differ most there.
// Short runs take only the newest; `FeatureTests` has the others with users.
// One after the other: each has a controller and several members.
@Suite(.serialized, .timeLimit(.minutes(10)))
struct EtcdReleaseTests {
    @Test(
        "An etcd with users is inspected, backed up, restored on trial, restored and migrated",
        arguments: RealEtcd.availableReleases.suffix(Soak.rounds(1, long: .max)))
    func everything(release: RealEtcd.Version) async throws {
        let binaries = try #require(release.directory)
        try await withRealEtcd(members: 3, version: release) { etcd in
            try await SteadyWriter.fill(etcd.endpoints[0], (0..<20).map { "key-\($0)" }, with: "value")
            try await etcd.etcdctl("user", "add", "root:secret")
            try await etcd.etcdctl("user", "grant-role", "root", "root")
            try await etcd.etcdctl("auth", "enable")
            try await ControllerFixture.run(extraArguments: ["--etcd-dir", binaries]) { fixture, _ in
                #expect(try await fixture.apply(Self.manifest(etcd.endpoints)).status == 0)
                try await fixture.succeed("wait", "ec/core", "--timeout", "60s")
                try await eventually("both inspections are good", timeout: .seconds(60)) {
                    let verdicts = try await fixture.records(EtcdInspection.self).map(\.status.verdict)
                    return Set(verdicts) == [.healthy, .consistent]
                }
                try await fixture.succeed("backup", "core", "--name", "first")
                let backup = try #require(try await fixture.record(EtcdBackup.self, "first"))
                #expect(backup.status.keys == 20)
                try await fixture.succeed("backup", "drill", "core")

                let new = ["--etcd-version", release.number, "--size", "1"]
                try await fixture.succeed(
                    all: ["restore", "copy", "--from-backup", "first", "--auth-secret", "root"] + new)
                let copy = try await fixture.waitForCluster("copy")
                #expect(copy.status.restore?.hashKV == backup.status.hashKV)

                // The freeze of a migration needs a source without authentication.
                try await etcd.etcdctl("auth", "disable", "--user", "root:secret")
                try await fixture.succeed(all: ["migrate", "core", "moved", "--automatic"] + new)
                let moved = try await fixture.waitForCluster("moved")
                #expect((moved.status.revision ?? 0) >= backup.status.revision ?? .max)
                let value = ["get", "key-7", "--print-value-only"]
                #expect(try await Etcdctl.run(moved.status.members[0].endpoint, value) == "value\n")
            }
        }
    }

    private static func manifest(_ endpoints: [String]) -> String {
        """
        apiVersion: v1
        kind: Secret
        metadata: {name: root}
        stringData: {username: root, password: secret}
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata: {name: core}
        spec:
          provider: Imported
          endpoints: ["\(endpoints.joined(separator: "\", \""))"]
          auth: {secretRef: {name: root}}
          inspections: {consistency: {interval: 10s}, checkup: {checks: {version: {enabled: false}}}}
        """
    }
}
