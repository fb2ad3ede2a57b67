import Crypto
import Glibc

/// An etcd database file that is open for reading: a snapshot, a stored backup, or the `snap/db` of a stopped member.
///
/// etcd stores its data in one bbolt file (pages of a B+ tree). A snapshot is that file followed by its SHA-256. This
/// type verifies such a file and reads all figures from it without an etcd process. Its memory use does not depend on
/// the size of the values. The format comes from bbolt `page.go` and `db.go`, and from etcd `server/storage/mvcc`.
///
/// All functions block their thread while they read the file, at about 1 GB/s. When the task is cancelled, they end
/// early with `DatabaseError.Code.cancelled`. If the file changes during reading, the result is an error instead of
/// wrong figures, as far as the structure shows the change.
public final class DatabaseFile: Sendable {
    /// The path under which the file was opened.
    public let path: String
    /// The size of the whole file in bytes, including the trailer.
    public let byteCount: Int
    /// The SHA-256 at the end of a snapshot, 32 bytes; nil for the file of a member, which has none.
    public let trailer: [UInt8]?
    /// The page size in bytes, from the file.
    public var pageSize: Int { meta.pageSize }

    let meta: DatabaseMeta
    private let descriptor: Int32
    private let outline: OutlineIndex?

    /// Opens a file and checks its size and its two meta pages.
    ///
    /// - Throws: `DatabaseError`, with the code `inUse` if another process holds the lock of bbolt on the file.
    public convenience init(path: String) throws(DatabaseError) {
        try self.init(path: path, isLockIgnored: false)
    }

    /// Opens a file in the same way, optionally without checking the lock, for a caller that holds the lock itself.
    ///
    /// Errors use `name` for the file if its path has no meaning for users.
    package init(path place: String, isLockIgnored: Bool, name: String? = nil) throws(DatabaseError) {
        let path = name ?? place
        let descriptor = open(place, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unreadable(path: path, doing: "opening the file", errno: errno) }
        do throws(DatabaseError) {
            byteCount = try Self.regularSize(of: descriptor, path: path)
            if !isLockIgnored { try Self.refuseIfLocked(descriptor, path: path) }
            meta = try DatabaseMeta.newest(in: descriptor, path: path, byteCount: byteCount)
            trailer = try Self.readTrailer(descriptor, path: path, byteCount: byteCount)
            try Self.checkSize(byteCount - (trailer?.count ?? 0), isSnapshot: trailer != nil, meta: meta, path: path)
        } catch {
            close(descriptor)
            throw error
        }
        self.path = path
        self.descriptor = descriptor
        outline = nil
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_SEQUENTIAL)
    }

    /// Opens the outline of a snapshot with the same checks; it lacks values, so only `DatabaseOutline` may hold it.
    init(outline place: String, _ index: OutlineIndex, ofSnapshot path: String, byteCount: Int) throws(DatabaseError) {
        let descriptor: Int32 = open(place, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unreadable(path: path, doing: "opening its outline", errno: errno) }
        do throws(DatabaseError) {
            meta = try DatabaseMeta.newest(in: descriptor, path: path, byteCount: byteCount)
            try Self.checkSize(byteCount - SHA256.byteCount, isSnapshot: true, meta: meta, path: path)
            guard index.pageCount == Int(meta.pageCount), index.place(of: 0).count == meta.pageSize else {
                throw DatabaseError(.damaged, path: path, "the two meta pages do not describe the same snapshot")
            }
        } catch {
            close(descriptor)
            throw error
        }
        (self.path, self.descriptor, self.byteCount, trailer, outline) = (path, descriptor, byteCount, nil, index)
    }

    deinit {
        close(descriptor)
    }

    /// Reads all bytes and checks that the SHA-256 trailer matches them.
    ///
    /// The data pages of bbolt have no checksums, so only this check finds a changed bit in a value.
    ///
    /// - Returns: the SHA-256 of the whole file, including the trailer, as `sha256sum` prints it.
    @discardableResult
    public func verifyTrailer() throws(DatabaseError) -> [UInt8] {
        guard let trailer else {
            throw DatabaseError(.trailerMissing, path: path, "the file does not end with a SHA-256 checksum")
        }
        let content = byteCount - trailer.count
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: PageReader.largestRead, alignment: 16)
        defer { buffer.deallocate() }
        var digest = SHA256()
        var offset = 0
        while offset < content {
            let part = UnsafeMutableRawBufferPointer(rebasing: buffer[0..<min(buffer.count, content - offset)])
            try PageReader.fill(part, from: descriptor, at: offset, path: path)
            digest.update(UnsafeRawBufferPointer(part))
            offset += part.count
            if Task.isCancelled { throw DatabaseError(.cancelled, path: path, "reading was cancelled") }
        }
        let computed = digest.finalize()
        guard computed == trailer else {
            throw DatabaseError(
                .trailerMismatch, path: path,
                "the SHA-256 checksum is \(Hex.encode(trailer)), but the bytes have \(Hex.encode(computed))")
        }
        digest.update(trailer)
        return digest.finalize()
    }

    /// Creates a page reader with a separate buffer, so that several walks can run at the same time.
    func makeReader() -> PageReader {
        PageReader(
            descriptor: descriptor, path: path, pageSize: meta.pageSize, pageCount: meta.pageCount, outline: outline)
    }

    /// A snapshot contains exactly its pages and the trailer.
    ///
    /// The file of a member may be longer, because bbolt extends it in advance.
    private static func checkSize(
        _ content: Int, isSnapshot: Bool, meta: DatabaseMeta, path: String
    ) throws(DatabaseError) {
        let expected = Int(meta.pageCount) * meta.pageSize
        guard isSnapshot ? content == expected : content >= expected else {
            throw DatabaseError(
                .damaged, path: path,
                "the file has \(content) bytes\(isSnapshot ? " before its checksum" : ""), but its "
                    + "\(meta.pageCount) pages of \(meta.pageSize) bytes need \(expected)")
        }
    }

    private static func regularSize(of descriptor: Int32, path: String) throws(DatabaseError) -> Int {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else {
            throw .unreadable(path: path, doing: "reading the size of the file", errno: errno)
        }
        guard status.st_mode & S_IFMT == S_IFREG else {
            throw DatabaseError(.notADatabase, path: path, "this is not a regular file")
        }
        return Int(status.st_size)
    }

    /// bbolt locks a file exclusively while it writes.
    ///
    /// Reading such a file would show incomplete transactions.
    private static func refuseIfLocked(_ descriptor: Int32, path: String) throws(DatabaseError) {
        if flock(descriptor, LOCK_SH | LOCK_NB) == 0 {
            flock(descriptor, LOCK_UN)
        } else if errno == EWOULDBLOCK {
            throw DatabaseError(.inUse, path: path, "another process, most likely etcd, is writing to the file")
        }
    }

    /// The size of a snapshot is a multiple of 512 bytes plus 32 bytes for the SHA-256.
    ///
    /// etcdctl uses the same rule.
    private static func readTrailer(
        _ descriptor: Int32, path: String, byteCount: Int
    ) throws(DatabaseError) -> [UInt8]? {
        guard byteCount % 512 == SHA256.byteCount else { return nil }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: SHA256.byteCount, alignment: 16)
        defer { buffer.deallocate() }
        try PageReader.fill(buffer, from: descriptor, at: byteCount - SHA256.byteCount, path: path)
        return Array(buffer)
    }
}
