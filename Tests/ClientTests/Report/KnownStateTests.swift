@testable import Client
import Inspectors
import Model
import Report
import Testing

/// What is known about a cluster decides its state and its list of defects.
struct KnownStateTests {
    private typealias F = ReportFixtures

    @Test(
        "A member that is down explains an unknown comparison, but not one that is overdue",
        arguments: [(true, 4, .attention), (false, 4, .unknown), (true, 7200, .unknown)] as [(Bool, Int64, ReportState)]
    )
    func memberDown(isDown: Bool, age: Int64, expected: ReportState) {
        let cluster = F.cluster { cluster in
            if isDown { (cluster.status.phase, cluster.status.members[1].phase) = (.degraded, .unreachable) }
        }
        let comparison = F.inspection(.consistency) {
            ($0.status.verdict, $0.status.lastRunTime) = (.unknown, F.ago(age))
        }
        #expect(F.report([cluster], [F.inspection(.health), comparison]).clusters[0].state == expected)
    }

    @Test(
        "A cluster without a backup is a warning from its first minute, unless that is wanted",
        arguments: [(30, true, .warning), (90_000, true, .warning), (90_000, false, nil)] as [(Int64, Bool, Severity?)])
    func noBackup(age: Int64, isChecked: Bool, expected: Severity?) {
        let cluster = F.cluster { cluster in
            (cluster.spec.backup, cluster.status.backup, cluster.metadata.creationTimestamp) = (nil, nil, F.ago(age))
            cluster.spec.inspections.checkup.checks["backup", default: CheckSettings()].enabled = isChecked
        }
        let report = F.report([cluster]).clusters[0]
        #expect(report.findings.first { $0.finding.code == .noBackup }?.severity == expected)
        #expect(report.state == (expected == .warning ? .attention : .ok))
        let saved = F.report([cluster], nil, [F.backup("first", finished: 60)]).clusters[0]
        #expect(!saved.findings.contains { $0.finding.code == .noBackup })
    }

    @Test(
        "Backups that have ended are a warning at once; suspended ones when the schedule allows no more",
        arguments: [
            // Whether the policy is suspended or removed, whether it made the backup, and how old that is.
            (false, true, 60, .warning), (false, false, 60, .warning), (false, false, 90_000, .warning),
            (true, true, 60, .info), (true, true, 5500, .warning), (true, true, 90_000, .warning),
        ] as [(Bool, Bool, Int64, Severity?)])
    func endedBackups(isSuspended: Bool, wasScheduled: Bool, age: Int64, expected: Severity?) {
        var cluster = F.cluster { $0.status.backup = nil }
        if isSuspended { cluster.spec.backup?.suspend = true } else { cluster.spec.backup = nil }
        var backup = F.backup("last", finished: age)
        backup.status.startTime = F.ago(age + 1)
        if wasScheduled { backup.metadata.labels[EtcdBackup.scheduledLabel] = "true" }
        func severity() -> Severity? {
            F.report([cluster], nil, [backup]).clusters[0].findings.first { $0.finding.code == "BackupsEnded" }?
                .severity
        }
        #expect(severity() == expected)
        cluster.spec.inspections.checkup.checks["backup", default: CheckSettings()].enabled = false
        #expect(severity() == nil)
    }

    @Test("A version has all its defects and CVEs; a cluster has only those whose conditions can hold")
    func advisories() throws {
        let version = EtcdVersion(3, 4, 23)
        let all = AdvisoryList(of: version)
        #expect(all.lines(Paint(isEnabled: false)).first?.hasSuffix("no fixes any more. Upgrade to 3.5.37.") == true)
        let unlisted = AdvisoryList(of: EtcdVersion(3, 7, 99)).lines(Paint(isEnabled: false))
        #expect(unlisted.first?.contains("newer than this list") == true)
        #expect(all.advisories.first { $0.id == "snapshot-while-defrag" }?.fixedIn == ["3.4.38"])
        func hasFlawOfUsers(_ list: AdvisoryList) -> Bool? {
            list.advisories.first { $0.id == "CVE-2026-33413" }?.isCertain
        }
        func list(_ change: (inout EtcdCluster) -> Void) -> AdvisoryList {
            AdvisoryList(of: version, in: AdvisoryUse(of: F.cluster("orders", change)))
        }
        #expect(hasFlawOfUsers(all) == false)
        #expect(hasFlawOfUsers(list { _ in }) == nil)
        #expect(hasFlawOfUsers(list { $0.spec.auth = ClusterAuth() }) == true)
        #expect(hasFlawOfUsers(list { $0.spec.provider = .imported }) == false)
        #expect(
            AdvisoryList(of: EtcdVersion(3, 9, 0)).lines(Paint(isEnabled: false)).first?.contains("unknown") == true)
    }
}
