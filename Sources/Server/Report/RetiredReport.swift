import Inspectors
import Model

/// Shows a cluster that a move has left: it is Retired, unless it has a problem.
enum RetiredReport {
    /// What follows from the freeze, and from the time without backups.
    private static let expected: Set<FindingCode> = [.frozenByMigration, .backupOverdue, .logBehind, .drillOverdue]

    /// The report of a cluster, from that of one at rest or in use; it is unchanged unless the cluster is retired.
    static func correct(
        _ base: ClusterReport, of cluster: EtcdCluster, _ migrations: [EtcdMigration], at now: Timestamp
    )
        -> ClusterReport
    {
        guard let retirement = cluster.status.retirement, let judge = RetirementJudge(of: cluster, migrations, at: now)
        else { return base }
        let found: [ReportedFinding] = judge.findings.map { ReportedFinding($0) }
        let rule: AcceptanceRule = AcceptanceRule(of: cluster, at: now)
        var report: ClusterReport = base
        switch retirement.state {
        case .releasing:
            guard !found.isEmpty else { return base }
            report.findings = rule.applied(to: base.findings + found)
            if report.state == .ok { report.state = .attention }
            return report
        case .returning:
            report.findings = rule.applied(to: base.findings.filter { !expected.contains($0.finding.code) })
            report.backup.isOverdue = false
            if report.findings.allSatisfy({ $0.severity == .info }) { report.message = retirement.summary }
        case .answering, .stopped:
            report.findings = rule.applied(to: base.findings + found)
            report.phase = cluster.metadata.deletionTimestamp == nil ? .retired : .deleting
            report.message = retirement.summary
            report.isStale = judge.isStale
            report.readyMembers = 0
            report.observedTime = retirement.lookTime ?? base.observedTime
            report.revision = retirement.seenRevision ?? base.revision
            // Their last status is from before the move.
            if retirement.state == .answering {
                report.members = []
                report.learners = []
                report.leader = ""
            }
        }
        report.successor = retirement.successor
        report.state =
            switch report.findings.filter({ !$0.isAccepted }).map(\.severity).max() {
            case .critical: .critical
            case _ where report.isStale || report.phase == .unknown: .unknown
            case .warning: .attention
            case .info, nil: .retired
            }
        return report
    }
}
