@testable import Client
import Model
import Report
import Testing

struct UnknownWordTests {
    @Test("A cluster is Unknown if one of its records has a word of a newer controller")
    func report() throws {
        let clusters = ["bills", "orders"].map { ReportFixtures.cluster($0) }
        let inspections = ["bills", "orders"].flatMap { name in
            [InspectionType.health, .consistency].map { ReportFixtures.inspection($0, of: name) }
        }
        var document = inspections[2].document
        document["status"]?["verdict"] = "Added"
        let unknown = try RecordAnswer<EtcdInspection>(document).partlyUnknown
        let records = FleetRecords(clusters: clusters, inspections: inspections)
        #expect(records.report(at: ReportFixtures.now).summary.ok == 2)
        let report = records.with(partlyUnknown: Set(unknown)).report(at: ReportFixtures.now)
        #expect(report.clusters.map(\.name) == ["orders", "bills"] && report.clusters[0].state == .unknown)
        #expect(report.summary.ok == 1 && report.summary.unknown == 1 && report.hasFindings(from: .warning))
    }
}
