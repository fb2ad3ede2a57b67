import ControllerRuntime
import Hosts
import Model
import Store
import Telemetry
import TestSupport
import Testing

@testable import Controller
@testable import Members

/// The member of a trial restore whose record is gone, as after a change of the leader or a restore of the controller.
@Suite(.timeLimit(.minutes(5)))
struct DrillSweeperTests {
    private static let drill = "orders-drill-20270109120000"

    @Test("It goes into quarantine; other members and what has a record stay", arguments: [true, false])
    func ended(isFormerLeader: Bool) async throws {
        let directory = try TemporaryDirectory("controller")
        defer { endMembers(under: directory.path) }
        try await ControllerParts.run(loops: ControllerLoops.Options(), in: directory) { parts in
            let host = parts.services.local.own
            for name in ["orders", Self.drill] {
                var cluster = EtcdCluster()
                cluster.metadata = ObjectMeta(name: name)
                (cluster.spec.version, cluster.spec.size) = (TestFleet.version, 1)
                let uid = try await parts.store.create(cluster).metadata.uid
                _ = try await TestFleet(parts: parts).hosts(of: name) { $0.count == 1 }
                _ = try await host.receive([1], at: 0, for: uid)
            }
            try await parts.services.drillSweeper(logger: .silent).sweep()
            #expect(try await host.homes().count { $0.pid != nil } == 2)
            #expect(try host.room.clusters().count == 2)
        }
        let loops = isFormerLeader ? nil : ControllerLoops.Options()
        try await ControllerParts.run(loops: loops, in: directory, store: "new-store") { parts in
            let host = parts.services.local.own
            if isFormerLeader {
                try await parts.services.drillSweeper(logger: .silent).sweep()
                #expect(try host.room.clusters().isEmpty)
            } else {
                try await eventually("the search has ended") { !parts.services.orphans.metrics.isEmpty }
                #expect(parts.services.orphans.findings.map(\.members) == [["orders-0"]])
            }
            let running = try await host.homes().filter { $0.pid != nil }
            #expect(running.map(\.owner?.cluster) == ["default/orders"])
            #expect(runningMembers(under: parts.members).count == 1)
            #expect(try host.quarantined().map(\.owner?.cluster) == ["default/\(Self.drill)"])
        }
    }
}
