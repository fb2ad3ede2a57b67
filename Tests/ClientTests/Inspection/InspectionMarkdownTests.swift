import Model
import Report
import Testing

@testable import Client

/// The report for a ticket, and the names of what can be inspected.
struct InspectionMarkdownTests {
    @Test("The document has the findings with remedies, the members and every check")
    func document() throws {
        let health = ReportFixtures.inspection(.health) {
            $0.status.findings = [
                Finding("SlowProbe", .warning, members: ["orders-1"], "a | b", remedy: "Run `lodestone report`.")
            ]
        }
        let report = ReportFixtures.report([ReportFixtures.cluster()], [health])
        let cluster = try #require(report.clusters.first)
        let checks = [CheckResult(name: "quota", verdict: .healthy, message: "3 % | 2 GiB")]
        let lines = InspectionMarkdown(cluster: cluster, checks: checks, time: ReportFixtures.now).text
            .split(separator: "\n").map { String($0) }
        #expect(lines.first == "# etcd cluster orders")
        #expect(lines.contains("- **Warning SlowProbe** (orders-1): a | b"))
        #expect(lines.contains("  Remedy: Run `lodestone report`."))
        #expect(lines.contains { $0.hasPrefix("| orders-0 | Leader | Running | 3.4.23 |") })
        #expect(lines.contains("| quota | Healthy | 3 % \\| 2 GiB |"))
        // Each row of a table has as many cells as its heading.
        let rows = lines.filter { $0.hasPrefix("| orders-") }
        #expect(rows.count == 3 && rows.allSatisfy { $0.count { $0 == "|" } == 10 })
    }

    @Test("The document of one check has only its result and its findings")
    func oneCheck() {
        var slow = Finding("SlowDisk", .warning, "the disk is slow", remedy: "Use another disk.")
        slow.check = "latency"
        var cluster = ClusterReport()
        cluster.findings = [
            ReportedFinding(slow), ReportedFinding(Finding("QuotaLow", .warning, "it is full", remedy: "Compact it.")),
        ]
        let checks = ["latency", "quota"].map { CheckResult(name: $0, verdict: .degraded, message: "seen") }
        let markdown = InspectionMarkdown(cluster: cluster, checks: checks, time: ReportFixtures.now).only("latency")
        #expect(markdown.checks.map(\.name) == ["latency"])
        #expect(markdown.text.contains("SlowDisk") && !markdown.text.contains("QuotaLow"))
    }

    @Test("Every inspection and every check can be named")
    func choices() throws {
        #expect(InspectionChoice(argument: "Health")?.type == .health)
        let latency = try #require(InspectionChoice(argument: "latency"))
        #expect(latency.type == .checkup && latency.check == "latency" && latency.argument == "latency")
        #expect(InspectionChoice(argument: "lag") == nil)
        for word in InspectionChoice.choices { #expect(InspectionChoice(argument: word)?.argument == word) }
        var command = InspectCommand()
        command.topic = "lag"
        #expect(command.complaint()?.contains("use one of health, consistency, checkup, quota") == true)
    }
}
