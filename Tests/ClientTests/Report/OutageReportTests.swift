import Glibc
import Model
import Report
import TestSupport
import Testing

@testable import Client

/// The reports of the ten likeliest outages at 80 columns, from the records that `Tests/Rigs/Outages/run` has captured.
///
/// With `LODESTONE_REWRITE_REPORTS=1` the test writes the expected texts again; read their difference before a commit.
struct OutageReportTests {
    private func decoded<Part: FieldValue>(_ value: Value?) throws -> Part {
        var decoding = Decoding.ignoringUnknownFields
        return try #require(Part.decode(value ?? .null, &decoding))
    }

    @Test(
        "The report of an outage is as it was last read",
        arguments: [
            "member-down", "leader-hung", "no-quorum", "majority-without-data", "all-unreachable", "wrong-endpoint",
            "no-space", "wrong-data", "login-refused", "backups-failing",
        ])
    func report(outage: String) throws {
        let path = "\(Project.root)/Tests/Fixtures/Outages/\(outage)"
        let captured = try Value(json: try #require(readTextFile("\(path).json")))
        let records = FleetRecords(
            clusters: try (captured["clusters"]?.array ?? []).map { try EtcdCluster(answer: $0) },
            inspections: try (captured["inspections"]?.array ?? []).map { try EtcdInspection(answer: $0) },
            backups: try (captured["backups"]?.array ?? []).map { try EtcdBackup(answer: $0) })
        let report = records.report(at: try decoded(captured["time"]))
        let lines = ReportText(paint: Paint(isEnabled: false).fitted(to: 80)).lines(report)
        let text = lines.map { $0 + "\n" }.joined()
        if getenv("LODESTONE_REWRITE_REPORTS") != nil { try writeTextFile("\(path).txt", text) }
        #expect(text == readTextFile("\(path).txt"))
        #expect(report.hasFindings(from: .warning))
        // Only a command, or a path, that is alone on its line may be longer.
        for line in lines where line.count > 80 {
            #expect(line.wholeMatch(of: #/ *(`[^`]+`|"lodestone [^"]+"|(Location: )?\S+)[.,;]?/#) != nil, "\(line)")
        }
    }
}
