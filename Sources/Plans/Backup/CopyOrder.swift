package import Model

/// From where to where the objects of one incarnation are copied.
package struct CopyRoute: Sendable, Equatable {
    package let name: String
    /// The first storage, with all defaults.
    package let source: BackupStorageSpec
    package let target: BackupStorageSpec
    package let incarnation: String
}

extension CopyRoute {
    /// The way on which another storage fills the holes of the one with this map.
    package init(from donor: BackupStorageSpec, to map: RestoreMapStatus) {
        self.init(name: map.copy, source: donor, target: map.storage, incarnation: map.incarnation)
    }
}

/// What one ``CopyRound`` is to do.
package struct CopyOrder: Sendable, Equatable {
    package let route: CopyRoute
    let time: Timestamp
    var retention: BackupRetention = BackupRetention()
    /// The good backups in the first storage, newest first.
    package var offered: [StoredBackup] = []
    /// The backups to which retention does not apply.
    var exempt: Set<String> = []
    /// The backup that was verified recently; nil asks for a verification of the newest backup and its change log.
    var trusted: String?
    /// The damage that earlier rounds have found, which a listing may not show.
    var damaged: [String: String] = [:]
    /// The backups that the map of the copy shows to be unusable.
    var unknown: Set<String> = []
    var removes: Bool = true
    /// The revision up to which the log is beyond its own retention.
    var logStart: Int64 = 0
}

/// The order to copy the newest part of a change log.
package struct LogCopyOrder: Sendable, Equatable {
    package let route: CopyRoute
    /// The revision up to which the log is copied already.
    package let after: Int64
    /// The last revision in the first storage.
    package let through: Int64
    /// The time up to which the first storage has all changes.
    let time: Timestamp

    /// The order for the changes that a recorder has stored since this one; nil if there are none.
    package func successor(upTo progress: ChangeLogPlan.Progress) -> LogCopyOrder? {
        guard progress.revision > through else { return nil }
        return LogCopyOrder(route: route, after: through, through: progress.revision, time: progress.time.wholeSeconds)
    }

    /// This order together with all its successors up to one.
    package func extended(to last: LogCopyOrder) -> LogCopyOrder {
        LogCopyOrder(route: route, after: after, through: last.through, time: last.time)
    }
}

/// The result of a job of a copy.
package enum CopyResult: Sendable {
    case round(CopyRound)
    /// The revisions in each copied segment, and whether these are all that the first storage had.
    case log(LogCopyOrder, segments: [ClosedRange<Int64>], isComplete: Bool)
}

/// The two jobs of a copy, so that a large backup does not delay the change log.
package enum CopyJob: Sendable, Hashable {
    case round(copy: String)
    case log(copy: String)

    /// The name on the board.
    package var name: String {
        switch self {
        case .round(let copy): "copy \(copy)"
        case .log(let copy): "change log of copy \(copy)"
        }
    }
}
