import Model

extension ReportBuilder {
    /// Reports the backups of a cluster, with findings about them.
    func backupReport(_ cluster: EtcdCluster, _ backups: [EtcdBackup]) -> (report: BackupReport, findings: [Finding]) {
        var report = BackupReport()
        let status = cluster.status.backup
        let policy = cluster.spec.backup
        report.isScheduled = policy.map { !$0.suspend } ?? false
        report.nextTime = report.isScheduled ? status?.nextTime : nil
        report.kept = status?.kept ?? 0
        report.location = cluster.restoreMap?.storage.location ?? ""
        report.name = status?.lastBackup ?? ""
        report.time = status?.lastSuccessTime
        report.revision = status?.revision
        report.size = status?.size
        // The cluster's status may be updated a little later than the backup's own.
        let newest = backups.filter {
            $0.status.phase == .succeeded && !$0.isWithdrawn
                && !$0.status.incarnation.hasSuffix(EtcdCluster.unacceptedSuffix)
        }.max { $0.isOlder(than: $1) }
        if let newest, let time = newest.status.completionTime, report.time.map({ time > $0 }) ?? true {
            report.name = newest.metadata.name
            report.time = time
            report.revision = newest.status.revision
            report.size = newest.status.size
        }
        report.age = report.time.map { .seconds(max(.zero, now - $0).components.seconds) }
        report.running = backups.first { $0.status.phase == .running }?.metadata.name ?? ""
        report.lock = LockReport(of: backups, at: now)
        report.isOverdue = isOverdue(cluster, report, backups)
        // The span begins at the end of a backup, but only the changes up to its start are certain to be in it.
        report.recoverableFrom = status?.recoverableFrom.map { min($0, status?.recoverableTo ?? $0) }
        report.recoverableTo = status?.recoverableTo
        report.isLogged = status?.log?.revision != nil
        // No state before the oldest backup can be restored: the log needs a backup to start from.
        report.loggedFrom = status?.log?.sinceTime.map { max($0, status?.recoverableFrom ?? $0) }
        if let from = report.loggedFrom, let to = report.recoverableTo, from > to { report.loggedFrom = nil }
        let ofMaps: RestoreFindings = RestoreFindings(cluster: cluster, backups: backups, now: now)
        if ofMaps.unchecked != nil {
            (report.isUnchecked, report.loggedFrom) = (true, nil)
        } else if let map = cluster.restoreMap, UnsharedBackups(of: cluster) == nil {
            report.show(map)
        }
        let copies: [BackupCopyStatus] = cluster.backupCopies.sorted { $0.name < $1.name }
        report.copies = copies.map { copy in
            BackupCopyReport(copy, at: now).limited(by: status?.maps.first { $0.role == .copy && $0.copy == copy.name })
        }
        let ofCopies: [Finding] = CopyFindings.findings(about: copies, of: cluster.metadata, at: now)
        let unshared = UnsharedBackups(of: cluster).map { [$0.withdrawPromise(of: &report)] } ?? []
        return (
            report,
            findings(cluster, report, backups) + unshared + RefusedDeletions.findings(among: backups)
                + SharedFolder.findings(of: cluster) + HiddenBackups.findings(among: backups)
                + PlainBackups.findings(of: cluster)
                + EndedBackups.findings(of: cluster, report) + ofCopies + ofMaps.all
        )
    }

    private func finished(_ backup: EtcdBackup) -> Timestamp {
        backup.status.completionTime ?? backup.metadata.creationTimestamp ?? Timestamp(secondsSinceEpoch: 0)
    }

    /// Whether the next backup is late by half an interval (5 minutes with a cron schedule), but at least one minute.
    ///
    /// The delay leaves time for a backup that is still running. A cluster that does not serve yet, such as the
    /// destination of a migration, misses no backup.
    private func isOverdue(_ cluster: EtcdCluster, _ report: BackupReport, _ backups: [EtcdBackup]) -> Bool {
        guard report.isScheduled, let policy = cluster.spec.backup, !cluster.status.isFollowing,
            ![.pending, .creating, .restoring].contains(cluster.status.phase)
        else { return false }
        let grace = max((policy.interval ?? .seconds(600)) / 2, .seconds(60))
        if policy.log == nil, excessLoss(of: cluster, backups) != nil { return true }
        if let next = report.nextTime { return now > next + grace }
        guard let interval = policy.interval, let start = report.time ?? cluster.metadata.creationTimestamp else {
            return false
        }
        return now > start + interval + grace
    }

    /// The age of the latest state that can be restored, if it is above what the policy allows.
    ///
    /// It needs no condition, because a controller with a full disk stores none.
    private func excessLoss(of cluster: EtcdCluster, _ backups: [EtcdBackup]) -> Duration? {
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

    private func logFinding(of cluster: EtcdCluster, _ backups: [EtcdBackup]) -> Finding? {
        let logged: Condition? = cluster.status.conditions[.logged]
        var cause: String? = logged?.status == .false ? logged?.message : nil
        var since: Timestamp? = logged?.lastTransitionTime
        // The condition has its figures before the error, which lists would cut off.
        if let error = cluster.status.backup?.log?.message, !error.isEmpty, cause != nil, logged?.reason == "LogBehind"
        {
            cause = error
        }
        if cause == nil, let allowed = cluster.spec.backup?.log?.longestLag, let loss = excessLoss(of: cluster, backups)
        {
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
                    + "controller makes a new backup."
            ).begun(at: since)
        }
    }

