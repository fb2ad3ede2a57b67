import Glibc
import Members
import Model
import Hosts
import Observers
import Testing

@testable import Controller
@testable import Plans

/// A problem on one machine must not affect what happens on the others.
struct MachineFailureTests {
    /// A cluster with both members on machine `b`, where its version is not installed.
    private static var cluster: EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.metadata.uid = "u"
        (cluster.spec.version, cluster.status.incarnation) = ("9.9.9", "one")
        cluster.status.members = (0..<2).map { index in
            var member = MemberStatus()
            (member.name, member.host) = ("orders-\(index)", "b")
            (member.endpoint, member.peerURL) = ("http://127.0.0.2:\(index + 1)", "http://127.0.0.2:\(index + 3)")
            return member
        }
        return cluster
    }

    /// Connects with a machine that answers.
    private func connect(_ name: String, in parts: ControllerParts) throws {
        var record = EtcdHost()
        record.metadata = ObjectMeta(name: name)
        _ = try parts.services.local.hosts.connect(record)
        parts.services.local.hosts.put(record, silence: nil)
    }

    @Test("A member that cannot be started does not stop the next ones from starting")
    func starts() async throws {
        try await ControllerParts.run(machines: ["b"]) { parts in
            try connect("b", in: parts)
            let cluster = Self.cluster
            await #expect(throws: AccessProblem.self) {
                try await parts.services.local.executor.perform(.run(), for: cluster)
            }
            #expect(parts.machines["b"]?.calls == ["orders-0", "orders-1"])
        }
    }

    @Test("A quarantine that cannot be read does not stop the clean-up on other machines")
    func cleanUp() async throws {
        try await ControllerParts.run(machines: ["b", "c"]) { parts in
            for name in ["b", "c"] { try connect(name, in: parts) }
            let damaged = try #require(parts.machines["b"])
            _ = try await damaged.facts()  // Creates the directory.
            #expect(symlink("quarantine", "\(damaged.path)/quarantine") == 0)
            await #expect(throws: NodeError.self) {
                try await parts.services.local.hosts.purgeQuarantine(olderThan: .seconds(60))
            }
            #expect(parts.machines["c"]?.calls == ["purge"])
        }
    }

    @Test("A member on a silent machine is not retired for a successor that would use its home")
    func retires() async throws {
        try await ControllerParts.run(machines: ["b"]) { parts in
            try connect("b", in: parts)
            parts.services.local.hosts.noteSilence(of: "b", "no answer")
            let (local, cluster) = (parts.services.local, Self.cluster)
            let member = try #require(cluster.plannedMembers.first)
            await #expect(throws: ChangeRefusal.self) {
                try await local.executor.perform(
                    .retire(member, for: .repair, reason: "it lost its data"), for: cluster)
            }
            let message = try await local.executor.outcome(
                of: .retire(member, for: .placement, reason: "its machine is away"), for: cluster)
            #expect(message.contains("when machine b answers again"))
        }
        let repair = ClusterAction(.retire, "orders-0", id: "1", for: .repair, because: "")
        let move = ClusterAction(.retire, "orders-0", id: "1", for: .placement, because: "")
        #expect(repair.isSame(as: repair) && !repair.isSame(as: move))
    }
}
