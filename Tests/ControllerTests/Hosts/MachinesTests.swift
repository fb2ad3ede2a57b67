import ControllerRuntime
import Etcd
import Glibc
import Model
import Hosts
import Observers
import Store
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Plans

/// A cluster over several machines, which are addresses of this one.
@Suite(.timeLimit(.minutes(15)))
struct MachinesTests {
    @Test("Members run on different machines, leave a drained one, and are replaced when a machine is gone")
    func lifeOnMachines() async throws {
        try await ControllerParts.run(loops: ControllerLoops.Options(), machines: ["b", "c", "d"]) { parts in
            let fleet = TestFleet(parts: parts)
            try await fleet.addMachines()
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "orders")
            (cluster.spec.version, cluster.spec.size) = (TestFleet.version, 3)
            cluster.spec.placement = ClusterPlacement()
            cluster.spec.placement?.replaceAfter = .seconds(10)
            try await parts.store.create(cluster)
            // Which machines are chosen depends on their free memory.
            let first = try await fleet.hosts(of: "orders") { Set($0).count == 3 }
            let others = first.filter { $0 != HostName.own }
            let (drained, gone) = (try #require(others.first), try #require(others.last))
            let written = try await withThrowingTaskGroup(of: Void.self) { group in
                let writer = TestWriter(parts: parts)
                group.addTask { await writer.run() }
                defer { group.cancelAll() }
                try await writer.reach(5)

                // A drained machine is left, and gets no member while it is drained.
                try await fleet.change(drained) { $0.spec.drained = true }
                _ = try await fleet.hosts(of: "orders") { Set($0).count == 3 && !$0.contains(drained) }
                try await eventually("the machine is drained", timeout: .seconds(20)) {
                    let record = try await parts.store.get(EtcdHost.self, named: drained)
                    return record.status.conditions[.ready]?.reason == "Drained"
                }
                try await fleet.expectNoExits(of: "orders")
                try await fleet.change(drained) { $0.spec.drained = false }

                // A frozen machine gives no answer, and neither do its members.
                let machine = try #require(parts.machines[gone])
                let frozen = runningMembers(under: machine.path)
                #expect(frozen.count == 1)
                machine.isSilent = true
                for pid in frozen { suspend(pid) }
                fleet.wake(gone)
                _ = try await fleet.hosts(of: "orders") { Set($0).count == 3 && !$0.contains(gone) }

                // When it continues, its old member is retired and never starts again.
                machine.isSilent = false
                for pid in frozen { kill(pid, SIGCONT) }
                try await eventually("the former member is in quarantine", timeout: .seconds(30)) {
                    fleet.wake(gone)
                    return try machine.inner.quarantined().count == 1 && runningMembers(under: machine.path).isEmpty
                }
                try await writer.reach(writer.count + 5)
                return await writer.stop()
            }
            // A member that is only planned has no data yet, which the deletion below could keep.
            try await eventually("the new member has a vote", timeout: .seconds(60), poll: .milliseconds(200)) {
                try await parts.store.get(EtcdCluster.self, named: "orders", in: "default").status.members
                    .allSatisfy(\.isVoter)
            }
            #expect(try await !fleet.hosts(of: "orders") { $0.count == 3 }.contains(gone))
            let found = try await TestWriter(parts: parts).keys()
            #expect(written.isSubset(of: found), "acknowledged writes are missing: \(written.subtracting(found))")
            try await fleet.deleteAndRestore("orders")
            #expect(try await TestWriter(parts: parts).keys() == found)
        }
    }
}
