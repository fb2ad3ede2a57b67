import Glibc
import Model
import TestSupport
import Testing

/// Moves of Imported clusters that accept no risk, and their rollbacks.
@Suite(.timeLimit(.minutes(15)))
struct DefaultMoveTests {
    /// With a list of its own, the fixture adds no risk; this one does not apply to these moves.
    private static let move = ["migrate", "old", "new", "--name", "move", "--size", "1", "--accept", "DataNotMoved"]

    private func importSource(_ etcd: RealEtcd, _ fixture: ControllerFixture) async throws {
        try await fixture.succeed("import", "old", "--endpoints", etcd.endpoints.joined(separator: ","))
    }

    private func grant(_ seconds: Int, to key: String, at endpoint: String) async throws -> String {
        let id = String(try await Etcdctl.run(endpoint, ["lease", "grant", "\(seconds)"]).split(separator: " ")[1])
        _ = try await Etcdctl.run(endpoint, ["put", key, "1", "--lease", id])
        return id
    }

    private func repeating(_ arguments: [String], at endpoint: String) -> Task<Void, any Error> {
        Task {
            while true {
                _ = try await Etcdctl.attempt(endpoint, arguments)
                try await Task.sleep(for: .seconds(1))
            }
        }
    }

    @Test("The cut-over waits for the holder of a lease, also beside a gateway, until it uses that gateway")
    func holder() async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run { fixture, _ in
                try await importSource(etcd, fixture)
                try await fixture.succeed("expose", "old", "--timeout", "4m", timeout: .seconds(300))
                let gateway = try #require(try await fixture.record(EtcdGateway.self, "old")?.status.endpoints.first)
                let renewal = ["lease", "keep-alive", "--once", try await grant(20, to: "lock", at: etcd.endpoints[0])]
                var holder = repeating(renewal, at: etcd.endpoints[0])
                defer { holder.cancel() }
                let refusal = try await fixture.lodestone(all: Self.move + ["--automatic"])
                #expect(refusal.status == 1 && refusal.errors.contains("--accept LeasesWithoutGateway"), "\(refusal)")
                #expect(try await Etcdctl.attempt(etcd.endpoints[0], ["put", "open", "1"]).status == 0)
                holder.cancel()
                holder = repeating(renewal, at: gateway)
                try await fixture.succeed("wait", "em/move", "--timeout", "4m", timeout: .seconds(300))
                #expect(try await Etcdctl.run(gateway, ["get", "lock"]).contains("lock"))
            }
        }
    }

    @Test("A rollback keeps all writes, although leases of the source expired while the controller was stopped")
    func stoppedController() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await ControllerFixture.run { fixture, controller in
                try await importSource(etcd, fixture)
                let old = etcd.endpoints[0]
                try await fixture.succeed(all: Self.move.dropLast() + ["LeasesWithoutGateway"])
                let lease = try await grant(10, to: "leased", at: old)
                let holder = repeating(["lease", "keep-alive", "--once", lease], at: old)
                defer { holder.cancel() }
                try await fixture.succeed("migrate", "approve", "move")
                holder.cancel()
                let new = try await fixture.waitForCluster("new").status.members[0].endpoint
                controller.signal(SIGKILL)
                try await controller.waitForExit()
                _ = try await Etcdctl.run(new, ["put", "meanwhile", "1"])
                try await eventually("the lease has expired in both clusters", timeout: .seconds(60)) {
                    let life = try await Etcdctl.run(old, ["lease", "timetolive", lease])
                    return try await Etcdctl.run(new, ["get", "leased"]).isEmpty
                        && (life.contains("remaining(-") || life.contains("expired"))
                }
                controller = try await fixture.start()
                try await fixture.waitUntilReady()
                try await fixture.succeed("migrate", "rollback", "move", timeout: .seconds(300))
                let keys = try await Etcdctl.run(old, ["get", "", "--prefix", "--keys-only"])
                #expect(keys.split(separator: "\n") == ["meanwhile"])
            }
        }
    }

    @Test(
        "Clients that have never moved delay a rollback only if the destination has writes", arguments: [false, true])
    func forgottenWriter(hasNewerWrite: Bool) async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run { fixture, _ in
                try await importSource(etcd, fixture)
                let writer = repeating(["put", "forgotten", "1"], at: etcd.endpoints[0])
                defer { writer.cancel() }
                try await fixture.succeed(all: Self.move + ["--automatic"])
                let new = try await fixture.waitForCluster("new").status.members[0].endpoint
                if hasNewerWrite { _ = try await Etcdctl.run(new, ["put", "newer", "1"]) }
                try await fixture.succeed("migrate", "rollback", "move", "--wait=false")
                if hasNewerWrite {
                    try await fixture.wait(for: EtcdMigration.self, "move", until: "names the writers") {
                        $0.status.conditions[.ready]?.message.contains("which must get 1 write of new") == true
                    }
                    writer.cancel()
                }
                try await fixture.succeed("wait", "em/move", "--timeout", "4m", timeout: .seconds(300))
                #expect(try await Etcdctl.run(etcd.endpoints[0], ["get", "newer"]).isEmpty != hasNewerWrite)
                #expect(try await Etcdctl.attempt(etcd.endpoints[0], ["put", "again", "1"]).status == 0)
            }
        }
    }
}
