import Model
import TestSupport
import Testing

/// A standby and a change log follow a source whose connections change.
@Suite(.timeLimit(.minutes(10)))
struct StandbyConnectionTests {
    private static func manifest(password: String, hasTLS: Bool) -> String {
        """
        apiVersion: v1
        kind: Secret
        metadata: {name: root}
        stringData: {username: root, password: \(password)}
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata:
          name: orders
          annotations: {\(hasTLS ? "lodestone.dev/drop-old-clients: \"true\"" : "")}
        spec:
          version: "\(EtcdNumber.v3_4)"
          size: 1
          args: {bcrypt-cost: "4"}
          auth: {enabled: true, secretRef: {name: root}}
          backup: {interval: 1h, log: {interval: 1s}}
          \(hasTLS ? "tls: {automatic: true}" : "")
        """
    }

    /// Writes to the source, and waits until the standby and the change log have the writes.
    private func expectFollowing(_ fixture: ControllerFixture) async throws {
        let before = try await fixture.record(EtcdMigration.self, "orders-to-standby")?.status.sourceRevision ?? 0
        try await fixture.succeed("load", "orders", "--keys", "3")
        try await eventually("the standby and the log follow", timeout: .seconds(90)) {
            let status = try await fixture.record(EtcdMigration.self, "orders-to-standby")?.status
            let log = try await fixture.record(EtcdCluster.self, "orders")?.status.backup?.log
            return status?.conditions[.ready]?.status == .true && status?.applied ?? 0 > before
                && log?.revision ?? 0 > before
        }
    }

    @Test("They continue without a restart of the controller when the source gets TLS and another password")
    func changes() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(Self.manifest(password: "first", hasTLS: false))
            _ = try await fixture.wait(for: EtcdCluster.self, "orders", until: "it has users and a log") {
                $0.status.conditions["UsersReady"]?.status == .true && $0.status.conditions[.logged]?.status == .true
            }
            try await fixture.succeed("migrate", "orders", "standby", "--standby")
            try await fixture.apply(Self.manifest(password: "first", hasTLS: true))
            _ = try await fixture.wait(for: EtcdCluster.self, "orders", until: "it requires TLS") { cluster in
                cluster.status.members.allSatisfy { $0.settings?.tls == .required && $0.otherPeerURL.isEmpty }
                    && cluster.status.conditions[.progressing]?.reason == "UpToDate"
            }
            try await expectFollowing(fixture)
            try await fixture.apply(Self.manifest(password: "second", hasTLS: true))
            _ = try await fixture.wait(for: EtcdMigration.self, "orders-to-standby", until: "it is refilled") {
                $0.status.refills == 1 && $0.status.conditions[.ready]?.status == .true
            }
            try await expectFollowing(fixture)
        }
    }
}
