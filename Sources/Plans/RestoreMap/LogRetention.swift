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
    }

    /// The revision of the last backup before the retention, or of the next one if that is more than twice as old.
    ///
    /// While this backup cannot be used, the `former` beginning stays.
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
            let base: Backup = now - last.finished > retention * 2 ? sorted.dropFirst(old.count).first ?? last : last
            if base.isUsable { starts.append(base.revision) }
        }
        return starts.filter { $0 > oldest.revision }.max()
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
