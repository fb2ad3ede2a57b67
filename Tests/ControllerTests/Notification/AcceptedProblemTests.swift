import Model
import Report
import Store
import Testing

@testable import Admission
@testable import Controller
@testable import Plans
@testable import Telemetry

@Suite(.timeLimit(.minutes(10)))
struct AcceptedProblemTests {
    @Test(
        "A code that is unknown or cannot be accepted is refused; an acceptance that has ended is not",
        arguments: [
            ("VersionDefective", nil), ("versiondefectiv", "did you mean \"VersionDefective\"?"),
            ("QuorumLost", "a cluster that rejects requests is never OK"), ("HostSilent", "it is about the controller"),
        ] as [(String, String?)])
    func admission(code: String, problem: String?) {
        var cluster = EtcdCluster()
        cluster.spec.acceptedFindings = [
            FindingAcceptance(FindingCode(rawValue: code), reason: "a", until: "2001-01-01")
        ]
        let problems = RecordRules.problems(ofCluster: cluster, replacing: nil).map(\.description)
        #expect(problems.map { $0.contains(problem ?? "") } == (problem == nil ? [] : [true]))
        #expect(RecordRules.warnings(of: cluster).contains { $0.contains("was accepted only until 2001-01-01") })
    }

    @Test("The status keeps what was accepted, and neither notifiers nor the metrics of alerts have it")
    func readers() async throws {
        try await ControllerParts.run { parts in
            var cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            var health = try await parts.inspect(cluster, .health)
            health.status.findings = [Finding(.slowProbe, .warning, members: ["a"], "a is slow", remedy: "Wait.")]
            (health.status.verdict, health.status.lastRunTime) = (.degraded, .now)
            health = try await parts.store.updateStatus(health)
            cluster.spec.acceptedFindings = [FindingAcceptance(.slowProbe, reason: "far away", until: "2200-01-01")]
            await AcceptanceRecorder(store: parts.store).note(in: &cluster)
            #expect(cluster.status.acceptedFindings.map(\.members) == [["a"]])

            for (members, isAccepted) in [(["a"], true), (["a", "b"], false)] {
                health.status.findings[0].members = members
                let records = FleetRecords(clusters: [cluster], inspections: [health])
                let fleet = ReportedProblems.collect(records, at: .now)
                #expect(fleet.problems.contains { $0.id.code == .slowProbe } == !isAccepted)
                #expect(fleet.accepted.contains { $0.id.code == .slowProbe } == isAccepted)
                let families = FleetMetrics.families(
                    clusters: [cluster], inspections: [health], reports: records.report(at: .now).clusters, at: .now)
                let named = families.filter { $0.samples.contains { $0.labels.contains { $0.value == "SlowProbe" } } }
                #expect(named.map(\.name) == [isAccepted ? "lodestone_accepted_finding" : "lodestone_finding"])
            }
        }
    }
}
