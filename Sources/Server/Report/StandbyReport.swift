import Model

/// Adds to the report of a standby what its migration knows.
///
/// Its members are judged like those of any cluster. It is of use only while it is also equal to its source.
enum StandbyReport {
    /// The report of a cluster; it is unchanged unless a migration still fills the cluster.
    static func correct(
        _ base: ClusterReport, of cluster: EtcdCluster, _ migrations: [EtcdMigration], at now: Timestamp
    ) -> ClusterReport {
        guard cluster.status.isFollowing || base.phase == .restoring, base.phase != .deleting else { return base }
        var report = base
        let migration = migrations.first {
            $0.metadata.namespace == cluster.metadata.namespace
                && $0.metadata.name == cluster.spec.restore?.migrationRef?.name
        }
        // The cluster learns of the cut-over only in its next pass.
        if migration?.status.phase == .completed, cluster.status.restore?.phase == .opening,
            cluster.status.restore?.isOpen == true
        {
            report.message = "the migration is completed; the members are being checked"
        }
        guard cluster.status.isFollowing else { return report }
        if report.phase == .restoring { report.phase = .standby }
        report.backup.standbyOf = migration?.spec.sourceRef.name ?? cluster.status.source?.name ?? ""
        guard let migration else {
            if report.state == .ok { report.state = .unknown }
            return report
        }
        let following = MigrationReport(migration, at: now)
        report.revision = migration.status.applied
        if report.phase == .standby { report.message = "\(migration.metadata.name): \(following.message)" }
        // The migration has its own line, which counts its problem.
        if following.state == .unknown, report.state != .critical {
            report.state = .unknown
        } else if following.state != .ok, report.state == .ok {
            report.state = .attention
        }
        return report
    }
}
