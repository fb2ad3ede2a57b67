import Model

extension FindingCode {
    /// A cluster has backups, but no further one is scheduled.
    static let backupsEnded: FindingCode = "BackupsEnded"
}

/// Reports a cluster whose backups only grow older.
enum EndedBackups {
    /// How old the newest backup may be if a person makes the backups, or has suspended them.
    private static let grace: Duration = .seconds(86_400)

    /// The finding, unless the check `backup` is switched off; ``MissingBackup`` reports a cluster without any backup.
    static func findings(of cluster: EtcdCluster, _ report: BackupReport, among backups: [EtcdBackup]) -> [Finding] {
        guard !report.isScheduled, let age = report.age, !cluster.isDrill, !cluster.status.isFollowing,
            cluster.metadata.deletionTimestamp == nil,
            cluster.spec.inspections.checkup.checks["backup"]?.enabled ?? true
        else { return [] }
        let isSuspended: Bool = cluster.spec.backup != nil
        let wasScheduled: Bool = backups.contains {
            $0.metadata.labels[EtcdBackup.scheduledLabel] == "true"
                && $0.status.incarnation == cluster.acceptedIncarnation
        }
        guard age > grace || isSuspended || wasScheduled else { return [] }
        let cause: String =
            isSuspended ? "spec.backup.suspend is true" : "spec.backup \(wasScheduled ? "was removed" : "is not set")"
        let edit: ShellCommand = cluster.metadata.command("edit ec \(cluster.metadata.name)")
        let setting: String = isSuspended ? "spec.backup.suspend to false" : "spec.backup"
        return [
            Finding(
                .backupsEnded, isSuspended && age <= grace ? .info : .warning,
                "no backups are made and no changes are stored, because \(cause); the newest backup is "
                    + "\(age.ageText) old",
                remedy: "Run \(edit) and set \(setting). If another system makes the backups, set "
                    + "spec.inspections.checkup.checks.backup.enabled to false.")
        ]
    }
}
