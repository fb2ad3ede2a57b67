import Model
import TestSupport
import Testing

/// A cluster that is hibernated, started again, deleted and restored.
@Suite(.timeLimit(.minutes(10)))
struct HibernationTests {
    @Test("Hibernation needs a backup, is silent and reversible; a deleted cluster is restored with its data")
    func rest() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let old = try await fixture.waitForCluster("orders")
            try await SteadyWriter.fill(old.status.members[0].endpoint, ["a", "b"])
            try await fixture.apply(ControllerFixture.manifest("orders", more: "  hibernated: true"))
            try await eventually("the refusal is reported", timeout: .seconds(30)) {
                try await fixture.succeed("report").contains("NotHibernated")
            }
            #expect(fixture.members.count == 3)

            let policy = "  backup: {interval: 1h}"
            try await fixture.apply(ControllerFixture.manifest("orders", more: "\(policy)\n  hibernated: true"))
            let resting = try await fixture.waitForCluster("orders", .hibernated)
            #expect(fixture.members.isEmpty && resting.status.hibernation?.revision == 3)
            let backup = try #require(
                try await fixture.record(EtcdBackup.self, resting.status.hibernation?.backup ?? ""))
            #expect(backup.status.phase == .succeeded && backup.status.revision == 3)
            let report = try await fixture.lodestone("report", "--fail-on", "warning")
            #expect(report.status == 0 && report.output.contains("1 hibernated"), "\(report)")

            try await fixture.apply(ControllerFixture.manifest("orders", more: policy))
            let awake = try await fixture.waitForCluster("orders")
            #expect(awake.status.clusterID == old.status.clusterID && awake.status.revision == 3)
            try await eventually("the hibernation is over") {
                try await fixture.record(EtcdCluster.self, "orders")?.status.hibernation == nil
            }

            try await fixture.succeed("delete", "ec", "orders", "--unprotect")
            #expect(fixture.members.isEmpty)
            #expect(try await fixture.succeed("undelete").contains("orders"))
            let unknown = try await fixture.lodestone("undelete", "other")
            #expect(unknown.status == 1 && unknown.errors.contains("no data of a deleted cluster"), "\(unknown)")
            try await fixture.succeed("undelete", "orders", "--as", "orders-back")
            let back = try await fixture.waitForCluster("orders-back")
            #expect(back.status.clusterID == old.status.clusterID && back.status.revision == 3)
            #expect(back.status.members.map(\.endpoint) == old.status.members.map(\.endpoint))
            #expect(back.spec.backup != nil && back.metadata.annotations[EtcdCluster.undeletionKey] == nil)
            #expect(try await fixture.lodestone("undelete").errors.contains("no data"))
        }
    }
}
