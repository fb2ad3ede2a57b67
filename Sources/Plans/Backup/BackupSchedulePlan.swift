package import Model

/// Decides when the next backup of a cluster is due: a pure function of its policy and its backups.
package struct BackupSchedulePlan: Sendable {
    /// The delays after failed backups.
    static let retries: Backoff = Backoff(first: .seconds(30), cap: .seconds(1800))
    /// The maximum age of the last successful check; after that the state of the newest backup is unknown.
    static let maximumAge: Duration = .seconds(3 * 3600)

    /// The good backups, newest first, by time and then by revision.
    package let good: [EtcdBackup]
    /// The scheduled backups that failed since the newest good one, newest first.
    let failed: [EtcdBackup]
    /// All scheduled backups that failed, newest first.
    package let everFailed: [EtcdBackup]
    /// The backups that succeeded but are missing from their storage, newest first.
    let lost: [EtcdBackup]
    package let isRunning: Bool
    /// The share of the policy's jitter that this cluster waits, from 0 to 1.
    private let share: Double

    /// Whether no backup was completed, attempted or started.
    package var hasNone: Bool { good.isEmpty && failed.isEmpty && !isRunning }

    /// Sorts the backups of one incarnation of a cluster.
    ///
    /// A completion time after `now` is ignored, because the clock was set back since then. Such a backup counts as the
    /// oldest.
    package init(_ backups: [EtcdBackup], incarnation: String, at now: Timestamp) {
        share = StableHash.share(of: incarnation)
        let own = backups.filter { $0.metadata.deletionTimestamp == nil && !$0.isWithdrawn }.map { backup in
            var backup = backup
            if backup.status.completionTime?.isAhead(of: now) ?? false { backup.status.completionTime = nil }
            return backup
        }
        let good = own.filter { $0.status.phase == .succeeded && $0.status.incarnation == incarnation }
            .sorted { $1.isOlder(than: $0) }
        self.good = good
        lost = own.filter { $0.status.phase == .lost && $0.status.incarnation == incarnation }
            .sorted { $1.isOlder(than: $0) }
        let scheduled = own.filter { $0.metadata.labels[EtcdBackup.scheduledLabel] == "true" }
        isRunning = scheduled.contains { $0.status.phase == .pending || $0.status.phase == .running }
        everFailed = scheduled.filter { $0.status.phase == .failed && $0.status.completionTime != nil }
            .sorted { $1.isOlder(than: $0) }
        failed = everFailed.filter { backup in
            guard let end = backup.status.completionTime else { return false }
            // Times are whole seconds. If both fall into the same second, the failure counts, so that it is not hidden.
            return good.first?.status.completionTime.map { end >= $0 } ?? true
        }
    }

    /// The good backup in a storage with the lowest revision, from which a change log is needed.
    ///
    /// Times do not decide, because the clock may have been set back between two backups.
    package func oldest(in place: BackupStorageSpec) -> EtcdBackup? {
        good.filter { $0.status.storage?.isSamePlace(as: place) == true && $0.status.revision != nil }
            .min { $0.status.revision ?? 0 < $1.status.revision ?? 0 }
    }

    /// When the next scheduled backup is due; nil while one is running, or if none is scheduled.
    package func due(by policy: BackupPolicy, at now: Timestamp) -> Timestamp? {
        guard !policy.suspend, !isRunning else { return nil }
        var due = now
        // The first backup starts at once, whatever the schedule, because nothing can be restored before it.
        if let last = good.first?.status.completionTime {
            if let interval = policy.interval {
                due = last + interval + delay(by: policy)
            } else if let cron = policy.schedule, let schedule = try? CronLine(cron) {
                // The delayed times count: the next one may belong to a time of the schedule before the last backup.
                let delay = delay(by: policy)
                let next = schedule.next(after: last - delay) ?? Timestamp(secondsSinceEpoch: .max / 2_000_000_000)
                due = next + delay
            }
        }
        return max(due, retry(at: due))
    }

    private func delay(by policy: BackupPolicy) -> Duration { .seconds(Int64(policy.jitter.seconds * share)) }

    /// When the next attempt may start: at once, or after the delay that follows a failure.
    package func retry(at time: Timestamp) -> Timestamp {
        guard let lastFailure = failed.first?.status.completionTime else { return time }
        return max(time, lastFailure + Self.retries.delay(afterFailures: failed.count))
    }

    /// The latest point in time that can be restored: the end of the change log, or the newest backup.
    package func recoverableTo(log: ChangeLogStatus?) -> Timestamp? {
        let backup = good.first?.status.startTime
        guard let log, log.gapTime == nil, let time = log.time,
            good.contains(where: { $0.status.storage == log.storage })
        else { return backup }
        return max(time, backup ?? time)
    }

    package func status(nextTime: Timestamp?) -> ClusterBackupStatus {
        var status = ClusterBackupStatus()
        if let newest = good.first {
            status.lastSuccessTime = newest.status.completionTime
            status.lastBackup = newest.metadata.name
            status.revision = newest.status.revision
            status.size = newest.status.size
        }
        status.kept = good.count
        status.recoverableFrom = good.last?.status.completionTime
        status.recoverableTo = recoverableTo(log: nil)
        status.nextTime = nextTime?.wholeSeconds
        status.failures = failed.count
        status.lastError = failed.first?.status.message ?? ""
        return status
    }

    /// Whether the newest good backup is as recent as the policy requires.
    package func condition(by policy: BackupPolicy, at now: Timestamp) -> Condition {
        let failure = failed.first.map { "; the last attempt failed: \($0.status.message)" } ?? ""
        guard let newest = good.first, let end = newest.status.completionTime else {
            if let lost = lost.first {
                return Condition(
                    .backupReady, .false, reason: "BackupLost",
                    message: "no good backup exists; \(lost.metadata.name) is missing from its storage or damaged: "
                        + (lost.status.conditions[.stored]?.message ?? ""))
            }
            let message = failed.isEmpty ? "no backup exists yet" : "no good backup exists\(failure)"
            return Condition(
                .backupReady, failed.isEmpty ? .unknown : .false, reason: failed.isEmpty ? "NoneYet" : "BackupFailed",
                message: message)
        }
        if let stored = newest.status.conditions[.stored], stored.reason == "KeyMissing" {
            return Condition(
                .backupReady, .false, reason: "KeyMissing",
                message: "the newest backup cannot be read: \(stored.message)")
        }
        let age = now - end
        let message = "the newest good backup holds revision \(newest.status.revision ?? 0)"
        if policy.suspend {
            return Condition(.backupReady, .unknown, reason: "Suspended", message: "backups are suspended; \(message)")
        }
        if now > policy.overdueTime(after: end) {
            let wanted =
                policy.interval.map { "every \($0.goText)" } ?? "by schedule \"\(policy.schedule ?? "")\""
            return Condition(
                .backupReady, .false, reason: "BackupOverdue",
                message: "\(message) and is \(age.ageText) old; backups are due \(wanted)\(failure)")
        }
        if let seen = newest.status.checkedTime, let stored = newest.status.conditions[.stored],
            stored.status == .unknown, now - seen > Self.maximumAge
        {
            return Condition(
                .backupReady, .unknown, reason: "StorageUnavailable",
                message: "\(message); its storage was last checked \((now - seen).ageText) ago: \(stored.message)")
        }
        if failed.isEmpty, newest.isInDoubt {
            // The backup exists, but its data may be wrong.
            return Condition(
                .backupReady, .unknown, reason: "BackupInDoubt",
                message: "\(message), \(newest.status.conditions[.consistent]?.message ?? "")")
        }
        return failed.isEmpty
            ? Condition(.backupReady, .true, reason: "BackupSucceeded", message: message)
            : Condition(.backupReady, .false, reason: "BackupFailed", message: message + failure)
    }
}
