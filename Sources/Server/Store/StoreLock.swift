import Glibc
import System

/// An exclusive lock on a data directory: only one process uses it at a time.
///
/// The lock is on a file beside the store. The file holds the process number of the owner, for error messages; it stays
/// after the lock is released.
final class StoreLock {
    private let lock: FileLock

    /// Takes the lock.
    ///
    /// - Throws: ``StoreError/locked(path:holder:)`` when another process, or another store of this process, has the
    ///   lock.
    init(_ options: StoreOptions) throws(StoreError) {
        let path = "\(options.directory)/store.lock"
        do throws(SystemError) {
            lock = try FileLock(path)
        } catch {
            guard error.code == EWOULDBLOCK else { throw .unavailable(path: path, reason: error.reason) }
            let line = (try? File.read(path, upTo: 32))?.prefix { $0 != UInt8(ascii: "\n") } ?? []
            throw .locked(path: options.path, holder: Int32(String(decoding: line, as: UTF8.self)))
        }
        // The number is only for error messages, so a failed write on a full disk does not stop the controller's start.
        ftruncate(lock.descriptor, 0)
        try? File.write(Array("\(getpid())\n".utf8), to: lock.descriptor, path, at: 0)
    }
}
