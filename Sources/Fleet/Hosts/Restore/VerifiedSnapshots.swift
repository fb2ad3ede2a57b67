internal import Archive
internal import Etcd
import Glibc
import Synchronization
internal import Threads

/// The staged snapshots whose SHA-256 this process has verified, and which have not changed since.
///
/// Nothing is stored: staged files are not flushed, so after a restart the restore tool must verify them again.
final class VerifiedSnapshots: Sendable {
    /// How a verified snapshot becomes the database of a member.
    enum Use {
        /// The file itself is taken. If the restore fails afterwards, the backup is fetched again.
        case move
        /// The file stays.
        case copy
    }

    /// What changes when a file is replaced or written.
    private struct Stamp: Equatable {
        let numbers: [Int]

        init?(_ path: String) {
            var status = stat()
            guard stat(path, &status) == 0 else { return nil }
            numbers = [
                Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec,
            ]
        }
    }

    private let files: Mutex<[String: (stamp: Stamp, isBackup: Bool, summary: DatabaseSummary?)]> = Mutex([:])

    /// Notes that a file was just verified; a backup can be fetched again.
    func note(_ path: String, isBackup: Bool, summary: DatabaseSummary? = nil) {
        files.withLock { $0[path] = Stamp(path).map { ($0, isBackup, summary) } }
    }

    /// What the verification has read from a file; nil if that was not noted, or if the file has changed.
    private func summary(of path: String) -> DatabaseSummary? {
        files.withLock { $0[path] }.flatMap { $0.stamp == Stamp(path) ? $0.summary : nil }
    }

    /// The figures that members will have if the changes only raise the revision; nil if the file must be rewritten.
    func deferredRaise(_ changes: SnapshotChanges, of path: String) async throws -> SnapshotFigures? {
        guard changes.defersRaise == true, changes.revisionBump > 0 else { return nil }
        let known: DatabaseSummary? = summary(of: path)
        return try await BlockingTask.run {
            do throws(DatabaseError) {
                let file: DatabaseFile = try DatabaseFile(path: path)
                guard try BucketList(of: file).latestRevision() == changes.revision else { return nil }
                let summary: DatabaseSummary = if let known { known } else { try file.summary() }
                return try summary.raised(by: changes.revisionBump, in: file).map(SnapshotFigures.init)
            } catch {
                // The replay reads the same file, and reports what is wrong with it.
                return nil
            }
        }
    }

    func forget(_ path: String) { files.withLock { $0[path] = nil } }

    /// What may be done with a file; nil if it must be verified first.
    func use(of path: String, isNeededElsewhere: Bool) -> Use? {
        guard let known = files.withLock({ $0[path] }), known.stamp == Stamp(path) else { return nil }
        return known.isBackup && !isNeededElsewhere ? .move : .copy
    }
}
