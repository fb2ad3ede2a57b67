extension BackupPolicy {
    /// The policy of a new Local cluster whose manifest has none.
    package static let safe: BackupPolicy? = {
        var cluster: EtcdCluster = EtcdCluster()
        cluster.protectLikeNew(without: [])
        return cluster.spec.backup
    }()

    /// The retention of a change log whose owner names none; nil if there is no log, or if it has no limit.
    ///
    /// It removes changes, so only a new log gets one, or a log whose retention has followed the backups so far.
    package func logRetention(after former: BackupPolicy?, at now: Timestamp) -> Duration? {
        guard let log else { return nil }
        let follows: Bool =
            former.map { $0.$log.isDeclined || $0.log?.retention == ChangeLogPolicy.usualRetention(under: $0, at: now) }
            ?? true
        return follows ? ChangeLogPolicy.usualRetention(under: self, at: now) : log.retention
    }

    /// The storages outside the controller's own directory, with their fields in a cluster.
    package var outsideStorages: [(field: FieldPath, storage: BackupStorageSpec)] {
        storages.filter(\.storage.isOutside)
    }
}
