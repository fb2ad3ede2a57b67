import Archive
import Model

typealias Revisions = StorageContents.Segment

/// The backups and the segments of one incarnation; it says which revisions they have, and reads nothing.
struct PastCatalog: Sendable {
    /// The usable backups, oldest first.
    let backups: [BackupManifest]
    let index: SegmentIndex
    /// The segments, in order.
    let segments: [LogSegmentName]
    private let map: RestoreMap

    /// Creates the catalog; `unusable` backups still show where a history ends.
    init(backups: [BackupManifest], unusable: [BackupManifest] = [], index: SegmentIndex = SegmentIndex()) {
        self.backups = backups.sorted { $0.isEarlier(than: $1) }
        self.index = index
        segments = index.names
        map = RestoreMap(StorageContents(backups + unusable, segments: segments))
    }

    /// The highest stored revision.
    var end: Int64 { (backups.map(\.content.revision) + segments.map(\.through)).max() ?? 0 }

    /// The highest revision without the backups after a time, which may have overtaken the log; it begins at the first one.
    func end(settledAt time: Timestamp) -> Int64 {
        let settled: [BackupManifest] = Array(backups.prefix(1)) + backups.filter { $0.finished <= time }
        return (settled.map(\.content.revision) + segments.map(\.through)).max() ?? 0
    }

    /// The revision up to which two histories share the storage, because the data was replaced by an older state.
    var usedTwice: Int64 { backups.map { max($0.replaced?.log ?? 0, $0.replaced?.backups ?? 0) }.max() ?? 0 }

    /// The revisions that a backup and the log after it give; a backup also has the versions that were not compacted.
    func revisions(from backup: BackupManifest) -> Revisions {
        let own = backup.content.revision
        let first: Int64 = backup.replaced == nil ? max(backup.content.compactRevision ?? 1, 1) : own
        return Revisions(after: min(first, own) - 1, through: map.reach(behind: backup.name) ?? own)
    }

    /// Whether the data was replaced by an older state after one backup and up to another.
    ///
    /// Only the first backups after a replacement record it, so all backups in between count.
    func isReplaced(after first: BackupManifest, through last: BackupManifest) -> Bool {
        backups.contains {
            $0.replaced != nil && $0.replaced != first.replaced && first.isEarlier(than: $0)
                && !last.isEarlier(than: $0)
        }
    }

    /// A later backup in which a revision is not compacted yet, from which it can be read but not restored; nil if none.
    ///
    /// A backup in doubt is the last choice.
    func holder(of revision: Int64) -> BackupManifest? {
        let later: [BackupManifest] = backups.filter {
            $0.content.revision > revision && revisions(from: $0).contains(revision)
        }
        return later.first(where: \.doubt.isEmpty) ?? later.first
    }

    /// The stored revisions for people, such as "revisions 5 to 90, 120".
    var coverage: String { Revisions.text(of: Revisions.runs(of: backups.map(revisions(from:)))) }
}
