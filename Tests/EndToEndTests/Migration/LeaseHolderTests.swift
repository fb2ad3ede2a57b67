import Model
import TestSupport
import Testing

/// The leases of a move; `Tests/Rigs/Holders` has the long trials.
@Suite(.timeLimit(.minutes(15)))
struct LeaseHolderTests {
    @Test(
        "After a practised failover, a lease that is renewed at the source outlives an abandoned one, and keeps the record"
    )
    func holderAtSource() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("old", size: 1))
            let old = try await fixture.waitForCluster("old").status.members[0].endpoint
            func grant(_ key: String) async throws -> (id: String, holder: Task<Void, any Error>) {
                let id = String(try await Etcdctl.run(old, ["lease", "grant", "20"]).split(separator: " ")[1])
                _ = try await Etcdctl.run(old, ["put", key, "1", "--lease", id])
                let holder = Task<Void, any Error> {
                    while true {
                        _ = try await Etcdctl.attempt(old, ["lease", "keep-alive", "--once", id])
                        try await Task.sleep(for: .seconds(3))
                    }
                }
                return (id, holder)
            }
            try await fixture.succeed("migrate", "old", "new", "--name", "move", "--standby")
            let (held, abandoned) = (try await grant("held"), try await grant("abandoned"))
            defer { for lease in [held, abandoned] { lease.holder.cancel() } }
            let output = try await fixture.succeed("migrate", "failover", "move", "--yes")
            #expect(output.contains("equal to the source"), "\(output)")
            abandoned.holder.cancel()
            let new = try await fixture.waitForCluster("new").status.members[0].endpoint
            try await fixture.succeed("delete", "em", "move", "--wait=false")
            try await eventually("the abandoned lease ends", timeout: .seconds(180), poll: .seconds(1)) {
                try await Etcdctl.run(new, ["get", "abandoned"]).isEmpty
            }
            #expect(try await Etcdctl.run(new, ["get", "held"]).contains("held"))
            try await fixture.wait(for: EtcdMigration.self, "move", until: "counts the holder") {
                $0.status.leases?.renewedAtSource == 1 && $0.status.leases?.ended == 0
            }
            let report = try await fixture.lodestone("report").output
            #expect(report.contains("clients still renew"), "\(report)")
        }
    }
}
