import Glibc
import System

/// The size and free space of a file system.
public struct FileSystemSpace: Sendable, Equatable {
    /// The directory, as messages name it.
    public var directory: String
    /// The free space for this user in bytes.
    public var available: Int
    /// The size of the file system in bytes.
    public var total: Int

    /// Reads the space of the file system that contains `path`.
    ///
    /// If `path` does not exist, its nearest parent is used.
    public static func at(_ path: String) throws(NodeError) -> FileSystemSpace {
        var figures = statvfs()
        var place = path
        while statvfs(place, &figures) != 0 {
            guard errno == ENOENT, place != "/" else { throw NodeError.failed("statvfs", place) }
            place = LocalFiles.parent(place)
        }
        let block = Int(figures.f_frsize)
        return FileSystemSpace(
            directory: path, available: Int(figures.f_bavail) * block, total: Int(figures.f_blocks) * block)
    }

    /// The space for the first start of a member in bytes.
    ///
    /// etcd preallocates two segments of the write-ahead log with 64 MB each; 123 MB were measured.
    static let firstStart = memberOverhead

    /// The space that a member needs in addition to its database, in bytes.
    public static let memberOverhead = 130 << 20
}
