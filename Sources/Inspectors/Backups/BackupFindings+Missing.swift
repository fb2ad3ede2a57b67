import Model

extension FindingCode {
    /// A cluster has backups, but no further one is scheduled.
    static let backupsEnded: FindingCode = "BackupsEnded"
}

/// The findings about a cluster that has no backup, or whose backups only grow older.
extension BackupFindings {
    /// The finding, unless a backup exists, another finding says why none does, or the owner has declined backups.
    var missingBackup: Finding? {
        guard newest.time == nil, !isOverdue, cluster.status.backup?.failures ?? 0 == 0, !cluster.isDrill,
            [.running, .degraded].contains(cluster.status.phase), !cluster.status.isFollowing,
            !cluster.declinesBackups
        else { return nil }
        var remedy: Remedy = "Run \(makeBackup)."
        if !isScheduled { remedy += " " + cluster.scheduleRemedy }
        return Finding(
            .noBackup, isScheduled ? .info : .warning,
            "the cluster has no backup\(isScheduled ? " yet" : ", and none is scheduled"); its data cannot be "
                + "restored", remedy: remedy, since: cluster.metadata.creationTimestamp)
    }

    /// How old the newest backup may be while a person has suspended the backups.
    private static let grace: Duration = .seconds(86_400)

    /// The finding, unless the owner has declined backups.
    var endedBackups: Finding? {
        guard !isScheduled, let age, !cluster.isDrill, !cluster.status.isFollowing,
            cluster.metadata.deletionTimestamp == nil, !cluster.declinesBackups
        else { return nil }
        let isSuspended: Bool = cluster.spec.backup != nil
        let cause: String = isSuspended ? "spec.backup.suspend is true" : "spec.backup is not set"
        return Finding(
            .backupsEnded, isSuspended && age <= Self.grace ? .info : .warning,
            "no backups are made and no changes are stored, because \(cause); the newest backup is "
                + "\(age.ageText) old",
            remedy: cluster.scheduleRemedy)
    }
}

extension EtcdCluster {
    /// Whether the owner wants no finding about backups that are not made.
    var declinesBackups: Bool {
        spec.$backup.isDeclined || spec.inspections.checkup.checks["backup"]?.enabled == false
    }

    /// How a cluster without scheduled backups gets them, or declines them.
    var scheduleRemedy: Remedy {
        let change: Value = spec.backup == nil ? ["interval": BackupPolicy.safeInterval.encoded] : ["suspend": false]
        let patch: ShellCommand = metadata.patchCommand(["spec": ["backup": change]])
        return "For regular backups, run \(patch). If the "
            + "cluster needs none from Lodestone, set spec.backup.enabled to false."
    }
}
