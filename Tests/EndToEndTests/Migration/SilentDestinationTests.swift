import Glibc
import Model
import TestSupport
import Testing

/// A destination whose member runs while its agent does not answer, as it seems after each start of a controller.
@Suite(.timeLimit(.minutes(10)))
struct SilentDestinationTests {
    @Test("The member moves to its final address when its agent returns", arguments: [false, true])
    func opening(isSourceLost: Bool) async throws {
        try await withRealEtcd { source in
            try await ControllerFixture.run { fixture, _ in
                let (home, ports) = (fixture.file("host"), try FreePort.range(of: 20))
                defer { endMembers(under: home) }
                let join = "\(try await fixture.invite()) --port \(try FreePort.next()) --data-dir \(home)"
                try #require(try await ChildProcess.run("/bin/sh", ["-c", join]).status == 0)
                var agent = try await fixture.startAgent(ports)
                defer { agent.signal(SIGKILL) }
                try await fixture.succeed("wait", "eh/rack2")
                try await fixture.succeed("host", "drain", "local")
                _ = try await Etcdctl.run(source.endpoints[0], ["put", "order", "paid"])
                try await fixture.succeed("import", "old", "--endpoints", source.endpoints[0])
                try await fixture.succeed("migrate", "old", "new", "--name", "move", "--standby", "--size", "1")

                agent.signal(SIGKILL)
                try await fixture.wait(for: EtcdHost.self, "rack2", until: "is silent") {
                    $0.status.conditions[.ready]?.status != .true
                }
                if isSourceLost { try await source.kill(0) }
                async let failover = fixture.lodestone(
                    "migrate", "failover", "move", isSourceLost ? "--lose-writes" : "--yes")
                try await fixture.wait(for: EtcdCluster.self, "new", until: "has tried to open") {
                    guard let restore = $0.status.restore, restore.phase == .opening else { return false }
                    return restore.failures > 0 || restore.message.hasPrefix("0 of 1")
                }
                agent = try await fixture.startAgent(ports)
                let new = try await fixture.waitForCluster("new").status
                #expect(try await fixture.succeed("value", "new", "order").contains("paid"))
                #expect(new.restore?.message.contains("equal to the source") == !isSourceLost)
                let result = try await failover
                #expect(result.status == 0, "\(result.errors)")
                // The raise is left out if the machine still counts as silent.
                let namesRaise = result.errors.contains("is not raised") || result.errors.contains("raised by")
                #expect(namesRaise == isSourceLost, "\(result.errors)")
            }
        }
    }
}
