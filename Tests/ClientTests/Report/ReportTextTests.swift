@testable import Client
import Model
import Report
import Testing

struct ReportTextTests {
    private typealias F = ReportFixtures

    private func text(_ report: StatusReport, colour: Bool = false, detail: ReportText.Detail = .auto) -> String {
        ReportText(paint: Paint(isEnabled: colour), detail: detail).lines(report).joined(separator: "\n")
    }

    @Test("Figures that are not current are shown with their age")
    func agedFigures() {
        let cluster = F.cluster { $0.status.observedTime = F.ago(40) }
        #expect(text(F.report([cluster])).contains("Local, revision 10234 (observed 40s ago)\n"))
    }

    @Test("A healthy cluster is shown with its members, verdicts and backups")
    func well() {
        #expect(
            text(F.report([F.cluster { $0.status.backup?.recoverableTo = F.ago(301) }])) == """
                Lodestone status report  2027-01-15T08:00:00Z
                1 cluster: 1 OK. 3 of 3 members serve. Findings: none.

                orders  OK  Running, etcd 3.4.23, Local, revision 10234
                  MEMBER     ROLE       PHASE     REVISION   KEYS   LAG   DB SIZE    IN USE
                  orders-0   Leader     Running      10234      -     0    20 MiB   8.6 MiB
                  orders-1   Follower   Running      10234      -     1    20 MiB   8.6 MiB
                  orders-2   Follower   Running      10234      -     2    20 MiB   8.6 MiB
                  Health        Healthy      4s ago   3 of 3 members serve
                  Consistency   Consistent   4s ago   3 members agree at revision 10230: 10000 keys
                  Backup        Stored       5m ago   orders-20270115-074500, revision 10000, 9.2 MiB; 3 kept; next in 55m
                  Would lose    Recent                up to 5m2s of writes; a backup has the earlier writes
                  Findings      none
                """)
    }

    @Test("A cluster with problems is shown with its findings and their remedies")
    func notWell() {
        let cluster = F.cluster {
            $0.status.phase = .degraded
            $0.status.readyMembers = 2
            $0.status.members[2].phase = .backingOff
            $0.status.members[2].role = .unknown
            $0.status.members[2].version = ""
            $0.status.members[2].dbSize = nil
            $0.status.members[2].dbSizeInUse = nil
            $0.status.members[2].revision = nil
            $0.status.members[2].raftAppliedIndex = nil
            $0.status.backup = nil
            $0.spec.backup = nil
            $0.status.conditions = []
        }
        let consistency = F.inspection(.consistency) {
            $0.status.verdict = .diverged
            $0.status.message = "orders-2 differs"
            var finding = Finding(
                "MemberDiverged", .critical, members: ["orders-2"], "orders-2 holds other data at revision 10230",
                remedy: "replace the member")
            finding.since = F.ago(90)
            $0.status.findings = [finding]
        }
        let health = F.inspection(.health) { $0.status.lastRunTime = F.ago(50) }
        #expect(
            text(F.report([cluster], [health, consistency])) == """
                Lodestone status report  2027-01-15T08:00:00Z
                1 cluster: 1 critical. 2 of 3 members serve. Findings: 1 critical, 3 warnings.

                orders  Critical  Degraded, etcd 3.4.23, Local, revision 10234
                  MEMBER     ROLE       PHASE        REVISION   KEYS   LAG   DB SIZE    IN USE
                  orders-0   Leader     Running         10234      -     0    20 MiB   8.6 MiB
                  orders-1   Follower   Running         10234      -     1    20 MiB   8.6 MiB
                  orders-2   Unknown    BackingOff          -      -     -         -         -
                  Health        Unknown      50s ago   stale; last verdict Healthy: 3 of 3 members serve
                  Consistency   Diverged     4s ago    orders-2 differs
                  Backup        None         never     no schedule
                  Would lose    Everything             no backup, copy or standby has the data
                  Findings
                    CRITICAL  MemberDiverged (orders-2), for 1m30s: orders-2 holds other data at revision 10230
                              Remedy: replace the member
                    WARNING   ClusterDegraded (orders-2): the cluster is Degraded
                              Remedy: replace the member
                    WARNING   NoBackup, for 2h: the cluster has no backup, and none is scheduled; its data cannot be restored
                              Remedy: Run `lodestone backup orders`. For regular backups, run `lodestone patch ec orders -p '{"spec":{"backup":{"interval":"1h"}}}'`. If the cluster needs none from Lodestone, set spec.backup.enabled to false.
                    WARNING   InspectionStale: the health inspection should run every 10s but last ran 50s ago
                              Remedy: Run `lodestone wait --for ready`. If the controller is not ready, read its log.
                """)
    }

    @Test("In a fleet, clusters in state OK have one line each, below the others")
    func many() {
        let clusters = (0..<12).map { index in
            F.cluster("c\(index)") {
                $0.status.backup?.recoverableTo = F.ago(301)
                if index == 5 { $0.status.phase = .failed }
            }
        }
        let lines = text(F.report(clusters)).split(separator: "\n", omittingEmptySubsequences: false)
        #expect(lines[1] == "12 clusters: 1 critical, 11 OK. 36 of 36 members serve. Findings: 1 critical.")
        #expect(lines[3].hasPrefix("c5  Critical  Failed"))
        let rows = lines.dropLast().suffix(12)
        #expect(rows.first == "CLUSTER   STATE   MEMBERS   VERSION   REVISION   WOULD LOSE")
        #expect(rows.last == "c9        OK      3/3       3.4.23    10234      up to 5m2s of writes")
        #expect(!text(F.report(Array(clusters.prefix(2)))).contains("c0-0"))
        #expect(text(F.report(clusters), detail: .full).split(separator: "\n").count > 80)
        #expect(!text(F.report([F.cluster()]), detail: .brief).contains("orders-0"))
    }

    @Test("A report without clusters names the command that creates one")
    func empty() {
        #expect(text(F.report([])).hasSuffix("No clusters are declared. See \"lodestone apply --help\"."))
        // A mistyped namespace or label must not look like an empty fleet.
        let part = ReportText(paint: Paint(isEnabled: false), isSelection: true).lines(F.report([]))
        #expect(part.last == "No cluster matches the selection. See \"lodestone get ec -A\".")
    }

    @Test("Colours are used only when enabled, and do not move columns")
    func colour() {
        let report = F.report([F.cluster()])
        let plain = text(report)
        let coloured = text(report, colour: true)
        #expect(!plain.contains("\u{1B}"))
        #expect(coloured.contains("\u{1B}[32mOK\u{1B}[0m"))
        #expect(coloured.replacing(/\u{1B}\[[0-9;]*m/, with: "") == plain)
    }
}
