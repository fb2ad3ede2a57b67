import Etcd
import Model

/// Checks that the segments which follow a backup are of the same cluster; give it each of them, in order.
package struct WriterTrail: Sendable {
    /// What a user must know because it could not be proven; nil if there is nothing.
    package private(set) var doubt: String?
    private var stamp: WriterStamp?
    /// The last revision of the backup and of the added segments.
    private var revision: Int64
    private var last: LogSegment?

    package init(after backup: BackupManifest) {
        stamp = backup.stamp
        revision = backup.content.revision
    }

    /// Takes the next segment; all must be read with the same selection.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if it is of another cluster.
    package mutating func add(_ segment: LogSegment) throws(ArchiveError) {
        if let stamp, let other = segment.stamp, !stamp.isRelated(to: other) {
            throw foreign(segment, "another cluster with the same ID has stored it")
        }
        if let last, let differing = segment.firstDifference(from: last) {
            throw foreign(segment, "its revision \(differing) differs from that of segment \(last.name)")
        }
        defer {
            revision = max(revision, segment.name.through)
            last = segment
        }
        guard segment.name.through > revision, !(stamp?.covers(segment.stamp, through: segment.name.through) ?? false)
        else { return }
        let isProven: Bool = segment.stamp?.covers(stamp, through: revision) ?? (stamp == nil)
        if !isProven, doubt == nil {
            doubt =
                "another record or an earlier release has stored the changes after revision \(revision), so they "
                + "may be those of another cluster with the same ID"
        }
        stamp = segment.stamp ?? stamp
    }

    private func foreign(_ segment: LogSegment, _ detail: String) -> ArchiveError {
        var error: ArchiveError = ArchiveError(
            .contradiction, "segment \(segment.name) of the change log", detail,
            remedy: "restore a backup of the wanted cluster by its name, without later changes")
        error.segment = segment.name
        return error
    }
}
