import Glibc
import System

/// The system calls for the recorded changes, with the path in every error.
enum SpoolFile {
    /// Opens a file, or throws the error of the system.
    static func open(_ path: String, _ flags: Int32) throws(ReplicationError) -> Int32 {
        let descriptor = Glibc.open(path, flags | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw failure(path, "it cannot be opened") }
        return descriptor
    }

    static func write(_ bytes: [UInt8], to descriptor: Int32, at offset: Int, path: String) throws(ReplicationError) {
        do { try File.write(bytes, to: descriptor, path, at: offset) } catch {
            throw failure(path, "it cannot be written", error.code)
        }
    }

    /// Reads bytes at an offset.
    ///
    /// The result is shorter than the buffer only at the end of the file.
    static func read(
        _ descriptor: Int32, into buffer: UnsafeMutableRawBufferPointer, at offset: Int, path: String
    ) throws(ReplicationError) -> Int {
        do { return try File.read(descriptor, path, into: buffer, at: offset) } catch {
            throw failure(path, "it cannot be read", error.code)
        }
    }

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

    static func size(of descriptor: Int32) -> Int { Int(max(lseek(descriptor, 0, SEEK_END), 0)) }

    /// The names in a directory that end with `suffix`, sorted.
    static func names(in directory: String, suffix: String) throws(ReplicationError) -> [String] {
        do { return try File.entries(of: directory).filter { $0.hasSuffix(suffix) }.sorted() } catch {
            throw failure(directory, "it cannot be read", error.code)
        }
    }

    /// Replaces a small file atomically, so that readers see either the old or the new text.
    static func replace(_ path: String, with text: String) throws(ReplicationError) {
        do { try File.write(Array(text.utf8), through: path + ".new", to: path) } catch {
            switch error.call {
            case "open": throw failure(error.path, "it cannot be opened", error.code)
            case "write": throw failure(error.path, "it cannot be written", error.code)
            default: throw failure(path, "it cannot be replaced", error.code)
            }
        }
    }

    /// The text of a small file; nil if it does not exist.
    static func text(of path: String) throws(ReplicationError) -> String? {
        do { return try File.read(path, upTo: 4096).map { String(decoding: $0, as: UTF8.self) } } catch {
            throw failure(path, "it cannot be read", error.code)
        }
    }

    /// The error of a system call that just failed.
    static func failure(_ path: String, _ what: String, _ code: Int32 = errno) -> ReplicationError {
        ReplicationError(
            .spool, path, "\(what) (\(SystemError.text(code)))",
            remedy: "check the free space, the permissions and the health of the disk")
    }
}
