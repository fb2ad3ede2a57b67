/// Finds the storage of an earlier state, after the backups of a cluster have moved to another one.
package enum PastStorage {
    /// The last good backup before a time or a revision, or the oldest one; nil for any other point.
    package static func base(of point: PastPoint, among backups: [EtcdBackup]) -> EtcdBackup? {
        guard point.backup == nil, point.time != nil || point.revision != nil else { return nil }
        let good = backups.filter { $0.status.phase == .succeeded }.sorted { $0.isOlder(than: $1) }
        let earlier = good.last { backup in
            point.time.map { backup.finishTime <= $0 } ?? (backup.heldRevision <= point.revision ?? 0)
        }
        return earlier ?? good.first
    }

    /// The base of a point, if it is scheduled and is in another storage than the newest scheduled backup.
    ///
    /// In the `present` storage of the change log, a backup on request counts as scheduled, because the log continues it.
    package static func formerBase(of point: PastPoint, among backups: [EtcdBackup], logIn present: BackupStorageSpec?)
        -> EtcdBackup?
    {
        let scheduled = backups.filter {
            $0.status.phase == .succeeded
                && ($0.metadata.labels[EtcdBackup.scheduledLabel] == "true" || $0.status.storage == present)
        }
        // A backup on request can be in a storage of its own, which has no change log.
        guard let base = base(of: point, among: scheduled),
            let newest = scheduled.max(by: { $0.isOlder(than: $1) }), place(of: base) != place(of: newest)
        else { return nil }
        return base
    }

    /// What distinguishes storages; their credentials can change.
    private static func place(of backup: EtcdBackup) -> [String?] {
        let storage = backup.status.storage
        return [
            storage?.path, storage?.s3?.endpoint, storage?.s3?.bucket, storage?.s3?.prefix, storage?.rclone?.remote,
            storage?.rclone?.path,
        ]
    }
}
