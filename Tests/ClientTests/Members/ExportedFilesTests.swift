import Model
import Report
import Testing

@testable import Client

/// The warning about certificates that were written to files.
struct ExportedFilesTests {
    private func day(_ number: Int64) -> Timestamp { Timestamp(secondsSinceEpoch: 1_800_000_000 + number * 86_400) }

    private func files(_ directory: String, until end: Int64) -> ExportedFiles {
        ExportedFiles(CertificateExport(machine: "app1", directory: directory, issued: day(0), expires: day(end)))
    }

    /// The commands of the warning after these exports.
    private func commands(after exports: [ExportedFiles], on today: Int64, hasTLS: Bool = true) -> [String] {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        if hasTLS { cluster.spec.tls = ClusterTLS() }
        (cluster.status.phase, cluster.status.observedTime) = (.running, day(today))
        for one in exports { cluster.metadata.annotations[one.key] = one.export.annotation }
        let report = ReportBuilder(at: day(today)).report([cluster], inspections: [], backups: [])
        let found = report.clusters.flatMap(\.findings).map(\.finding)
        return found.filter { $0.code.rawValue == "ExportedCertificateExpires" }.flatMap(\.remedySteps.commands).map(
            \.line)
    }

    @Test(
        "The report warns for 30 days before and after the end, but not early in a short lifetime",
        arguments: [
            (365, 334, false), (365, 336, true), (365, 394, true), (365, 396, false), (20, 14, false), (20, 16, true),
        ] as [(Int64, Int64, Bool)])
    func period(end: Int64, today: Int64, warns: Bool) {
        #expect(commands(after: [files("/a", until: end)], on: today).isEmpty != warns)
    }

    @Test("New files in the same directory end the warning, and those in another one do not")
    func cure() {
        let old = files("/a", until: 365)
        let remedy: [String] = [
            "lodestone endpoints orders --certificates /a", "lodestone annotate ec orders \(old.key)-",
        ]
        #expect(commands(after: [old, files("/b", until: 600)], on: 360) == remedy)
        #expect(commands(after: [old, files("/a", until: 600)], on: 360).isEmpty)
        #expect(commands(after: [old], on: 360, hasTLS: false).isEmpty)
        #expect(commands(after: [], on: 360).isEmpty)
    }

    @Test("The annotations do not pile up, and a repeated export writes nothing")
    func bounds() {
        var noted: [String: CertificateExport] = [:]
        for number in 0..<CertificateExport.limit {
            let one = files("/\(number)", until: 365)
            noted[one.key] = one.export
        }
        #expect(files("/0", until: 365).changes(of: noted, at: day(1))?.count == 0)
        #expect(files("/new", until: 365).changes(of: noted, at: day(1))?.count == nil)
        #expect(files("/new", until: 600).changes(of: noted, at: day(300))?.count == 1)
        #expect(files("/new", until: 600).changes(of: noted, at: day(400))?.count == CertificateExport.limit + 1)
    }
}
