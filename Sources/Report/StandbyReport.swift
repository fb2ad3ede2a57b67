import Model

/// Reports a cluster that follows the source of a migration.
///
/// Such a cluster serves no clients, so it has no inspections and no backups. Its migration compares it with the source.
enum StandbyReport {
    /// The report of a cluster; it is unchanged unless the cluster is a standby.
    static func correct(
        _ base: ClusterReport, of cluster: EtcdCluster, _ migrations: [EtcdMigration], at now: Timestamp
    ) -> ClusterReport {
        guard base.phase == .restoring, cluster.status.shownPhase == .standby else { return base }
        var report = base
        report.phase = .standby
        report.inspections.removeAll { $0.time == nil }
        // The members are not inspected; only their processes are counted.
        if report.readyMembers == report.votingMembers {
            for index in report.members.indices { report.members[index].status.phase = .running }
        }
        let migration = migrations.first {
            $0.metadata.namespace == cluster.metadata.namespace
                && $0.metadata.name == cluster.spec.restore?.migrationRef?.name
        }
        guard let migration else { return report }
        let following = MigrationReport(migration, at: now)
        report.revision = migration.status.applied
        report.message = "\(migration.metadata.name): \(following.message)"
        let severities = report.findings.map(\.severity)
        if following.state != .ok || severities.contains(.critical) {
            // The migration has its own line, which counts its problem.
            if following.state == .unknown, !severities.contains(.critical) { report.state = .unknown }
        } else if report.readyMembers < report.votingMembers {
            report.message = "only \(report.readyMembers) of \(report.votingMembers) members run; \(report.message)"
        } else if !severities.contains(.warning) {
            report.state = .ok
        }
        return report
    }
}
