import Model
import TestSupport
import Testing

/// A healthy cluster causes no alarm, whatever is done with it on purpose.
@Suite(.timeLimit(.minutes(25)))
struct SilentClusterTests {
    /// All inspections at short intervals, and a notifier that sends everything at once.
    private static func manifest(_ port: Int) -> String {
        """
        \(ControllerFixture.manifest("orders"))
          inspections:
            health: {interval: 5s}
            consistency: {interval: 30s}
            checkup: {interval: 60s, checks: {version: {enabled: false}, backup: {enabled: false}}}
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdNotifier
        metadata: {name: everything}
        spec:
          severity: Info
          warningDelay: 0s
          criticalDelay: 0s
          webhook: {url: "http://127.0.0.1:\(port)/"}
        """
    }

    @Test(
        "A loaded cluster is silent for ten minutes, also during an upgrade, a defragmentation and restarts",
        .enabled(if: Soak.isLong && RealEtcd.isAvailable(.v3_5_30), "only in make soak"))
    func silence() async throws {
        let new = try #require(RealEtcd.Version.v3_5_30.directory)
        // Nothing listens there: an attempt to send a message is a failure in the status.
        let port = try FreePort.next()
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", new, "--upgrade-watch", "10s"]) { fixture, _ in
            try await fixture.apply(Self.manifest(port))
            let cluster = try await fixture.waitForCluster("orders")
            let traffic = try ClientTraffic.start(at: cluster.status.members.map(\.endpoint), rate: 100)
            let start = ContinuousClock.now
            let steps: [(second: Int, command: [String])] = [
                (120, ["upgrade", "orders", "--to", EtcdNumber.v3_5_30, "--wait"]), (240, ["defrag", "orders"]),
                (330, ["move-leader", "orders"]), (420, ["restart", "orders"]),
            ]
            var found: [String: Finding] = [:]
            func watch(until second: Int) async throws {
                while ContinuousClock.now - start < .seconds(second) {
                    for inspection in try await fixture.records(EtcdInspection.self) {
                        for finding in inspection.status.findings where finding.severity > .info {
                            found["\(inspection.spec.type) \(finding.code)"] = finding
                        }
                    }
                    try await Task.sleep(for: .seconds(2))
                }
            }
            for step in steps {
                try await watch(until: step.second)
                var command = step.command
                if command[0] == "move-leader" {
                    let members = try await fixture.record(EtcdCluster.self, "orders")?.status.members
                    command.append(try #require(members?.first { $0.role == .follower }?.name))
                }
                let arguments = command
                async let output = fixture.succeed(all: arguments, timeout: .seconds(300))
                try await watch(until: step.second + 30)
                let lines = try await output.split(separator: "\n")
                print("\(arguments.joined(separator: " ")): \(lines.last ?? "")")
            }
            try await watch(until: 600)
            let clients = try await traffic.end()
            print("clients: \(clients)")
            #expect(found.isEmpty, "\(found)")
            let notifier = try #require(try await fixture.record(EtcdNotifier.self, "everything"))
            #expect(notifier.status.failures == 0 && notifier.status.alerts.isEmpty, "\(notifier.status)")
            let inspections = try await fixture.records(EtcdInspection.self)
            #expect(inspections.count == 3 && inspections.allSatisfy { $0.status.verdict.severity == nil })
        }
    }
}
