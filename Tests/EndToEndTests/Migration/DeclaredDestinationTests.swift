import Glibc
import Model
import TestSupport
import Testing

/// One folder with a source, its destination and their migration.
@Suite(.timeLimit(.minutes(10)))
struct DeclaredDestinationTests {
    @Test("A destination that already runs is filled, and a second controller does not restore the retired source")
    func move() async throws {
        try await ControllerFixture.run { fixture, _ in
            let vault = fixture.file("vault")
            try #require(mkdir(vault, 0o700) == 0)
            let plain = "  bootstrap: RestoreOrEmpty\n  tls: {enabled: false}\n"
            let backup = "  backup: {storage: {path: \(vault)}, encryption: {enabled: false}, drill: {enabled: false}}"
            let source = ControllerFixture.manifest("old", size: 1, more: plain + backup)
            let clusters = source + "\n---\n" + ControllerFixture.manifest("new", size: 1, more: plain + backup)
            try await fixture.apply(clusters)
            let endpoint = try await fixture.waitForCluster("old").status.members[0].endpoint
            _ = try await Etcdctl.run(endpoint, ["put", "key", "moved"])
            let empty = try await fixture.waitForCluster("new")
            try await fixture.wait(for: EtcdCluster.self, "old", until: "has a backup") {
                $0.status.backup?.lastSuccessTime != nil
            }

            try await fixture.succeed("migrate", "old", "new", "--automatic")
            let filled = try await fixture.waitForCluster("new")
            #expect(filled.metadata.uid == empty.metadata.uid)
            #expect(try await Etcdctl.run(filled.status.members[0].endpoint, ["get", "key"]).contains("moved"))
            try await fixture.apply(clusters)
            #expect(try await fixture.record(EtcdCluster.self, "new")?.spec == filled.spec)

            try await eventually("the storage shows the retirement", timeout: .seconds(60)) {
                directoryEntries(vault + "/default/old").contains { $0.hasPrefix("retirement-") }
            }
            try await ControllerFixture.run { second, _ in
                try await second.apply(source)
                try await second.wait(for: EtcdCluster.self, "old", until: "is not restored") {
                    $0.status.conditions[.ready]?.reason == "FormerClusterRetired"
                }
                #expect(second.members.isEmpty)
            }
        }
    }
}
