import Model
import Report
import Testing

@testable import Client

/// One problem is one finding in the report, although several inspections notice it.
struct ConsequenceTests {
    private typealias F = ReportFixtures

    private static func text(_ report: StatusReport) -> String {
        ReportText(paint: Paint(isEnabled: false)).lines(report).joined(separator: "\n")
    }

    private static func inspection(_ type: InspectionType, _ findings: Finding...) -> EtcdInspection {
        F.inspection(type) { $0.status.findings = findings }
    }

    @Test("A dead member is one finding, before and after the phase shows it", arguments: [false, true])
    func deadMember(isDegraded: Bool) {
        let cluster = F.cluster {
            guard isDegraded else { return }
            ($0.status.phase, $0.status.members[2].phase) = (.degraded, .unreachable)
        }
        let health = Self.inspection(
            .health, Finding(.memberUnreachable, .warning, members: ["orders-2"], "it is down", remedy: "Start it."),
            Finding(.quorumAtRisk, .warning, "only 2 serve", remedy: "Stop no other."))
        let consistency = Self.inspection(
            .consistency, Finding(.notCompared, .warning, members: ["orders-2"], "no answer", remedy: "Wait."))
        let report = F.report([cluster], [health, consistency])
        #expect(report.summary.warningFindings == 1)
        // Programs still get every code.
        #expect(report.clusters[0].findings.count == (isDegraded ? 4 : 3))
        let text = Self.text(report)
        #expect(text.ranges(of: "WARNING").count == 1 && text.ranges(of: "Remedy:").count == 1, "\(text)")
        #expect(text.contains("Consequence: QuorumAtRisk: only 2 serve\n") && text.hasSuffix("Remedy: Start it."))
    }

    @Test("On a terminal, an alarm of several members has its remedy once")
    func sharedRemedy() {
        let alarms = (0..<3).map {
            Finding(.alarmNoSpace, .critical, members: ["m\($0)"], "m\($0) is full", remedy: "Free.")
        }
        let report = F.report([F.cluster()], [F.inspection(.health) { $0.status.findings = alarms }])
        let text = ReportText(paint: Paint(isEnabled: false).fitted(to: 80)).lines(report).joined(separator: "\n")
        #expect(text.ranges(of: "Remedy:").count == 1 && text.contains("Also: m2 is full"), "\(text)")
    }

    @Test("A consequence at another member keeps its remedy")
    func otherMember() {
        let cluster = F.cluster { ($0.status.phase, $0.status.members[2].phase) = (.degraded, .unreachable) }
        let slow = Finding(.slowProbe, .warning, members: ["orders-0"], "it is slow", remedy: "Check the disk.")
        #expect(Self.text(F.report([cluster], [Self.inspection(.health, slow)])).hasSuffix("Remedy: Check the disk."))
    }

    @Test("Two inspections of one type have their names, and one divergence that both see is one finding")
    func twoInspections() {
        func seen(_ name: String, _ severity: Severity) -> EtcdInspection {
            var inspection = Self.inspection(
                .consistency, Finding(.hashesDiffer, severity, members: ["orders-2"], "hash by \(name)", remedy: ""),
                Finding(.keyCountsDiffer, severity, members: ["orders-2"], "keys by \(name)", remedy: ""))
            inspection.metadata.name = name
            return inspection
        }
        let report = F.report(
            [F.cluster()], [F.inspection(.health), seen("daily", .warning), seen("strict", .critical)])
        #expect(report.clusters[0].findings.map(\.finding.message) == ["hash by strict", "keys by strict"])
        #expect((report.summary.criticalFindings, report.summary.warningFindings) == (1, 0))
        let text = Self.text(report)
        #expect(text.contains("Consistency (daily) ") && text.contains("Consistency (strict) "), "\(text)")
        #expect(!text.contains("Health ("))
    }

    private static func report(stalledFor seconds: Int64, source: ClusterPhase = .running) -> StatusReport {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("orders", "spare")
        migration.status.phase = .ready
        migration.status.conditions.set(
            Condition(.synced, .unknown, reason: "NotFollowing", message: "no answer"), at: F.ago(seconds),
            generation: 1)
        return ReportBuilder(at: F.now).report(
            [F.cluster { $0.status.phase = source }], inspections: [], backups: [], migrations: [migration])
    }

    @Test("A standby that stops following is a finding, unless it only pauses or its source is down")
    func stalledStandby() {
        #expect(Self.report(stalledFor: 29).migrations[0].finding == nil)
        let stalled = Self.report(stalledFor: 30)
        #expect(stalled.summary.warningFindings == 1)
        #expect(Self.text(stalled).contains("spare does not get the changes of orders: no answer"))
        #expect(Self.text(stalled).contains("Remedy: Run `lodestone describe em move`"))
        let outage = Self.report(stalledFor: 30, source: .quorumLost)
        #expect(outage.migrations[0].finding?.cause == .clusterQuorumLost)
        #expect((outage.summary.criticalFindings, outage.summary.warningFindings) == (1, 0))
    }
}
