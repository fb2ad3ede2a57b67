import Model
import TestSupport
import Testing

/// A standby is observed, repaired and upgraded while it follows its source.
@Suite(.timeLimit(.minutes(10)))
struct StandbyUpkeepTests {
    @discardableResult
    private func whole(
        _ fixture: ControllerFixture, _ what: String, _ isDone: @escaping @Sendable (EtcdClusterStatus) -> Bool
    ) async throws -> EtcdClusterStatus {
        try await fixture.wait(for: EtcdCluster.self, "standby", until: what, timeout: .seconds(240)) { cluster in
            cluster.status.shownPhase == .standby && cluster.status.readyMembers == cluster.status.members.count
                && cluster.status.conditions[.progressing]?.reason == "UpToDate"
                && cluster.status.observedGeneration == cluster.metadata.generation && isDone(cluster.status)
        }.status
    }

    private func start(_ fixture: ControllerFixture, size: Int) async throws -> String {
        try await fixture.apply(ControllerFixture.manifest("orders", size: 1, version: EtcdNumber.v3_4))
        let endpoint = try await fixture.waitForCluster("orders").status.members[0].endpoint
        try await fixture.succeed("migrate", "orders", "standby", "--standby", "--size", "\(size)")
        return endpoint
    }

    private func expectFailover(_ fixture: ControllerFixture, from source: String, refills: Int64) async throws {
        _ = try await Etcdctl.run(source, ["put", "last", "x"])
        try await fixture.wait(for: EtcdMigration.self, "orders-to-standby", until: "has the last write") {
            $0.status.phase == .ready && $0.status.applied == 2 && $0.status.refills == refills
        }
        try await fixture.succeed("migrate", "failover", "orders-to-standby", "--yes")
        for member in try await fixture.waitForCluster("standby").status.members {
            #expect(try await Etcdctl.run(member.endpoint, ["get", "last"]).contains("last"))
        }
    }

    @Test("A member that loses its data is replaced at its private address, without a refill")
    func repair() async throws {
        try await ControllerFixture.run { fixture, _ in
            let source = try await start(fixture, size: 3)
            let before = try await whole(fixture, "is observed") { $0.readyMembers == 3 }
            let lost = try #require(before.members.first { $0.role == .follower })
            try fixture.destroy(lost)
            let after = try await whole(fixture, "has a new member") { status in
                status.readyMembers == 3 && !status.members.contains { $0.id == lost.id }
            }
            #expect(after.members.map(\.endpoint) == before.members.map(\.endpoint))
            #expect(try await Etcdctl.attempt(lost.endpoint, ["--command-timeout=1s", "get", "a"]).status != 0)
            try await expectFailover(fixture, from: source, refills: 0)
        }
    }

    @Test(
        "The only member gets the new minor version of the source, and is refilled when it loses its data",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
    func upgrade() async throws {
        let new = try #require(RealEtcd.Version.v3_5_30.directory)
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", new, "--upgrade-watch", "1s"]) { fixture, _ in
            let source = try await start(fixture, size: 1)
            try await fixture.succeed("upgrade", "orders", "--to", EtcdNumber.v3_5_30)
            let upgraded = try await whole(fixture, "has the version") { $0.version == EtcdNumber.v3_5_30 }
            #expect(upgraded.restore?.seeding == 1)
            try fixture.destroy(upgraded.members[0])
            try await whole(fixture, "is refilled") { $0.restore?.seeding == 2 }
            try await expectFailover(fixture, from: source, refills: 1)
        }
    }
}
