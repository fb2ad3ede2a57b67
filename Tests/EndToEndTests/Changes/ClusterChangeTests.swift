import Glibc
import Model
import TestSupport
import Testing

/// A running cluster follows its record, whatever happens to the controller, and its clients lose nothing.
@Suite(.timeLimit(.minutes(Soak.isLong ? 120 : 15)))
struct ClusterChangeTests {
    @Test("Under load a cluster changes its size and flags and replaces a member, while the controller is killed")
    func everythingUnderLoad() async throws {
        var random = SeededRandom(seed: TestSeed.of("cluster changes"))
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let before = try await fixture.waitForCluster("orders")
            let endpoints = before.status.members.map(\.endpoint)
            var traffic = try ClientTraffic.start(at: endpoints)
            var quarantined = 0
            for round in 0..<Soak.rounds(3, long: 67) {
                let size = round % 2 == 0 ? 5 : 3
                let flags = round % 3 == 1 ? "  args: {heartbeat-interval: \"\(100 + round)\"}" : ""
                try await fixture.apply(ControllerFixture.manifest("orders", size: size, more: flags))
                if size == 3 { quarantined += 2 }
                for _ in 0..<Soak.rounds(2, long: 3) {
                    try await Task.sleep(for: .milliseconds(Int.random(in: 0...1500, using: &random)))
                    try await fixture.killAndStart(&controller)
                }
                let cluster = try await Self.settled(fixture, size: size)
                #expect(fixture.members.count == size, "round \(round)")
                guard round % 3 == 2 else { continue }
                let victim = try #require(cluster.status.members.first { $0.role == .follower })
                try await Self.destroy(victim, of: cluster, fixture)
                quarantined += 1
                let replaced = try await eventually("\(victim.name) is replaced", timeout: .seconds(120)) {
                    let member = try await fixture.record(EtcdCluster.self, "orders")?.status.members
                        .first { $0.name == victim.name }
                    return member.flatMap { $0.id != victim.id && $0.isVoter && $0.phase == .running ? $0 : nil }
                }
                #expect(replaced.endpoint == victim.endpoint)
                // A long run reports what its clients saw from time to time.
                guard round % 6 == 5 else { continue }
                try await Self.end(traffic, after: round + 1)
                traffic = try ClientTraffic.start(at: endpoints)
            }
            try await Self.end(traffic, after: Soak.rounds(3, long: 67))
            // Each member that left is there once: nothing was done twice, and nothing was deleted.
            #expect(directoryEntries(fixture.data + "/members/quarantine").count == quarantined)
        }
    }

    /// Ends the traffic, which must have lost nothing.
    private static func end(_ traffic: ClientTraffic, after rounds: Int) async throws {
        let report = try await traffic.end()
        print("clients until round \(rounds): \(report)")
        #expect(report.lost.isEmpty && report.stale == 0 && report.acknowledged > 100, "\(report)")
    }

    /// The cluster when it has applied its whole spec.
    private static func settled(_ fixture: ControllerFixture, size: Int) async throws -> EtcdCluster {
        try await eventually("the cluster has \(size) members and matches its spec", timeout: .seconds(180)) {
            guard let cluster = try await fixture.record(EtcdCluster.self, "orders") else { return nil }
            let status = cluster.status
            guard status.observedGeneration == cluster.metadata.generation, status.phase == .running,
                status.readyMembers == size, status.members.count == size
            else {
                throw TestSupportError(
                    "It is \(status.phase.rawValue) with \(status.readyMembers) of \(status.members.count) members; "
                        + "\(status.conditions[.progressing]?.message ?? ""); \(status.action.map { "\($0)" } ?? "")")
            }
            return cluster
        }
    }

    /// Kills a member and deletes its data.
    private static func destroy(
        _ member: MemberStatus, of cluster: EtcdCluster, _ fixture: ControllerFixture
    ) async throws {
        let home = "\(fixture.data)/members/default/orders/\(cluster.status.incarnation)/\(member.name)"
        // The controller restarts a killed member at once, so the data goes first.
        removeTree("\(home)/data")
        kill(Int32(try #require(member.pid)), SIGKILL)
    }
}
