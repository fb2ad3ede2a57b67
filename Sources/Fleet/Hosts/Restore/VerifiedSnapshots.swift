internal import Etcd
import Glibc
import Synchronization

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
    func summary(of path: String) -> DatabaseSummary? {
        files.withLock { $0[path] }.flatMap { $0.stamp == Stamp(path) ? $0.summary : nil }
    }

    func forget(_ path: String) { files.withLock { $0[path] = nil } }

    /// What may be done with a file; nil if it must be verified first.
    func use(of path: String, isNeededElsewhere: Bool) -> Use? {
        guard let known = files.withLock({ $0[path] }), known.stamp == Stamp(path) else { return nil }
        return known.isBackup && !isNeededElsewhere ? .move : .copy
    }
}
