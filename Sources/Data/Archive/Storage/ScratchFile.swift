import CPlatform
import Glibc
import Synchronization
import System

/// A temporary file without a name, which disappears with the process in any case.
///
/// It is never synced. Most scratch files exist for seconds, so their bytes rarely reach the disk.
package final class ScratchFile: Sendable {
    /// A file that expects more lives long enough for the kernel to write it, so it goes to the disk in portions.
    private static let largestInMemory: Int = 512 << 20

    /// A path under which this process can open the file again while this object exists.
    let path: String
    private let descriptor: Int32
    private let directory: String
    private let count = Mutex(0)
    private let expected: Mutex<Int> = Mutex(0)

    /// Creates the file in a directory, which is created if it does not exist.
    ///
    /// - Throws: `ArchiveError`.
    package init(in directory: String) throws(ArchiveError) {
        try FileTree.makeDirectories(directory)
        let name = "\(directory)/\(StagingFile.prefix)scratch-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
        descriptor = LinkGuard.open(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw .system("creating a file", name, errno: errno) }
        LinkGuard.unlink(name)
        path = "/proc/self/fd/\(descriptor)"
        self.directory = directory
    }

    deinit {
        close(descriptor)
    }

    /// Deletes the empty files of a process that was killed before it removed their names.
    static func removeLeftovers(in directory: String) throws(ArchiveError) {
        for file in try FileTree.files(below: directory, hidden: true) {
            guard let name = file.components.last, name.hasPrefix(StagingFile.prefix) else { continue }
            LinkGuard.unlink("\(directory)/\(name)")
        }
    }

    /// The number of written bytes.
    package var byteCount: Int { count.withLock { $0 } }

    /// The free bytes of its file system; 0 if they are unknown.
    var freeSpace: Int {
        var figures: statvfs = statvfs()
        return fstatvfs(descriptor, &figures) == 0 ? Int(clamping: figures.f_bavail &* figures.f_frsize) : 0
    }

    /// Whether another file is on the same file system.
    func sharesFileSystem(with other: String) -> Bool {
        var (own, others): (stat, stat) = (stat(), stat())
        return fstat(descriptor, &own) == 0 && stat(other, &others) == 0 && own.st_dev == others.st_dev
    }

    /// Notes the size that the file can reach, without reserving it.
    func expect(_ byteCount: Int) { expected.withLock { $0 = byteCount } }

    /// Reserves disk space for a file of this size.
    ///
    /// - Throws: `ArchiveError` with the code `storageFull` if there is no space. A file system without reservation
    ///   causes no error.
    func reserve(_ byteCount: Int) throws(ArchiveError) {
        expect(byteCount)
        guard byteCount > 0, lodestone_reserve(descriptor, Int64(byteCount)) != 0 else { return }
        guard errno == ENOSPC || errno == EDQUOT else { return }
        throw ArchiveError(.storageFull, directory, "there is no space to check a database of \(byteCount) bytes")
    }

    /// Appends bytes.
    ///
    /// - Throws: `ArchiveError` with the code `storageFull` if there is no space.
    package func append(_ bytes: UnsafeRawBufferPointer) throws(ArchiveError) {
        let isLarge: Bool = expected.withLock { $0 } > Self.largestInMemory
        let code: Int32 =
            isLarge
            ? PacedWriting.write(bytes, to: descriptor, at: byteCount)
            : File.write(bytes, to: descriptor, at: byteCount)
        guard code == 0 else { throw .system("writing \(bytes.count) bytes", directory, errno: code) }
        count.withLock { $0 += bytes.count }
    }

    /// Reads bytes that were appended.
    ///
    /// - Throws: `ArchiveError`.
    package func read(_ range: Range<Int>) throws(ArchiveError) -> [UInt8] {
        guard let bytes = try? File.read(descriptor, path, range: range), bytes.count == range.count else {
            throw .system("reading \(range.count) bytes", directory, errno: EIO)
        }
        return bytes
    }
}
