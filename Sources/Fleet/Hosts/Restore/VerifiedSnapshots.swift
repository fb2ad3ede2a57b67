internal import Archive
internal import Etcd
import Synchronization
internal import Threads

/// The staged snapshots whose SHA-256 this process has verified, and which have not changed since.
///
/// Nothing is stored: staged files are not flushed, so after a restart they must be verified again.
final class VerifiedSnapshots: Sendable {
    /// How a verified snapshot becomes the database of a member.
    enum Use {
        /// The file itself is taken. If the restore fails afterwards, the backup is fetched again.
        case move
        /// The file stays.
        case copy
    }

    private let files: Mutex<[String: (stamp: FileStamp, isBackup: Bool, summary: DatabaseSummary?)]> = Mutex([:])

    /// Notes that a file was just verified; a backup can be fetched again.
    func note(_ path: String, isBackup: Bool, summary: DatabaseSummary? = nil) {
        files.withLock { $0[path] = FileStamp(path).map { ($0, isBackup, summary) } }
    }

    /// What was noted about a file; nil if it has changed since.
    private func noted(_ path: String) -> (isBackup: Bool, summary: DatabaseSummary?)? {
        files.withLock { $0[path] }.flatMap { $0.stamp == FileStamp(path) ? ($0.isBackup, $0.summary) : nil }
    }

    /// The figures of a file; nil if they were not noted, or if it has changed since.
    func summary(of path: String) -> DatabaseSummary? { noted(path)?.summary }

    /// The figures that members will have if the changes only raise the revision; nil if the file must be rewritten.
    func deferredRaise(_ changes: SnapshotChanges, of path: String) async throws -> SnapshotFigures? {
        guard changes.revisionBump > 0, changes.rights == nil else { return nil }
        let known: DatabaseSummary? = summary(of: path)
        let fitting: DatabaseFitting = DatabaseFitting(
            bump: changes.revisionBump, quota: changes.quota.map(DatabaseQuota.init))
        return try await BlockingTask.run {
            do throws(DatabaseError) {
                let file: DatabaseFile = try DatabaseFile(path: path)
                guard try BucketList(of: file).latestRevision() == changes.revision else { return nil }
                let summary: DatabaseSummary = if let known { known } else { try file.summary() }
                return try fitting.marked(summary, in: file).map(SnapshotFigures.init)
            } catch {
                // The replay reads the same file, and reports what is wrong with it.
                return nil
            }
        }
    }

    func forget(_ path: String) { files.withLock { $0[path] = nil } }

    /// What may be done with a file; nil if it must be verified first.
    func use(of path: String, isNeededElsewhere: Bool) -> Use? {
        noted(path).map { $0.isBackup && !isNeededElsewhere ? .move : .copy }
    }
}
