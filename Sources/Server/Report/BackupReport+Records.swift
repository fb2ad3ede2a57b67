import Inspectors
import Model

extension BackupReport {
    /// Shows the backups of a cluster.
    init(of cluster: EtcdCluster, _ backups: [EtcdBackup], _ judge: BackupFindings, at now: Timestamp) {
        self.init()
        let status = cluster.status.backup
        isScheduled = judge.isScheduled
        nextTime = isScheduled ? status?.nextTime : nil
        kept = status?.kept ?? 0
        location = cluster.restoreMap?.storage.location ?? ""
        (name, time, revision, size) = judge.newest
        age = judge.age
        running = backups.first { $0.status.phase == .running }?.metadata.name ?? ""
        lock = LockReport(of: backups, at: now)
        isOverdue = judge.isOverdue
        isUnchecked = judge.isUnchecked
        // The span begins at the end of a backup, but only the changes up to its start are certain to be in it.
        recoverableFrom = status?.recoverableFrom.map { min($0, status?.recoverableTo ?? $0) }
        recoverableTo = status?.recoverableTo
        isLogged = status?.log?.revision != nil
        // No state before the oldest backup can be restored: the log needs a backup to start from.
        loggedFrom = status?.log?.sinceTime.map { max($0, status?.recoverableFrom ?? $0) }
        if let from = loggedFrom, let to = recoverableTo, from > to { loggedFrom = nil }
        if isUnchecked { loggedFrom = nil }
        if UnsharedBackups(of: cluster) != nil {
            // A restore to any point in time is not promised.
            (isLogged, loggedFrom) = (false, nil)
            if let time, let end = recoverableTo { recoverableTo = min(end, time) }
        } else if let map = cluster.restoreMap, !isUnchecked {
            show(map)
        }
        copies = cluster.backupCopies.sorted { $0.name < $1.name }.map { copy in
            BackupCopyReport(copy, at: now).limited(by: status?.maps.first { $0.role == .copy && $0.copy == copy.name })
        }
    }

    /// Adds the spans before the present one, and the gaps; without a change log, those between backups are no news.
    private mutating func show(_ map: RestoreMapStatus) {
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
