import Glibc
import System

/// The disk of the recorded changes.
enum SpoolDisk {
    /// How many bytes of a disk stay free for the store and the members that share it.
    static func reserve(ofDisk size: Int) -> Int { min(size / 20, 1 << 30) }

    /// Fails if so many more bytes would use the reserve; a disk that shows no figures fails at the write.
    static func requireRoom(for byteCount: Int, in directory: String) throws(ReplicationError) {
        var figures: statvfs = statvfs()
        guard statvfs(directory, &figures) == 0, figures.f_blocks > 0 else { return }
        let kept: Int = reserve(ofDisk: Int(clamping: figures.f_blocks &* figures.f_frsize))
        guard Int(clamping: figures.f_bavail &* figures.f_frsize) - byteCount < kept else { return }
        throw ReplicationError(
            .spool, directory, "its disk is full, except for \(kept >> 20) MiB that stay free for other files",
            remedy: "free some space on that disk")
    }
}

/// File operations for the recorded changes.
typealias SpoolFiles = Files<ReplicationError>

extension ReplicationError: SystemFailure {
    static func system(call: String, path: String, code: Int32) -> ReplicationError {
        let problem: String =
            switch call {
            case "open": "it cannot be opened"
            case "read", "opendir", "readdir": "it cannot be read"
            case "write": "it cannot be written"
            case "mkdir": "it cannot be created"
            case "unlink": "it cannot be deleted"
            case "ftruncate": "its incomplete end cannot be removed"
            default: "it cannot be replaced"
            }
        return ReplicationError(
            .spool, path, "\(problem) (\(SystemError.text(code, at: path)))",
            remedy: "check the free space, the permissions and the health of the disk")
    }
}
