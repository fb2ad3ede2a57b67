import Etcd
import Model
import TestSupport
import Testing
import Transport

/// A full database and the operations that users request, in the life of one cluster.
@Suite(.timeLimit(.minutes(10)))
struct OperationTests {
    @Test("A cluster that reached its quota accepts writes again without a hand, and carries out what users request")
    func operations() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", more: "  storage: {quota: 64Mi}"))
            let cluster = try await fixture.waitForCluster("orders")
            try await Self.fill(cluster.status.members[0].endpoint)

            let dryRun = try await fixture.succeed("defrag", "orders", "--dry-run")
            #expect(dryRun.contains("would defragment orders-0"))
            // The leader hands over before its defragmentation, and the record can show no leader then.
            let led = try await fixture.wait(for: EtcdCluster.self, "orders", until: "has a leader") {
                !$0.status.leader.isEmpty
            }
            let leader = led.status.leader
            let next = try #require(cluster.status.members.first { $0.name != leader }?.name)
            #expect(try await fixture.succeed("move-leader", "orders", next).contains("\(next) leads"))
            let pids = try await Self.pids(fixture)
            #expect(try await fixture.succeed("restart", "orders", leader).contains("restarted \(leader)"))
            let later = try await Self.pids(fixture)
            #expect(later.filter { pids[$0.key] != $0.value }.map(\.key) == [leader])
            #expect(try await fixture.succeed("defrag", "orders").contains("defragmented"))
            #expect(try await fixture.succeed("compact", "orders", "--revision", "5").contains("revisions before 5"))

            let unknown = try await fixture.lodestone("restart", "orders", "orders-9")
            #expect(unknown.status == 1 && unknown.errors.contains("has no member \"orders-9\""), "\(unknown)")
            let log = try await fixture.succeed("logs", "orders", leader, "--tail", "5")
            #expect(log.split(separator: "\n").count == 5)
            let whole = try await fixture.succeed("logs", "orders", leader)
            #expect(whole.contains("initial-cluster-token=[removed]"))
            let analysis = try await fixture.succeed("logs", "analyze", "orders")
            #expect(analysis.contains("(\(next)) is the leader") && analysis.contains("Defragmented"), "\(analysis)")
            let skew = try await fixture.succeed("inspect", "orders", "skew")
            #expect(skew.contains("CLIENT ADDRESS") && skew.contains("127.0.0.1"), "\(skew)")
            #expect(try await fixture.succeed("describe", "ec", "orders").contains("CLIENT ADDRESS"))
            let operation = try await fixture.record(EtcdCluster.self, "orders")?.status.operation
            #expect(operation?.type == .compact && operation?.state == .succeeded)
        }
    }

    private static func pids(_ fixture: ControllerFixture) async throws -> [String: Int64] {
        let members = try await fixture.record(EtcdCluster.self, "orders")?.status.members ?? []
        return Dictionary(members.compactMap { member in member.pid.map { (member.name, $0) } }) { first, _ in first }
    }

    /// Overwrites a few keys until etcd rejects writes, and waits until it accepts them again.
    private static func fill(_ url: String) async throws {
        let engine = HTTPEngine(name: "full database")
        defer { engine.shutdown() }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: url))
        let value = [UInt8](repeating: 7, count: 100_000)
        var rejected: ContinuousClock.Instant?
        let deadline = ContinuousClock.now + .seconds(120)
        var count = 0
        while ContinuousClock.now < deadline {
            count += 1
            do throws(EtcdError) {
                try await client.put(Array("key-\(count % 20)".utf8), value)
                guard let rejected else { continue }
                let time = ContinuousClock.now - rejected
                print("the cluster accepted writes again after \(time)")
                if Soak.isLong { #expect(time < .seconds(30)) }
                return
            } catch {
                guard error.code == .noSpace else { continue }
                rejected = rejected ?? .now
                try await Task.sleep(for: .milliseconds(100))
            }
        }
        Issue.record("the cluster \(rejected == nil ? "never reached its quota" : "still rejects writes")")
    }
}
