import Model
import Report
import Testing

@testable import Client

/// A cluster that a move has left, in the report.
struct RetiredReportTests {
    private static func cluster(
        _ provider: Provider, _ state: RetirementState, _ change: (inout ClusterRetirement) -> Void = { _ in }
    ) -> EtcdCluster {
        var retirement = ClusterRetirement()
        retirement.successor = "orders2"
        retirement.migration = "move"
        retirement.migrationUID = "7"
        retirement.time = ReportFixtures.ago(86400)
        retirement.state = state
        retirement.revision = 40
        retirement.seenRevision = 40
        retirement.freezeTag = "ab"
        retirement.freezeState = .frozen
        retirement.answers = state == .stopped ? nil : true
        retirement.lookTime = ReportFixtures.ago(state == .stopped ? 86400 : 120)
        change(&retirement)
        return ReportFixtures.cluster { cluster in
            cluster.spec.provider = provider
            cluster.status.retirement = retirement
            guard retirement.isAtRest else { return }
            cluster.status.phase = .retired
            cluster.status.observedTime = retirement.time
            cluster.status.backup?.lastSuccessTime = retirement.time
            cluster.status.backup?.nextTime = retirement.time
        }
    }

    private static let table: [(cluster: EtcdCluster, state: ReportState, codes: [FindingCode])] = [
        (cluster(.local, .stopped), .retired, []), (cluster(.local, .answering), .retired, []),
        (cluster(.imported, .answering), .retired, [.retiredClusterAnswers]),
        (cluster(.imported, .answering) { $0.readTime = ReportFixtures.ago(60) }, .attention, [.retiredClusterRead]),
        (
            cluster(.imported, .answering) {
                $0.answers = false
                $0.freezeState = .unknown
                $0.readTime = ReportFixtures.ago(600)
                $0.message = "no member answers"
            }, .retired, []
        ),
        (cluster(.local, .answering) { $0.freezeState = .lifted }, .attention, [.retirementIncomplete]),
        (cluster(.local, .stopped) { $0.message = "machine b is silent" }, .attention, [.retirementIncomplete]),
        (cluster(.imported, .answering) { $0.lookTime = ReportFixtures.ago(901) }, .unknown, [.statusStale]),
        (cluster(.local, .stopped) { $0.seenRevision = 41 }, .critical, [.retiredClusterChanged]),
    ]

    /// One report for each row, whose remedies `RemedyCommandTests` parses.
    static var reports: [StatusReport] { table.map { ReportFixtures.report([$0.cluster], []) } }

    @Test("A retired cluster is no alarm, unless it is still used or its evidence is old", arguments: table.indices)
    func states(row: Int) {
        let expected = Self.table[row]
        let report = ReportFixtures.report([expected.cluster], [])
        let cluster = report.clusters[0]
        #expect(cluster.state == expected.state && cluster.phase == .retired && cluster.successor == "orders2")
        #expect(cluster.findings.map(\.finding.code) == expected.codes)
        #expect(report.hasFindings(from: .warning) == (expected.state != .retired))
        #expect(report.summary.retired == (expected.state == .retired ? 1 : 0))
        #expect(report.summary.ok == 0 && report.summary.members == 0 && report.summary.serving == 0)
        let lines = ReportText(paint: Paint(isEnabled: false)).lines(report)
        #expect(lines.contains { $0.hasPrefix("orders  ") && $0.contains("Retired") && $0.contains("orders2") })
    }

    @Test(
        "While a cluster returns, its freeze is no problem, but other findings are",
        arguments: [(FindingCode.frozenByMigration, ReportState.retired), (.memberLags, .attention)])
    func returning(code: FindingCode, state: ReportState) {
        let health = ReportFixtures.inspection(.health) {
            $0.status.verdict = .degraded
            $0.status.findings = [Finding(code, .warning, "x", remedy: "y")]
        }
        let report = ReportFixtures.report([Self.cluster(.local, .returning)], [health])
        #expect(report.clusters[0].state == state && report.clusters[0].successor == "orders2")
    }

    @Test("A cluster that is released is judged like any other")
    func releasing() {
        let report = ReportFixtures.report([Self.cluster(.local, .releasing)]).clusters[0]
        #expect(report.state == .ok && report.successor.isEmpty)
    }

    @Test("One write is one critical finding, whose remedy copies it while the migration exists")
    func write() {
        let cluster = Self.cluster(.local, .stopped) { $0.seenRevision = 41 }
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        migration.metadata.uid = "7"
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.status.phase = .completed
        migration.status.frozenRevision = 40
        migration.status.conditions = [Condition(.sourceFrozen, .false, reason: "WritesAfterCutover", message: "x")]
        func commands(_ migrations: [EtcdMigration]) -> [String] {
            let report = ReportBuilder(at: ReportFixtures.now).report(
                [cluster], inspections: [], backups: [], migrations: migrations)
            #expect(report.summary.criticalFindings == 1)
            return report.clusters[0].findings.flatMap(\.finding.remedySteps.commands).map(\.line)
        }
        #expect(commands([migration]) == [#"lodestone patch em move -p '{"spec":{"cutover":{"source":"Released"}}}'"#])
        #expect(
            commands([]) == [
                "lodestone annotate ec orders lodestone.dev/release=orders2", "lodestone delete ec orders --unprotect",
            ])
    }
}
