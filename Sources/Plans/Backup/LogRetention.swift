package import Model

/// Decides where a change log with a retention of its own begins.
///
/// The map of a storage first stops promising the earlier part, and notes its end. Only then is that part removed, so no
/// check takes it for a loss.
package enum LogRetention {
    struct Backup {
        let revision: Int64
        let finished: Timestamp
        let isUsable: Bool
        /// Whether `keepLast`, `hourly` or `daily` keeps it, unlike a monthly backup or one on request.
        var isRecent: Bool = false
    }

    /// The revision of the last backup before the retention.
    ///
    /// If the recent backups do not reach so far, a backup of more than twice that age would keep the log without end. The
    /// log then begins at the next one, as it would without that backup. While the chosen backup cannot be used,
    /// the `former` beginning stays.
    ///
    /// - Returns: nil if the log is kept from the oldest backup on.
    static func start(among backups: [Backup], keeping retention: Duration, former: Int64?, at now: Timestamp) -> Int64?
    {
        // Revisions decide, because the clock may have been set back.
        let sorted: [Backup] = backups.sorted { ($0.revision, $0.finished) < ($1.revision, $1.finished) }
        guard let oldest = sorted.first, let newest = sorted.last else { return nil }
        var starts: [Int64] = [former].compactMap(\.self).filter { $0 <= newest.revision }
        let old: [Backup] = Array(sorted.prefix { now - $0.finished >= retention })
        if let last = old.last {
            let isTooOld: Bool = now - last.finished > retention * 2 && !old.contains(where: \.isRecent)
            let base: Backup = isTooOld ? sorted.dropFirst(old.count).first ?? last : last
            if base.isUsable { starts.append(base.revision) }
        }
        return starts.filter { $0 > oldest.revision }.max()
    }

    /// The names of the scheduled backups that `keepLast`, `hourly` or `daily` keeps.
    static func recent(among scheduled: [StorageContents.Backup], by retention: BackupRetention, at now: Timestamp)
        -> Set<String>
    {
        let figures: [StoredBackup] = scheduled.map { backup in
            var stored: StoredBackup = StoredBackup()
            (stored.name, stored.heldRevision, stored.finishTime) = (backup.name, backup.revision, backup.finished)
            return stored
        }
        let policy: RetentionPolicy = RetentionPolicy(
            keepLast: retention.keepLast, periods: [.hour: retention.hourly, .day: retention.daily])
        return Set(RetentionPlan(of: figures, policy: policy, at: now).kept.map(\.backup.name))
    }

    /// The revision up to which the log in a storage may be removed; nil until a check has applied the present retention.
    package static func start(in storage: BackupStorageSpec, of cluster: EtcdCluster) -> Int64? {
        guard let checks = cluster.restoreMap(of: storage, incarnation: cluster.acceptedIncarnation)?.checks,
            checks.logRetention == cluster.spec.backup?.log?.retention
        else { return nil }
        return checks.logStart
    }
}

extension StorageContents {
    /// Leaves out the change log up to a revision.
    mutating func dropLog(through start: Int64) {
        segments = segments.filter { $0.through > start }.map {
            Segment(after: max($0.after, start), through: $0.through)
        }
        faults.removeAll { $0.backup.isEmpty && $0.throughRevision <= start }
        for index in faults.indices where faults[index].backup.isEmpty {
            faults[index].afterRevision = max(faults[index].afterRevision, start)
        }
        // These times were read in the segments.
        completeTimes = completeTimes.filter { $0.key >= start }
    }
}
