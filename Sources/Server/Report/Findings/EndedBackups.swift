import Model

extension FindingCode {
    /// A cluster has backups, but no further one is scheduled.
    static let backupsEnded: FindingCode = "BackupsEnded"
}

/// Reports a cluster whose backups only grow older.
enum EndedBackups {
    /// How old the newest backup may be while a person has suspended the backups.
    private static let grace: Duration = .seconds(86_400)

    /// The finding, unless the owner has declined backups; ``MissingBackup`` reports a cluster without any backup.
    static func findings(of cluster: EtcdCluster, _ report: BackupReport) -> [Finding] {
        guard !report.isScheduled, let age = report.age, !cluster.isDrill, !cluster.status.isFollowing,
            cluster.metadata.deletionTimestamp == nil,
            !cluster.declinesBackups
        else { return [] }
        let isSuspended: Bool = cluster.spec.backup != nil
        let cause: String = isSuspended ? "spec.backup.suspend is true" : "spec.backup is not set"
        return [
            Finding(
                .backupsEnded, isSuspended && age <= grace ? .info : .warning,
                "no backups are made and no changes are stored, because \(cause); the newest backup is "
                    + "\(age.ageText) old",
                remedy: cluster.scheduleRemedy)
        ]
    }
}
