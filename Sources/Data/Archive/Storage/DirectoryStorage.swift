import Glibc
import Model
import System

/// A storage that keeps every object as a file below one directory, on a local disk or a network mount.
///
/// Keys are paths. Only this user can read the files, because a backup contains all data of the cluster, including
/// secrets. Several controllers can share a directory.
public struct DirectoryStorage: BackupStorage {
    /// The absolute path of the directory, without a slash at its end.
    public let path: String
    let owner: String
    var known: KnownDirectories?

    /// The age after which an unchanged staging file of another writer is a leftover.
    static let foreignLeftoverAge: Duration = .seconds(3600)

    /// Uses a directory, which is created at the first write.
    ///
    /// `owner` identifies this writer among others that share the directory. The default is the host name.
    ///
    /// - Throws: `ArchiveError` with the code `invalidName` if the path is not absolute or contains `..`.
    public init(path: String, owner: String? = nil) throws(ArchiveError) {
        guard path.hasPrefix("/"), !path.contains("\0"), !path.split(separator: "/").contains("..") else {
            throw ArchiveError(
                .invalidName, "\"\(path)\"", "the path of the backup directory must be absolute, without `..`",
                remedy: "use a path that starts with /")
        }
        self.path = "/" + path.split(separator: "/").joined(separator: "/")
        self.owner = String((owner ?? Self.hostName).map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
    }

    /// The directory as messages name it.
    public var location: String { "directory \(path)" }

    /// The path of the object's file.
    public func address(of key: ObjectKey) -> String { file(of: key) }

    /// Opens a hidden staging file in the directory of the object.
    ///
    /// - Throws: `ArchiveError`.
    public func stage(_ key: ObjectKey) async throws -> StagingFile {
        guard access(file(of: key), F_OK) != 0 else { throw alreadyThere(key) }
        return try draft(of: key)
    }

    func draft(of key: ObjectKey) throws(ArchiveError) -> StagingFile {
        try known?.require(path, for: key, code: .misconfigured)
        return try StagingFile.create(for: key, below: path, owner: owner)
    }

    /// Notes that the directory has an object of this controller, which an earlier release may have stored.
    func remember(_ key: ObjectKey) { known?.remember(path, with: key) }

    package func remember(_ backup: BackupID) throws(ArchiveError) { remember(try backup.key()) }

    /// Gives a staging file its final name, unless the name is already in use.
    ///
    /// - Throws: `ArchiveError`.
    public func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject {
        let target = self.file(of: key)
        try file.synchronize()
        let isRenamed: Bool = LinkGuard.rename(file.path, toFree: target) == 0
        if !isRenamed, LinkGuard.link(file.path, target) != 0 {
            let code = errno
            guard code != EEXIST else { throw alreadyThere(key) }
            // Some file systems have no hard links. Another writer could publish between the check and the rename, but
            // only a backup with the same cluster, incarnation and name.
            guard [EPERM, EOPNOTSUPP, EMLINK, ENOSYS].contains(code) else {
                throw ArchiveError.system("publishing", target, errno: code)
            }
            guard access(target, F_OK) != 0 else { throw alreadyThere(key) }
            try FileTree.perform("publishing", target, try File.move(file.path, to: target))
        }
        file.close(removingName: !isRenamed)
        do throws(ArchiveError) {
            try FileTree.synchronize(File.parent(target))
        } catch {
            // The new name may be lost in a power failure, so the call fails and the file is deleted.
            LinkGuard.unlink(target)
            throw error
        }
        // A trial leaves nothing that could vanish.
        if key.directory.last != StorageTrial.place { remember(key) }
        return StoredObject(key: key, byteCount: file.byteCount, modified: .now)
    }

    /// The bytes of a file.
    ///
    /// - Throws: `ArchiveError`.
    public func read(_ key: ObjectKey) async throws -> ByteStream {
        try FileReader.stream(of: file(of: key), subject: "\(location), \(key)")
    }

    /// All files below a prefix, except hidden ones.
    ///
    /// - Throws: `ArchiveError`.
    public func list(below prefix: ObjectKey) async throws -> [StoredObject] {
        let root = prefix.components.isEmpty ? path : file(of: prefix)
        var objects: [StoredObject] = []
        for file in try FileTree.files(below: root) {
            // Files with names that are not valid keys belong to other programs and are ignored.
            guard let key = try? ObjectKey(prefix.components + file.components),
                key.components.last != KnownDirectories.mark
            else { continue }
            objects.append(
                StoredObject(
                    key: key, byteCount: file.byteCount,
                    modified: Timestamp(nanosecondsSinceEpoch: file.modifiedNanoseconds)))
        }
        return objects.sorted { $0.key < $1.key }
    }

    /// Deletes a file, and the directories that become empty.
    ///
    /// - Throws: `ArchiveError`.
    public func delete(_ key: ObjectKey) async throws {
        let target = file(of: key)
        guard LinkGuard.unlink(target) == 0 else {
            throw errno == ENOENT || errno == ENOTDIR
                ? ArchiveError(.notFound, "\(location), \(key)", "the object does not exist")
                : ArchiveError.system("removing", target, errno: errno)
        }
        try FileTree.synchronize(File.parent(target))
        FileTree.removeEmptyDirectories(from: File.parent(target), upTo: path)
        known?.forget(key, in: path)
    }

    /// The path of the object's file.
    public func localPath(of key: ObjectKey) async throws -> String? {
        file(of: key)
    }

    /// Deletes the staging files of interrupted writers.
    ///
    /// A staging file is a leftover if no process holds its lock, and it belongs to this owner or has not changed for
    /// an hour. Some network mounts do not show the locks of other machines.
    ///
    /// - Returns: the number of deleted files.
    /// - Throws: `ArchiveError`.
    public func removeLeftovers(below prefix: ObjectKey) async throws -> Int {
        let root = prefix.components.isEmpty ? path : file(of: prefix)
        let oldest = Timestamp.now - Self.foreignLeftoverAge
        var removed = 0
        for file in try FileTree.files(below: root, hidden: true) {
            guard let name = file.components.last, name.hasPrefix(StagingFile.prefix) else { continue }
            let isOwn = name.hasPrefix("\(StagingFile.prefix)\(owner)-")
            guard isOwn || file.modifiedNanoseconds < oldest.nanosecondsSinceEpoch else { continue }
            let leftover = ([root] + file.components).joined(separator: "/")
            guard let lock = try? FileLock(leftover, flags: O_RDWR | O_NOFOLLOW) else { continue }
            guard withExtendedLifetime(lock, { LinkGuard.unlink(leftover) }) == 0 else { continue }
            removed += 1
            FileTree.removeEmptyDirectories(from: File.parent(leftover), upTo: path)
        }
        return removed
    }

    private func file(of key: ObjectKey) -> String {
        ([path] + key.components).joined(separator: "/")
    }

    private func alreadyThere(_ key: ObjectKey) -> ArchiveError {
        ArchiveError(.exists, "\(location), \(key)", "the object already exists")
    }

    private static let hostName: String = {
        var name = utsname()
        guard uname(&name) == 0 else { return "host" }
        return withUnsafeBytes(of: &name.nodename) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
    }()
}
