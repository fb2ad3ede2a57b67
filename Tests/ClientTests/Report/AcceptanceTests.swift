@testable import Client
import Model
import Report
import Testing

struct AcceptanceTests {
    private typealias F = ReportFixtures

    private static func defect(
        _ severity: Severity = .warning, members: [String] = ["orders-0"], advisories: [String] = ["A"]
    ) -> Finding {
        var finding = Finding("VersionDefective", severity, members: members, "etcd has a defect", remedy: "Upgrade.")
        finding.advisories = advisories
        return finding
    }

    /// A cluster whose controller has seen each of `sights` since the finding was accepted.
    private static func cluster(
        _ code: FindingCode = "VersionDefective", until: String = "2030-01-01", sights: [[Finding]]
    ) -> EtcdCluster {
        var cluster = F.cluster {
            $0.spec.acceptedFindings = [FindingAcceptance(code, reason: "the sale", until: until)]
        }
        for seen in sights {
            cluster.status.acceptedFindings = AcceptanceRule(of: cluster, at: F.now).extents(of: seen)
        }
        return cluster
    }

    private static func report(_ cluster: EtcdCluster, _ found: [Finding], _ verdict: Verdict = .degraded)
        -> StatusReport
    {
        let health = F.inspection(.health) { ($0.status.findings, $0.status.verdict) = (found, verdict) }
        return F.report([cluster], [health, F.inspection(.consistency)])
    }

    @Test("An accepted finding stays visible with its reason and end, and does not count")
    func accepted() {
        let report = Self.report(Self.cluster(sights: [[Self.defect()]]), [Self.defect()])
        #expect(report.clusters[0].state == .ok && !report.hasFindings(from: .info))
        #expect(report.summary.acceptedFindings == 1 && report.summary.warningFindings == 0)
        let text = ReportText(paint: Paint(isEnabled: false)).lines(report).joined(separator: "\n")
        #expect(text.contains("Findings: 1 accepted.") && text.contains("Accepted until 2030-01-01: the sale"))
    }

    @Test(
        "A finding counts again if it is worse than at the first sight",
        arguments: [
            (defect(.info), ""), (defect(.critical), "it was accepted only with severity Warning"),
            (defect(members: ["orders-0", "orders-1"]), "it was not accepted for orders-1"),
            (defect(advisories: ["A", "B"]), "it was not accepted for B"),
            (defect(members: []), "it now affects more than when it was accepted"),
        ])
    func worse(finding: Finding, lapse: String) {
        let report = Self.report(Self.cluster(sights: [[Self.defect()], [], [finding]]), [finding])
        #expect(report.clusters[0].findings.map(\.acceptanceLapse) == [lapse])
        #expect(report.hasFindings(from: .warning) == !lapse.isEmpty)
    }

    @Test("A critical finding is accepted only if it was there, or if the entry changes")
    func critical() {
        let found = [Self.defect(.critical)]
        #expect(Self.report(Self.cluster(sights: [found]), found).clusters[0].state == .ok)
        var early = Self.cluster(sights: [[], found])
        #expect(Self.report(early, found).clusters[0].state == .critical)
        early.spec.acceptedFindings[0].until = "2031-01-01"
        early.status.acceptedFindings = AcceptanceRule(of: early, at: F.now).extents(of: found)
        #expect(Self.report(early, found).clusters[0].state == .ok)
    }

    @Test(
        "A date includes its day",
        arguments: [("2027-01-15", .ok), ("2027-01-14", .attention), ("2027-01-15 08:00", .attention)]
            as [(String, ReportState)])
    func end(until: String, state: ReportState) {
        let cluster = Self.cluster(until: until, sights: [[Self.defect()]])
        #expect(Self.report(cluster, [Self.defect()]).clusters[0].state == state)
    }

    @Test(
        "Dates are read as people type them",
        arguments: [
            ("2027-03-31", "2027-04-01T00:00:00Z"), (" 2027/3/1 ", "2027-03-02T00:00:00Z"),
            ("2027-03-31 8:30", "2027-03-31T08:30:00Z"), ("2027-03-31 18:00 utc", "2027-03-31T18:00:00Z"),
            ("2027-03-31T18:00:05+02:00", "2027-03-31T16:00:05Z"), ("2027-02-30", nil), ("03/01/2027", nil),
            ("soon", nil), ("", nil),
        ] as [(String, String?)])
    func dates(until: String, end: String?) {
        #expect(FindingAcceptance(.noBackup, reason: "a test", until: until).end?.description == end)
    }

    @Test("A member that is accepted as away covers the phase and the consequences, but no second member")
    func memberAway() {
        func away(_ name: String) -> Finding {
            Finding(.memberUnreachable, .warning, members: [name], "\(name) is away", remedy: "Start it.")
        }
        let risk = Finding(.quorumAtRisk, .warning, "one more failure ends the quorum", remedy: "Start it.")
        var cluster = Self.cluster(.memberUnreachable, sights: [[away("orders-2")]])
        (cluster.status.phase, cluster.status.members[2].phase) = (.degraded, .unhealthy)
        #expect(Self.report(cluster, [away("orders-2"), risk]).clusters[0].state == .ok)
        cluster.status.members[1].phase = .unhealthy
        #expect(Self.report(cluster, [away("orders-2"), away("orders-1")]).clusters[0].state == .attention)
    }

    @Test("No acceptance makes a cluster without quorum or of unknown state OK")
    func neverGreen() {
        let lost = [Finding(.quorumLost, .critical, "no quorum", remedy: "Start the members.")]
        #expect(Self.report(Self.cluster(.quorumLost, sights: [lost]), lost).clusters[0].state == .critical)
        let cluster = Self.cluster(sights: [[Self.defect()]])
        #expect(Self.report(cluster, [Self.defect()], .unknown).clusters[0].state == .unknown)
        #expect(Self.report(cluster, [Self.defect()], .quorumLost).clusters[0].state == .critical)
    }

    @Test("No cluster is OK while the controller cannot store its records")
    func unstored() {
        let report = FleetRecords(
            clusters: [F.cluster()], inspections: [F.inspection(.health), F.inspection(.consistency)]
        )
        .with(storeTroubleAmong: [Finding(.recordsFull, .critical, "full", remedy: "Free space.")]).report(at: F.now)
        #expect(report.clusters[0].state == .attention && report.summary.warningFindings == 1)
        // A user who may not read the controller's findings learns it from the controller's report.
        let part = FleetRecords(
            clusters: [F.cluster()], inspections: [F.inspection(.health), F.inspection(.consistency)])
        #expect(part.with(storeTroubleIn: report).report(at: F.now).clusters[0].state == .attention)
        #expect(part.with(storeTroubleIn: part.report(at: F.now)).report(at: F.now).clusters[0].state == .ok)
    }
}
