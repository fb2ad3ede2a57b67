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
        // A destination needs no backup of its own while it follows its source.
        let since: Timestamp? = cluster.appliedRestore?.migrationRef == nil ? cluster.metadata.creationTimestamp : nil
        return Finding(
            .noBackup, isScheduled ? .info : .warning,
            "the cluster has no backup\(isScheduled ? " yet" : ", and none is scheduled"); its data cannot be "
                + "restored", remedy: remedy, since: since)
    }

    /// How old the newest backup may be while a person has suspended the backups, even if nothing would be lost.
    private static let grace: Duration = .seconds(86_400)

    /// The finding, unless the owner has declined backups.
    func endedBackups(losing loss: PossibleLoss) -> Finding? {
        guard !isScheduled, let age, !cluster.isDrill, !cluster.status.isFollowing,
            cluster.metadata.deletionTimestamp == nil, !cluster.declinesBackups
        else { return nil }
        let isSuspended: Bool = cluster.spec.backup != nil
        let cause: String = isSuspended ? "spec.backup.suspend is true" : "spec.backup is not set"
        return Finding(
            .backupsEnded, isSuspended && age <= Self.grace && !exceedsSchedule(loss) ? .info : .warning,
            "no backups are made and no changes are stored, because \(cause); the newest backup is "
                + "\(age.ageText) old, and the cluster would lose \(loss.text(at: now))",
            remedy: cluster.scheduleRemedy)
    }

    /// Whether the loss is above what the policy would allow if it were not suspended.
    private func exceedsSchedule(_ loss: PossibleLoss) -> Bool {
        guard loss.extent != .nothing, let policy = cluster.spec.backup else { return false }
        guard let end = loss.keptUntil else { return true }
        return policy.log.map { now - end > $0.longestLag } ?? policy.missesBackup(after: end, at: now)
    }
}

extension BackupPolicy {
    /// The time for a backup that is still running: half an interval (5 minutes with a cron schedule), or a minute.
    var grace: Duration { max((interval ?? .seconds(600)) / 2, .seconds(60)) }

    /// Whether the backup that follows one of a given time is late.
    func missesBackup(after last: Timestamp, at now: Timestamp) -> Bool {
        let due: Timestamp? = interval.map { last + $0 } ?? schedule.flatMap { try? CronLine($0) }?.next(after: last)
        return due.map { now > $0 + jitter + grace } ?? false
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
