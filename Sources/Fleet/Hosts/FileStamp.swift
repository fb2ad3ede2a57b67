import Glibc
import System

/// What changes when a regular file is replaced or written.
struct FileStamp: Hashable {
    /// The path without links, so that a file with two paths has one stamp.
    let path: String
    private let device: UInt
    private let inode: UInt
    private let modified: Int
    private let size: Int

    /// Reads the stamp; nil if the path leads to no regular file.
    init?(_ path: String) {
        var status: stat = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, let real = File.resolved(path) else {
            return nil
        }
        self.path = real
        device = status.st_dev
        inode = status.st_ino
        modified = status.st_mtim.tv_sec &* 1_000_000_000 &+ status.st_mtim.tv_nsec
        size = Int(status.st_size)
    }
}
