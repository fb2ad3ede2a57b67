import Crypto
import Glibc
import Model
import System

/// Remembers the directories in which a controller has stored objects, so that it notices when one has vanished.
///
/// A missing mount leaves an empty directory, or none. Objects that are written there fill the controller's own disk,
/// and the next mount hides them. So each directory gets a mark, and the controller keeps a note that it has one. The
/// notes are files of one machine, because each machine has its own mounts. All functions can block.
///
/// A mount can also be inside the directory, so the folder of each incarnation has a note too. Such a note holds for one
/// modification time of the mark: a user who touches the mark accepts all folders that have vanished.
public struct KnownDirectories: Sendable {
    /// The name of the mark; it is not hidden, so that it moves and vanishes with the objects.
    static let mark: String = "lodestone-storage.txt"
    private static let text: String = "Lodestone writes here only while this file exists. It shows a missing mount.\n"

    private let notes: String

    /// Uses the notes in the data directory of a controller.
    public init(in data: String) { notes = data + "/known-directories" }

    /// Whether a directory has had its mark, and lacks it now.
    public func hasVanished(_ directory: String) -> Bool {
        access("\(directory)/\(Self.mark)", F_OK) != 0 && errno == ENOENT && access(note(of: directory), F_OK) == 0
    }

    /// - Throws: `ArchiveError` with `code` if the directory has vanished, or the folder of a key in it.
    func require(_ directory: String, for key: ObjectKey, code: ArchiveError.Code) throws(ArchiveError) {
        let folder: String = Self.folder(of: key, in: directory)
        let isGone: Bool = hasVanished(directory)
        guard
            isGone || access(folder, F_OK) != 0 && errno == ENOENT && access(note(of: folder, in: directory), F_OK) == 0
        else { return }
        let mark: String = "\(directory)/\(Self.mark)"
        let create: ShellCommand = "install -d -o \(geteuid()) -m 700 \(directory)"
        let touch: ShellCommand = "touch \(mark)"
        throw ArchiveError(
            code, "directory \(directory)",
            "\(isGone ? "its former content" : folder) has vanished, as under a missing mount, so it is not used",
            remedy: "mount it again. If you have emptied or replaced it, run \(create) and \(touch) on the "
                + "controller's machine")
    }

    /// Notes that a directory has an object; after a failure, the next object repeats that.
    func remember(_ directory: String, with key: ObjectKey) {
        let mark: String = "\(directory)/\(Self.mark)"
        if access(mark, F_OK) != 0 {
            if !hasVanished(directory) { try? File.replace(mark, with: Array(Self.text.utf8)) }
            guard access(mark, F_OK) == 0 else { return }
        }
        let folder: String = Self.folder(of: key, in: directory)
        for (note, path) in [(note(of: directory), directory), (note(of: folder, in: directory), folder)]
        where access(note, F_OK) != 0 {
            try? FileTree.makeDirectories(notes)
            try? File.replace(note, with: Array("\(path)\n".utf8))
        }
    }

    /// Forgets the folder of a deleted object if that was its last one.
    func forget(_ key: ObjectKey, in directory: String) {
        let folder: String = Self.folder(of: key, in: directory)
        guard ((try? File.entries(of: folder)) ?? []).allSatisfy({ $0.hasPrefix(".") }) else { return }
        LinkGuard.unlink(note(of: folder, in: directory))
    }

    /// The folder of the incarnation, or that of the controller's own backups.
    private static func folder(of key: ObjectKey, in directory: String) -> String {
        ([directory] + key.directory.prefix(key.directory.count < 3 ? 1 : 3)).joined(separator: "/")
    }

    private func note(of folder: String, in directory: String) -> String {
        var status: stat = stat()
        _ = stat("\(directory)/\(Self.mark)", &status)
        return note(of: "\(folder) \(status.st_mtim.tv_sec).\(status.st_mtim.tv_nsec)")
    }

    private func note(of directory: String) -> String {
        "\(notes)/\(Hex.encode(SHA256.hash(directory.split(separator: "/").joined(separator: "/")).prefix(16)))"
    }
}

extension BackupStorage {
    /// The same storage; if it is a directory, it takes no objects once it has vanished.
    public func guarded(by known: KnownDirectories?) -> any BackupStorage {
        guard var directory = self as? DirectoryStorage else { return self }
        directory.known = known
        return directory
    }

    /// Checks that an empty listing below a prefix would be the truth; it can block.
    ///
    /// - Throws: `ArchiveError` if the storage is a known directory that has vanished.
    func requireMount(below prefix: ObjectKey) throws(ArchiveError) {
        guard let directory = self as? DirectoryStorage else { return }
        try directory.known?.require(directory.path, for: prefix, code: .storageUnavailable)
    }
}
