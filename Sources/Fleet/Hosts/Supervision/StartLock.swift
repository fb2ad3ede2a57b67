import Glibc
import System

/// The lock for starting or moving a member.
///
/// Only one process can hold it; the kernel releases it if that process ends.
final class StartLock: Sendable {
    private let lock: FileLock

    /// Takes the lock of `directory`, which must exist.
    ///
    /// - Throws: `locked` if another process holds the lock. The call does not wait.
    init(_ directory: MemberDirectory) throws(NodeError) {
        let path = directory.lockPath
        do throws(SystemError) {
            lock = try FileLock(path)
        } catch {
            throw error.code == EWOULDBLOCK ? .locked(directory: directory.path) : NodeError(error)
        }
        // If the home was moved between open and flock, this lock belongs to the moved home.
        guard File.isSame(lock.descriptor, path) else { throw .locked(directory: directory.path) }
    }
}
