import Model
import TestSupport
import Testing

/// Clusters on one machine get new settings one after the other.
@Suite(.timeLimit(.minutes(15)))
struct DisruptionBudgetTests {
    @Test("Clusters wait for the budget and take turns, also across a kill of the controller; a restart does not wait")
    func turns() async throws {
        let names = ["a", "b", "c"]
        func manifests(_ more: String) -> String {
            names.map { ControllerFixture.manifest($0, size: 1, more: more) }.joined(separator: "\n---\n")
        }
        try await ControllerFixture.run { fixture, controller in
            #expect(try await fixture.succeed("budget").contains("no limit"))
            try await fixture.succeed("budget", "set", "--per-host", "1", "--total", "0")
            try await fixture.apply(manifests(""))
            for name in names { try await fixture.waitForCluster(name) }
            try await fixture.apply(manifests("  args: {snapshot-count: \"5000\"}"))
            for name in names {
                try await fixture.wait(for: EtcdCluster.self, name, until: "waits", timeout: .seconds(180)) {
                    $0.status.conditions[.progressing]?.message.contains("no planned work in the fleet") ?? false
                }
            }
            try await eventually("the queue is shown", timeout: .seconds(120)) {
                let text = try await fixture.succeed("budget")
                return text.contains(/host +local +0 +1 +3/)
                    && text.contains(/default\/b +b-0 +Settings +local +Waiting/)
            }
            try await fixture.succeed("restart", "a", timeout: .seconds(300))

            try await fixture.succeed("budget", "set", "--total", "unlimited")
            var (most, wasKilled) = (0, false)
            let deadline = ContinuousClock.now + .seconds(600)
            while true {
                try #require(ContinuousClock.now < deadline, "the clusters did not get their settings")
                // A list shows all records at one revision.
                let clusters = try await fixture.records(EtcdCluster.self)
                let changing = clusters.count { cluster in
                    cluster.status.disruption?.state == .active
                        || cluster.status.members.contains { $0.formerSettings != nil }
                }
                most = max(most, changing)
                let changed = clusters.count { $0.status.members.first?.settings?.args.isEmpty == false }
                if changed > 0, !wasKilled {
                    try await fixture.killAndStart(&controller)
                    wasKilled = true
                }
                if changed == names.count, changing == 0 { break }
                try await Task.sleep(for: .milliseconds(100))
            }
            #expect(most <= 1)
            try await eventually("no turn is left", timeout: .seconds(120)) {
                try await fixture.succeed("budget").contains("none waits")
            }
        }
    }
}
