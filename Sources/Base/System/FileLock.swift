import CPlatform
import Glibc

/// An exclusive lock on a file or directory, held as long as this object lives.
///
/// The kernel releases it when the process ends, and child processes do not inherit it.
package final class FileLock: Sendable {
    /// The open file.
    package let descriptor: Int32

    /// Opens the file and takes the lock; NFS locks only files that are open for writing.
    ///
    /// - Throws: an error with the code `EWOULDBLOCK` if another has the lock and `waiting` is false.
    package init(_ path: String, flags: Int32 = O_RDWR | O_CREAT, waiting: Bool = false) throws(SystemError) {
        // The property is set last: an initialiser that throws afterwards runs `deinit`, which would close it again.
        let opened = try File.open(path, flags)
        guard flock(opened, waiting ? LOCK_EX : LOCK_EX | LOCK_NB) == 0 else {
            defer { close(opened) }
            throw .failed("flock", path)
        }
        descriptor = opened
    }

    deinit {
        // Closing is not enough: a process that is being started has copies of all descriptors until its exec, and
        // these would keep the lock.
        flock(descriptor, LOCK_UN)
        close(descriptor)
    }
}
