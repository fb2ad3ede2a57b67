package import Model

/// What one ``StorageCheck`` is to do.
package struct CheckOrder: Sendable, Equatable {
    /// Within this time, less the interval of the checks, all bytes of the newest backup and its log are read.
    static let day: Duration = .seconds(23 * 3600)
    /// The same for older backups and their log.
    static let week: Duration = .seconds(167 * 3600)

    /// The storage, with the result of its last check.
    package let former: RestoreMapStatus
    package let time: Timestamp
    /// The backup whose record names the storage; nil if the spec of the cluster does.
    package var owner: EtcdBackup?
    /// The digest of what the check is about.
    var state: String = ""
    /// The backups that the storage must have, by their names in it.
    var expected: Set<String> = []
    /// The backups that have passed a complete verification since the last check.
    var verified: Set<String> = []
    /// The parts of the log that are read now, whatever their turn is.
    var suspects: [StorageContents.Segment] = []
    /// The last revision that the storage has got, and the time up to which no later change followed.
    var recordedRevision: Int64?
    var recordedTime: Timestamp?
    /// The other storages, from which holes are filled.
    var donors: [BackupStorageSpec] = []
    /// Whether holes are also filled from etcd's history.
    var refills: Bool = false

    /// Whether the check asks if deleted versions pile up: each day, and in each check while they do.
    package var examinesVersions: Bool {
        former.checks.pileTime != nil || isTurn(of: "versions of \(former.incarnation)", every: Self.day)
    }

    /// The parts of the log that the check lists whatever their turn is: the suspects, and what was lost and may return.
    package var doubts: [Range<Int64>] {
        let lost: [StorageContents.Segment] = former.holes.filter(\.cause.isLoss).map {
            StorageContents.Segment(after: $0.afterRevision, through: $0.throughRevision)
        }
        return (suspects + lost).map { $0.after..<max($0.after, $0.through) }
    }

    /// Whether the check needs the time at which a segment was written.
    package func needsTime(of segment: StorageContents.Segment, written: Timestamp) -> Bool {
        segment.through == former.checks.readThrough
            || former.checkedTime.map { written > $0 - StorageCheck.clockSkew } ?? false
    }

    /// Whether a merge can follow, which needs the objects of the segments.
    package var mayMerge: Bool { MergeOrder.isPossible(in: former) }

    /// Whether it is the turn of an object to be read completely.
    ///
    /// Each name has a fixed moment in the period, so the reads are spread evenly, and no time is stored for any object.
    func isTurn(of name: String, every period: Duration) -> Bool {
        guard let last = former.checkedTime else { return false }
        let offset: Double = StableHash.share(of: name)
        func round(at time: Timestamp) -> Double {
            (Double(time.secondsSinceEpoch) / period.seconds + offset).rounded(.down)
        }
        return round(at: last) != round(at: time)
    }

    /// The same for an older backup, whose first turn comes within a week of its end, but not on its first day.
    ///
    /// Most backups are removed by then.
    func isTurn(of backup: StorageContents.Backup) -> Bool {
        guard let last = former.checkedTime else { return false }
        let first: Timestamp = backup.finished + Self.day + (Self.week - Self.day) * StableHash.share(of: backup.name)
        func round(at time: Timestamp) -> Double { ((time - first).seconds / Self.week.seconds).rounded(.down) }
        return round(at: last) != round(at: time)
    }
}

extension RestoreMapStatus {
    /// The name of its check on the board.
    package var job: String { "check of \(storage.location)" }

    /// The lost and the withdrawn parts of the log.
    var holes: [RestoreGap] { faults.filter { $0.backup.isEmpty && ($0.cause.isLoss || $0.cause == .withdrawn) } }
}