    private func lostFinding(_ backups: [EtcdBackup], of cluster: EtcdCluster) -> Finding? {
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
                + "\(cluster.metadata.command("backup \(cluster.metadata.name)")), then "
                + "\(cluster.metadata.command("delete eb \(newest.metadata.name)"))."
        ).begun(at: lost.compactMap { $0.status.conditions[.stored]?.lastTransitionTime }.min())
    }

    /// Reports backups that cannot be read, because their key is missing.
    private func keyFinding(_ backups: [EtcdBackup], of cluster: EtcdCluster) -> Finding? {
        let locked = backups.filter {
            $0.status.phase == .succeeded && $0.status.conditions[.stored]?.reason == "KeyMissing"
        }.sorted { $1.isOlder(than: $0) }
        guard let newest = locked.first, let condition = newest.status.conditions[.stored] else { return nil }
        let which =
            locked.count == 1
            ? "backup \(newest.metadata.name) cannot be read"
            : "\(locked.count) backups cannot be read; the newest is \(newest.metadata.name)"
        let secret = newest.status.encryption?.secretRef.name ?? "backup-keys"
        var finding = Finding(
            .backupKeyMissing, .critical, "\(which): \(condition.message)",
            remedy: "Add the missing key from your copy of the Secret: run "
                + "\(cluster.metadata.command("edit secret \(secret)")). If no copy exists, run "
                + "\(cluster.metadata.command("backup \(cluster.metadata.name)")) to make a new backup.")
        finding.since = condition.lastTransitionTime
        return finding
    }

    /// Warns that the newest backup may hold wrong data, because members differed when it was taken.
    private func doubtFinding(
        _ backups: [EtcdBackup], _ report: BackupReport, of cluster: EtcdCluster
    ) -> Finding? {
        guard let newest = backups.first(where: { $0.metadata.name == report.name }), newest.isInDoubt else {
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
                + "consistency inspection. Then run \(cluster.metadata.command("backup \(cluster.metadata.name)")).")
    }

    private func findings(
        _ cluster: EtcdCluster, _ report: BackupReport, _ backups: [EtcdBackup]
    ) -> [Finding] {
        var findings: [Finding] = []
        var makeBackup: ShellCommand { cluster.metadata.command("backup \(cluster.metadata.name)") }
        if report.isOverdue {
            let last = report.age.map { "the newest good backup is \($0.ageText) old" } ?? "no good backup exists yet"
            findings.append(
                Finding(
                    .backupOverdue, .warning, "the scheduled backup is overdue; \(last)",
                    remedy: "Run \(makeBackup) to make a backup now. If it fails, the command shows the error."))
        }
        if let behind = logFinding(of: cluster, backups) { findings.append(behind) }
        if let lost = lostFinding(backups, of: cluster) { findings.append(lost) }
        if let missing = keyFinding(backups, of: cluster) { findings.append(missing) }
        if let files = NodeFileFinding.finding(of: cluster, newest: report.name, among: backups) {
            findings.append(files)
        }
        findings += NodeFindings(cluster: cluster, now: now).all
        if let doubt = doubtFinding(backups, report, of: cluster) { findings.append(doubt) }
        let firstFailure: Timestamp? = backups.filter { $0.status.phase == .failed }.map(finished)
            .filter { $0 >= report.time ?? $0 }.min()
        if let status = cluster.status.backup, status.failures > 0 {
            let count = status.failures == 1 ? "the last backup" : "the last \(status.failures) backups"
            let reason = status.lastError.isEmpty ? "" : ": \(status.lastError)"
            findings.append(
                Finding(
                    .backupFailing, .warning, "\(count) failed\(reason)",
                    remedy: "Fix the reported error, then run \(makeBackup). "
                        + "\(cluster.metadata.command("get eb")) lists the failed backups."
                ).begun(at: firstFailure))
            return findings
        }
        let last = backups.filter { [.succeeded, .failed].contains($0.status.phase) }
            .max { finished($0) < finished($1) }
        if let last, last.status.phase == .failed, report.time.map({ finished(last) > $0 }) ?? true {
            findings.append(
                Finding(
                    .backupFailed, .warning, "backup \(last.metadata.name) failed: \(last.status.message)",
                    remedy: "Fix the reported error, then run \(makeBackup)."
                ).begun(at: firstFailure))
        }
        return findings
    }
}

extension Finding {
    fileprivate func begun(at time: Timestamp?) -> Finding {
        var finding: Finding = self
        finding.since = time?.wholeSeconds
        return finding
    }
}

extension BackupReport {
    /// Adds the spans before the present one, and the gaps; without a change log, those between backups are no news.
    fileprivate mutating func show(_ map: RestoreMapStatus) {
        earlierSpans = map.spans.dropLast(loggedFrom == nil ? 0 : 1).compactMap { span in
            var span: RestoreSpan = span
            // Retention may have removed a backup since the check.
            span.from = max(span.from, recoverableFrom ?? span.from)
            return span.from < span.to ? span : nil
        }
        gaps = map.gaps.filter { gap in
            gap.cause.isHarm || gap.cause == .newerVersion || earlierSpans.contains { $0.to <= gap.from ?? $0.from }
        }
    }
}
