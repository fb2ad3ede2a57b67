public import Model

/// Until when object lock protects the states of a cluster.
///
/// A state needs the last backup before it and the changes since then, whose locks end later than that of the backup.
public struct LockReport: Structure {
    public var from: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var until: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var newestUntil: Timestamp = Timestamp(secondsSinceEpoch: 0)

    public init() {}

    /// Reads the newest good backups, back to the first without a lock; nil if the newest has none.
    init?(of backups: [EtcdBackup], at now: Timestamp) {
        guard backups.contains(where: { $0.status.lockedUntil != nil }) else { return nil }
        // A backup on request can be in a storage of its own, which has no change log.
        let good: [EtcdBackup] = backups.filter {
            $0.status.phase == .succeeded
                && ($0.spec.storage == nil || $0.metadata.labels[EtcdBackup.scheduledLabel] == "true")
        }
        let locked: [EtcdBackup] = Array(
            good.sorted { $1.isOlder(than: $0) }.prefix { now < $0.status.lockedUntil ?? now })
        let ends: [Timestamp] = locked.compactMap(\.status.lockedUntil)
        guard let oldest = locked.last, let first = ends.min(), let newest = ends.first else { return nil }
        (from, until, newestUntil) = (oldest.finishTime, first, newest)
    }

    public static let fields: [Field<LockReport>] = [
        Field("from", \.from, "The time from which all stored states are protected.", required: true),
        Field("until", \.until, "Until when all these states are protected.", required: true),
        Field(
            "newestUntil", \.newestUntil, "Until when the states since the newest backup are protected.", required: true
        ),
    ]
}
