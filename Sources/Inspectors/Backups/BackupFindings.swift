package import Model

/// Judges the backups of a cluster from its records.
package struct BackupFindings {
    let cluster: EtcdCluster
    let backups: [EtcdBackup]
    let now: Timestamp
    /// The newest good backup; its name is empty and its time nil if there is none.
    package let newest: (name: String, time: Timestamp?, revision: Int64?, size: ByteCount?)

    package init(_ cluster: EtcdCluster, _ backups: [EtcdBackup], at now: Timestamp) {
        self.cluster = cluster
        self.backups = backups
        self.now = now
        let status: ClusterBackupStatus? = cluster.status.backup
        // The cluster's status may be updated a little later than the backup's own.
        let last: EtcdBackup? = backups.filter {
            $0.status.phase == .succeeded && !$0.isWithdrawn
                && !$0.status.incarnation.hasSuffix(EtcdCluster.unacceptedSuffix)
        }.max { $0.isOlder(than: $1) }
        if let last, let time = last.status.completionTime, status?.lastSuccessTime.map({ time > $0 }) ?? true {
            newest = (last.metadata.name, time, last.status.revision, last.status.size)
        } else {
            newest = (status?.lastBackup ?? "", status?.lastSuccessTime, status?.revision, status?.size)
        }
    }

    package var isScheduled: Bool { cluster.spec.backup?.suspend == false }
    package var age: Duration? { newest.time.map { .seconds(max(.zero, now - $0).components.seconds) } }
    /// Whether it is unknown what the first storage restores.
    package var isUnchecked: Bool { maps.unchecked != nil }
    private var maps: RestoreFindings { RestoreFindings(cluster: cluster, backups: backups, now: now) }

    var findings: [Finding] {
        var all: [Finding] = [overdueFinding, logFinding, lostFinding, keyFinding].compactMap(\.self)
        all += NodeFindings(cluster: cluster, now: now).all(newest: newest.name, among: backups)
        all += [doubtFinding, failureFinding, UnsharedBackups(of: cluster)?.finding].compactMap(\.self)
        all += [refusedDeletions, sharedFolder, hiddenBackups].compactMap(\.self) + PlainBackups.findings(of: cluster)
        return all + CopyFindings.findings(about: cluster.backupCopies, of: cluster.metadata, at: now) + maps.all
    }

    private func finished(_ backup: EtcdBackup) -> Timestamp {
        backup.status.completionTime ?? backup.metadata.creationTimestamp ?? Timestamp(secondsSinceEpoch: 0)
    }

    /// Whether the next backup is late by more than the grace of its policy.
    ///
    /// A cluster that does not serve yet, such as the destination of a migration, misses no backup.
    package var isOverdue: Bool {
        guard isScheduled, let policy = cluster.spec.backup, !cluster.status.isFollowing,
            ![.pending, .creating, .restoring].contains(cluster.status.phase)
        else { return false }
        if policy.log == nil, excessLoss != nil { return true }
        if let next = cluster.status.backup?.nextTime { return now > next + policy.grace }
        return (newest.time ?? cluster.metadata.creationTimestamp).map { policy.missesBackup(after: $0, at: now) }
            ?? false
    }

    /// Whether backups and changes are stored as often as the policy asks.
    var isKeepingUp: Bool { isScheduled && !isOverdue && logFinding == nil }

    /// The age of the latest state that can be restored, if it is above what the policy allows.
    ///
    /// It needs no condition, because a controller with a full disk stores none.
    private var excessLoss: Duration? {
        guard let policy = cluster.spec.backup, !policy.suspend, let end = cluster.status.backup?.recoverableTo,
            !cluster.status.isFollowing, cluster.metadata.deletionTimestamp == nil,
            ![.pending, .creating, .restoring, .hibernated].contains(cluster.status.phase)
        else { return nil }
        guard let log = policy.log else {
            // A backup has the changes up to its start, and the next one is counted from its end.
            let longest: Duration =
                backups.filter { $0.status.phase == .succeeded }.compactMap { backup in
                    backup.status.startTime.map { backup.finishTime - $0 }
                }.max() ?? .zero
            return now > policy.overdueTime(after: end + longest) + longest ? now - end : nil
        }
        // A log that was just switched on has time to begin.
        let begun: Timestamp? = cluster.status.conditions[.logged].flatMap {
            $0.reason == "NotBegun" ? $0.lastTransitionTime : nil
        }
        return now - max(end, begun ?? end) > log.longestLag ? now - end : nil
    }

    private var logFinding: Finding? {
        let logged: Condition? = cluster.status.conditions[.logged]
        var cause: String? = logged?.status == .false ? logged?.message : nil
        var since: Timestamp? = logged?.lastTransitionTime
        // The condition has its figures before the error, which lists would cut off.
        if let error = cluster.status.backup?.log?.message, !error.isEmpty, cause != nil, logged?.reason == "LogBehind"
        {
            cause = error
        }
        if cause == nil, let allowed = cluster.spec.backup?.log?.longestLag, let loss = excessLoss {
            since = now - loss + allowed
            let known: String? = cluster.restoreMap?.openGap?.message ?? cluster.status.backup?.log?.message
            cause =
                "the last \(loss.ageText) would be lost, and spec.backup.log allows \(allowed.ageText); "
                + (known.flatMap { $0.isEmpty ? nil : $0 }
                    ?? "the controller has stored no reason, so its own disk may be full, or it has just started")
        }
        return cause.map {
            Finding(
                .logBehind, .warning, "the change log is behind, so the latest changes cannot be restored: \($0)",
                remedy: "Fix the reported error. The log then continues by itself; if it has a gap, the "
                    + "controller makes a new backup.", since: since?.wholeSeconds)
        }
    }

    private var lostFinding: Finding? {
        let lost = backups.filter { $0.status.phase == .lost && $0.status.incarnation == cluster.acceptedIncarnation }
            .sorted { $1.isOlder(than: $0) }
        guard let newest = lost.first else { return nil }
        let which =
            lost.count == 1
            ? "backup \(newest.metadata.name) is missing from its storage or damaged"
            : "\(lost.count) backups are missing from their storage or damaged; the newest is \(newest.metadata.name)"
        return Finding(
            .backupLost, .critical, "\(which): \(newest.status.conditions[.stored]?.message ?? "")",
            remedy: "Mount the storage again, or restore its files. If that is impossible, run "
                + "\(makeBackup), then "
                + "\(cluster.metadata.command("delete eb \(newest.metadata.name)")).",
            since: lost.compactMap { $0.status.conditions[.stored]?.lastTransitionTime }.min()?.wholeSeconds)
    }

    /// Reports backups that cannot be read, because their key is missing.
    private var keyFinding: Finding? {
        let locked = backups.filter {
            $0.status.phase == .succeeded && $0.status.conditions[.stored]?.reason == "KeyMissing"
        }.sorted { $1.isOlder(than: $0) }
        guard let newest = locked.first, let condition = newest.status.conditions[.stored] else { return nil }
        let which =
            locked.count == 1
            ? "backup \(newest.metadata.name) cannot be read"
            : "\(locked.count) backups cannot be read; the newest is \(newest.metadata.name)"
        let secret = newest.status.encryption?.secretRef.name ?? "backup-keys"
        return Finding(
            .backupKeyMissing, .critical, "\(which): \(condition.message)",
            remedy: "Add the missing key from your copy of the Secret: run "
                + "\(cluster.metadata.command("edit secret \(secret)")). If no copy exists, run "
                + "\(makeBackup) to make a new backup.", since: condition.lastTransitionTime)
    }

    /// Warns that the newest backup may hold wrong data, because members differed when it was taken.
    private var doubtFinding: Finding? {
        guard let newest = backups.first(where: { $0.metadata.name == self.newest.name }), newest.isInDoubt else {
            return nil
        }
        let good = backups.filter { $0.status.phase == .succeeded && !$0.isInDoubt }
            .max { $0.isOlder(than: $1) }
        let better =
            good.map { "the newest backup without doubt is \($0.metadata.name)" } ?? "no other good backup exists"
        return Finding(
            .backupInDoubt, .warning,
            "the newest backup \(newest.metadata.name) may hold wrong data: "
                + "\(newest.status.conditions[.consistent]?.message ?? ""); \(better)",
            remedy:
                "Run \(cluster.metadata.command("describe ec \(cluster.metadata.name)")) and fix the findings of its "
                + "consistency inspection. Then run \(makeBackup).")
    }

    var makeBackup: ShellCommand { cluster.metadata.command("backup \(cluster.metadata.name)") }

    private var overdueFinding: Finding? {
        guard isOverdue else { return nil }
        let last = age.map { "the newest good backup is \($0.ageText) old" } ?? "no good backup exists yet"
        return Finding(
            .backupOverdue, .warning, "the scheduled backup is overdue; \(last)",
            remedy: "Run \(makeBackup) to make a backup now. If it fails, the command shows the error.")
    }

    private var failureFinding: Finding? {
        let firstFailure: Timestamp? = backups.filter { $0.status.phase == .failed }.map(finished)
            .filter { $0 >= newest.time ?? $0 }.min()?.wholeSeconds
        if let status = cluster.status.backup, status.failures > 0 {
            let count = status.failures == 1 ? "the last backup" : "the last \(status.failures) backups"
            let reason = status.lastError.isEmpty ? "" : ": \(status.lastError)"
            return Finding(
                .backupFailing, .warning, "\(count) failed\(reason)",
                remedy: "Fix the reported error, then run \(makeBackup). "
                    + "\(cluster.metadata.command("get eb")) lists the failed backups.", since: firstFailure)
        }
        let last = backups.filter { [.succeeded, .failed].contains($0.status.phase) }
            .max { finished($0) < finished($1) }
        guard let last, last.status.phase == .failed, newest.time.map({ finished(last) > $0 }) ?? true else {
            return nil
        }
        return Finding(
            .backupFailed, .warning, "backup \(last.metadata.name) failed: \(last.status.message)",
            remedy: "Fix the reported error, then run \(makeBackup).", since: firstFailure)
    }
}
