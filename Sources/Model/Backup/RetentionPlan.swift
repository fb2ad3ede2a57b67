/// The properties of a backup that retention needs.
public protocol Retainable: Sendable, Equatable {
    /// The name, which orders backups that are otherwise equal.
    var name: String { get }
    var finishTime: Timestamp { get }
    /// The finish time with the fraction of its second, which orders backups of one second and one revision.
    var exactFinishTime: Timestamp { get }
    /// The latest revision in the backup.
    var heldRevision: Int64 { get }
    var isInDoubt: Bool { get }
}

extension Retainable {
    public var exactFinishTime: Timestamp { finishTime }

    /// Whether this backup was finished before another, or at the same time with a lower revision.
    public func isOlder(than other: Self) -> Bool {
        (finishTime, heldRevision, exactFinishTime, name)
            < (other.finishTime, other.heldRevision, other.exactFinishTime, other.name)
    }
}

extension EtcdBackup: Retainable {
    public var name: String { metadata.name }
    /// When the backup was finished, from its manifest.
    public var finishTime: Timestamp { status.completionTime ?? Timestamp(secondsSinceEpoch: 0) }
    public var exactFinishTime: Timestamp { status.exactCompletionTime ?? finishTime }
    /// The latest revision in the backup.
    ///
    /// A missing revision counts as the lowest.
    public var heldRevision: Int64 { status.revision ?? 0 }
}

/// Decides which backups are kept and which are deleted, from their figures alone.
///
/// Backups are ordered by finish time and then by revision, both as numbers. Names are ignored. Three backups are never
/// deleted: the newest one; the one with the highest revision, which differs if a clock was set back; and the newest
/// one without doubt about its data, because members may differ for weeks. A backup from the future was made before the
/// clock was set back, and counts as the oldest. Otherwise each new backup would be deleted until that time.
public struct RetentionPlan<Backup: Retainable>: Sendable, Equatable {
    public enum Reason: Sendable, Hashable, CustomStringConvertible {
        case newest
        /// It is one of the newest backups that the policy keeps.
        case keepLast
        /// It is the last backup of an hour, day, week, month or year that the policy keeps.
        case last(RetentionPeriod)
        case highestRevision
        /// It is the newest backup without doubt about its data.
        case newestUndoubted
        /// Its time is in the future, perhaps because the present clock is wrong.
        case future

        public var description: String {
            switch self {
            case .newest: "the newest"
            case .keepLast: "one of the newest"
            case .last(let period): "the last of its \(period.rawValue)"
            case .highestRevision: "the highest revision"
            case .newestUndoubted: "the newest that is not in doubt"
            case .future: "its time is in the future"
            }
        }
    }

    public struct Kept: Sendable, Equatable {
        public let backup: Backup
        /// All reasons, the most important first.
        public let reasons: [Reason]
    }

    /// The kept backups, newest first.
    public let kept: [Kept]
    /// The backups to delete, oldest first, so that an interruption keeps the newer ones.
    public let removed: [Backup]

    /// Creates the plan for complete and valid backups, which may be in any order.
    public init(of backups: [Backup], policy: RetentionPolicy, at now: Timestamp = .now) {
        // Clocks of several machines differ a little.
        let latestTime = now + .seconds(60)
        func time(_ backup: Backup) -> Timestamp {
            backup.finishTime > latestTime ? Timestamp(secondsSinceEpoch: 0) : backup.finishTime
        }
        func rank(_ backup: Backup) -> (Timestamp, Int64) { (time(backup), backup.heldRevision) }
        let newestFirst = backups.sorted { rank($0) == rank($1) ? $1.isOlder(than: $0) : rank($1) < rank($0) }
        let highestRevision = newestFirst.map(\.heldRevision).max()
        let highest = newestFirst.firstIndex { $0.heldRevision == highestRevision }
        let undoubted = newestFirst.firstIndex { !$0.isInDoubt }
        var open = policy.periods
        var latest: [RetentionPeriod: Int64] = [:]
        var kept: [Kept] = []
        var removed: [Backup] = []
        for (index, backup) in newestFirst.enumerated() {
            var reasons: [Reason] = index == 0 ? [.newest] : []
            if index < policy.keepLast { reasons.append(.keepLast) }
            for period in RetentionPeriod.allCases {
                let number = period.number(of: time(backup))
                guard let count = open[period], count > 0, latest[period] != number else { continue }
                latest[period] = number
                open[period] = count - 1
                reasons.append(.last(period))
            }
            if index == highest, index > 0 { reasons.append(.highestRevision) }
            if index == undoubted, index > 0 { reasons.append(.newestUndoubted) }
            if reasons.isEmpty, backup.finishTime > latestTime { reasons.append(.future) }
            if reasons.isEmpty {
                removed.append(backup)
            } else {
                kept.append(Kept(backup: backup, reasons: reasons))
            }
        }
        self.kept = kept
        self.removed = removed.reversed()
    }
}
