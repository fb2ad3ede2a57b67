import Model
import Report
import Testing

@testable import Client

/// How the report shows trial restores.
struct DrillReportTests {
    private typealias F = ReportFixtures

    private static func result(_ verdict: DrillVerdict, ago seconds: Int64) -> DrillResult {
        var result = DrillResult()
        result.backup = "b1"
        result.verdict = verdict
        result.message = "the message"
        result.completionTime = F.ago(seconds)
        if verdict == .passed { result.recoveryTime = .milliseconds(4200) }
        return result
    }

    private static func report(_ history: [DrillResult], stale: Int64 = -100) -> ClusterReport {
        let cluster = F.cluster { cluster in
            cluster.spec.backup?.drill = DrillPolicy()
            var status = ClusterDrillStatus()
            status.history = history
            status.staleTime = F.ago(stale)
            cluster.status.drill = status
        }
        return F.report([cluster]).clusters[0]
    }

    private static func row(_ report: ClusterReport) -> String {
        let lines = ClusterText(paint: Paint(isEnabled: false), now: F.now).lines(report)
        return lines.first { $0.contains("Trial restore  ") } ?? ""
    }

    @Test("A cluster without trial restores has no row for them")
    func none() {
        let report = F.report([F.cluster()]).clusters[0]
        #expect(report.drill == nil && Self.row(report).isEmpty)
    }

    @Test("A successful trial restore is shown with its age and its duration")
    func passed() {
        let report = Self.report([Self.result(.passed, ago: 300)])
        #expect(report.findings.isEmpty && report.state == .ok)
        let row = Self.row(report)
        #expect(row.contains("Passed") && row.contains("5m ago") && row.contains("in 4.2s"), "\(row)")
    }

    @Test("A failed trial restore is a critical finding until another passes; one without a result does not clear it")
    func failed() {
        let failed = Self.result(.failed, ago: 600)
        for history in [[failed], [Self.result(.unknown, ago: 60), failed]] {
            let report = Self.report(history)
            #expect(report.findings.map(\.finding.code) == ["DrillFailed"] && report.state == .critical)
            #expect(Self.row(report).contains("Failed"))
        }
        #expect(Self.report([Self.result(.passed, ago: 60), failed]).findings.isEmpty)
    }

    @Test("A trial restore without a result, and one that is too old, are warnings with the verdict Unknown")
    func unknown() {
        let passed = Self.result(.passed, ago: 600)
        let unable = Self.report([Self.result(.unknown, ago: 60), passed])
        #expect(unable.findings.map(\.finding.code) == ["DrillNotMade"] && unable.state == .attention)
        #expect(unable.drill?.verdict == .unknown)
        #expect(
            unable.findings[0].finding.message.hasSuffix(
                "so it is unknown whether backups can be restored: the message"))
        #expect(
            unable.findings[0].finding.remedy == "Fix the reported error, then run `lodestone backup drill orders`.")
        let stale = Self.report([passed], stale: 1)
        #expect(stale.findings.map(\.finding.code) == ["DrillOverdue"] && stale.state == .attention)
        #expect(stale.drill?.verdict == .unknown && Self.row(stale).contains("Unknown"))
    }

    @Test("Before the first trial restore, the row shows None")
    func noneYet() {
        let report = Self.report([])
        #expect(report.drill?.verdict == nil && Self.row(report).contains("None"))
    }
}
