import CPlatform
import Glibc
import Synchronization
import System

/// A file on a local disk that is written but not published yet.
///
/// It has a hidden name, and its writer holds a lock on it. It is deleted with this object unless its storage publishes
/// it. Its disk space is reserved when the size is known, so that a full disk is detected early.
public final class StagingFile: Sendable {
    private struct State {
        var descriptor: Int32
        var written = 0
    }

    /// The first characters of the names of all staging files.
    static let prefix = ".partial-"

    /// The absolute path, for reading the file before it is published.
    public let path: String
    private let root: String?
    private let state: Mutex<State>

    /// Creates the file in an existing directory.
    ///
    /// `owner` is part of the name. It distinguishes the leftovers of this writer from those of others. If the file is
    /// discarded, empty directories are deleted up to `root`, which is kept.
    ///
    /// - Throws: `ArchiveError`.
    public init(in directory: String, owner: String, root: String? = nil) throws(ArchiveError) {
        let path = "\(directory)/\(Self.prefix)\(owner)-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
        let descriptor = LinkGuard.open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw .system("creating a file", directory, errno: errno) }
        guard Self.lock(descriptor, at: path) else {
            _ = Glibc.close(descriptor)
            throw .system("creating a file", path, errno: ENOENT)
        }
        self.path = path
        self.root = root
        state = Mutex(State(descriptor: descriptor))
    }

    /// Creates the file for an object, in the directory of its key below `root`.
    static func create(for key: ObjectKey, below root: String, owner: String) throws(ArchiveError) -> StagingFile {
        let directory: String = ([root] + key.directory).joined(separator: "/")
        // Mostly the directory exists. Any other error occurs again below.
        if let file = try? StagingFile(in: directory, owner: owner, root: root) { return file }
        // Another writer may delete an empty directory, or the new file, immediately after it was created.
        for _ in 0..<5 {
            do {
                try FileTree.makeDirectories(directory)
                return try StagingFile(in: directory, owner: owner, root: root)
            } catch {
                guard error.code == .notFound else { throw error }
            }
        }
        // A path that cannot exist, such as one through a broken link, has its own error.
        try FileTree.makeDirectories(directory)
        throw ArchiveError(
            .storageUnavailable, directory, "another process deletes the directory as soon as it is created")
    }

    /// Locks a new file, and returns whether it is safe from the removal of leftovers.
    ///
    /// Until the file is locked, it looks like a leftover to another writer, who locks and deletes it.
    static func lock(_ descriptor: Int32, at path: String) -> Bool {
        // On a file system without locks, only the age identifies leftovers.
        if flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK { return false }
        return access(path, F_OK) == 0
    }

    deinit {
        discard()
    }

    /// What errors name; the file itself is gone when a person reads them.
    private var place: String { root ?? File.parent(path) }

    /// The number of written bytes.
    public var byteCount: Int { state.withLock { $0.written } }

    /// Reserves disk space for a file of this size.
    ///
    /// - Throws: `ArchiveError` with the code `storageFull` if there is no space. A file system without reservation
    ///   causes no error.
    public func reserve(_ byteCount: Int) throws(ArchiveError) {
        let code = state.withLock { state in
            guard byteCount > 0, state.descriptor >= 0 else { return Int32(0) }
            return lodestone_reserve(state.descriptor, Int64(byteCount)) == 0 ? 0 : errno
        }
        guard code == ENOSPC || code == EDQUOT else { return }
        throw ArchiveError(
            .storageFull, place, "there is no space for the \(byteCount) bytes of the backup")
    }

    /// Gives the file to the owner of its directory, if this process is root.
    ///
    /// That user can then read it, so this is not for the data of a cluster.
    ///
    /// - Throws: `ArchiveError` if the directory is gone.
    func giveToOwnerOfDirectory() throws(ArchiveError) {
        guard geteuid() == 0 else { return }
        var status: stat = stat()
        guard stat(File.parent(path), &status) == 0 else { throw .system("creating a file", place, errno: errno) }
        // Some network mounts choose the owner of each file themselves, and refuse this.
        _ = state.withLock { fchown($0.descriptor, status.st_uid, status.st_gid) }
    }

    /// Appends bytes.
    ///
    /// - Throws: `ArchiveError` with the code `storageFull` if there is no space.
    public func append(_ bytes: UnsafeRawBufferPointer) throws(ArchiveError) {
        let code = state.withLock { state in
            let code = File.write(bytes, to: state.descriptor)
            guard code == 0 else { return code }
            state.written += bytes.count
            return PacedWriting.pace(state.descriptor, after: state.written - bytes.count..<state.written)
        }
        guard code == 0 else { throw .system("writing \(bytes.count) bytes", place, errno: code) }
    }

    /// Appends bytes.
    ///
    /// - Throws: `ArchiveError` with the code `storageFull` if there is no space.
    public func append(_ bytes: [UInt8]) throws(ArchiveError) {
        try bytes.span.withUnsafeBytes { (buffer) throws(ArchiveError) in try append(buffer) }
    }

    /// Flushes all bytes to disk.
    ///
    /// - Throws: `ArchiveError`.
    public func synchronize() throws(ArchiveError) {
        try state.withLock { (state) throws(ArchiveError) in
            let descriptor = state.descriptor
            try FileTree.perform("writing the file to disk", place, try File.sync(descriptor, path))
        }
    }

    /// Deletes the hidden file and the directories that become empty.
    ///
    /// A second call does nothing.
    public func discard() {
        guard close(removingName: true), let root else { return }
        FileTree.removeEmptyDirectories(from: File.parent(path), upTo: root)
    }

    /// Ends the use of the hidden file, for a storage that has given it its final name; false if it had ended before.
    @discardableResult
    func close(removingName: Bool) -> Bool {
        state.withLock { state in
            guard state.descriptor >= 0 else { return false }
            if removingName { LinkGuard.unlink(path) }
            _ = Glibc.close(state.descriptor)
            state.descriptor = -1
            return true
        }
    }
}
