import Model
import TestSupport
import Testing

/// The trends of a real cluster, as a user sees them.
@Suite(.timeLimit(.minutes(10)))
struct TrendTests {
    @Test("Describe shows the figures and a restart, also after the controller stopped; they go with the cluster")
    func life() async throws {
        try await ControllerFixture.run { fixture, controller in
            let often = "  inspections: {health: {interval: 1s}, checkup: {interval: 1s}}"
            #expect(try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: often)).status == 0)
            try await fixture.waitForCluster("orders")
            func shows(_ starts: [String]) async throws {
                try await eventually("describe shows \(starts)", timeout: .seconds(180), poll: .seconds(1)) {
                    let lines = try await fixture.succeed("describe", "ec", "orders").split(separator: "\n")
                    let trends = lines.drop { !$0.hasPrefix("Trends of the last") }.prefix {
                        !$0.hasPrefix("Inspections")
                    }
                    return starts.allSatisfy { start in trends.contains { $0.contains(start) } }
                }
            }
            try await shows(["Data in use", "Keys", "Writes", "Requests", "Read latency", "Memory", "CPU", "Elections"])
            try await fixture.succeed("restart", "orders")
            try await shows(["Operation: Restart orders-0"])

            try await controller.end(grace: .seconds(120))
            #expect(directoryEntries(fixture.data + "/trends").count == 1)
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            try await shows(["Operation: Restart orders-0"])
            try await fixture.succeed("delete", "ec", "orders", "--unprotect")
            try await eventually("the file is deleted", timeout: .seconds(120)) {
                directoryEntries(fixture.data + "/trends").isEmpty
            }
        }
    }
}
