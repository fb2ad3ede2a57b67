import Model
import TestSupport
import Testing

/// The cluster that a migration has left.
@Suite(.timeLimit(.minutes(10)))
struct RetirementTests {
    @Test("A Local source stops with a complete change log, stays retired when it is undeleted, and is released")
    func local() async throws {
        try await ControllerFixture.run { fixture, _ in
            let policy = "  backup: {interval: 1h, log: {interval: 2s}}"
            try await fixture.apply(ControllerFixture.manifest("old", size: 1, more: policy))
            let endpoint = try await fixture.wait(for: EtcdCluster.self, "old", until: "records its changes") {
                $0.status.phase == .running && $0.status.backup?.log?.revision != nil
            }.status.members[0].endpoint
            _ = try await Etcdctl.run(endpoint, ["put", "/primary", "db1"])
            try await fixture.succeed("migrate", "old", "new", "--automatic")
            let stopped = try await awaitStop(fixture)
            #expect(stopped.status.retirement?.successor == "new" && stopped.status.backup?.log?.revision == 2)
            #expect(try await Etcdctl.attempt(endpoint, ["--command-timeout=1s", "get", "/primary"]).status != 0)

            let release = ["annotate", "ec", "old", "\(ClusterRetirement.release)=new"]
            let early = try await fixture.lodestone(all: release)
            #expect(early.status != 0 && early.errors.contains("spec.cutover.source"), "\(early)")
            try await fixture.succeed("delete", "em", "old-to-new")
            try await fixture.succeed("delete", "ec", "old", "--unprotect")
            try await fixture.succeed("undelete", "old")
            try await awaitStop(fixture)

            let wrong = try await fixture.lodestone("annotate", "ec", "old", "\(ClusterRetirement.release)=true")
            #expect(wrong.status != 0 && wrong.errors.contains("\(ClusterRetirement.release)=new"), "\(wrong)")
            try await fixture.succeed(all: release)
            let back = try await fixture.wait(for: EtcdCluster.self, "old", until: "is released") {
                $0.status.retirement == nil && $0.status.phase == .running
            }
            #expect(back.metadata.annotations[ClusterRetirement.release] == nil)
            #expect(try await Etcdctl.run(endpoint, ["get", "/primary"]).contains("db1"))
            _ = try await Etcdctl.run(endpoint, ["put", "/primary", "db2"])
        }
    }

    @Test("An Imported source is frozen again without its migration, and its writes and readers are seen")
    func imported() async throws {
        try await withRealEtcd { try await retire(at: $0.endpoints[0]) }
    }

    private func retire(at endpoint: String) async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                "apiVersion: lodestone.dev/v1alpha1\nkind: EtcdCluster\nmetadata: {name: old}\n"
                    + "spec: {provider: Imported, endpoints: [\"\(endpoint)\"]}\n")
            try await fixture.waitForCluster("old")
            try await fixture.succeed(
                "migrate", "old", "new", "--etcd-version", EtcdNumber.v3_4, "--size", "1", "--automatic")
            try await fixture.succeed("delete", "em", "old-to-new")
            let retired = try await fixture.wait(for: EtcdCluster.self, "old", until: "is frozen") {
                $0.status.phase == .retired && $0.status.retirement?.freezeState == .frozen
            }
            #expect(retired.status.retirement?.hasOwnWrites == false && retired.status.retirement?.readTime == nil)
            #expect(try await Etcdctl.attempt(endpoint, ["put", "/late", "1"]).status != 0)
            let refusal = try await fixture.lodestone("alarm", "disarm", "old")
            #expect(refusal.status != 0 && refusal.errors.contains("\(ClusterRetirement.release)=new"), "\(refusal)")

            // The controller may be faster than the write.
            try await eventually("a write gets in") {
                _ = try await Etcdctl.run(endpoint, ["alarm", "disarm"])
                return try await Etcdctl.attempt(endpoint, ["put", "/late", "1"]).status == 0
            }
            try await fixture.wait(for: EtcdCluster.self, "old", until: "shows the write, and is frozen again") {
                $0.status.retirement?.hasOwnWrites == true && $0.status.retirement?.freezeState == .frozen
            }
            #expect(try await Etcdctl.attempt(endpoint, ["put", "/late", "2"]).status != 0)
            try await eventually("the reader is seen", timeout: .seconds(60)) {
                _ = try await Etcdctl.run(endpoint, ["get", "/late"])
                return try await fixture.record(EtcdCluster.self, "old")?.status.retirement?.readTime != nil
            }

            try await fixture.succeed("annotate", "ec", "old", "\(ClusterRetirement.release)=new")
            try await fixture.wait(for: EtcdCluster.self, "old", until: "is released") {
                $0.status.retirement == nil && $0.status.phase == .running
            }
            _ = try await Etcdctl.run(endpoint, ["put", "/late", "3"])
        }
    }

    @discardableResult
    private func awaitStop(_ fixture: ControllerFixture) async throws -> EtcdCluster {
        try await fixture.wait(for: EtcdCluster.self, "old", until: "is stopped") {
            $0.status.phase == .retired && $0.status.members.allSatisfy { $0.phase == .stopped }
        }
    }
}
