import Glibc
import System

/// What a storage needs beyond `Files`: it may be on a network file system, and its errors are those of the archive.
enum FileTree {
    /// A regular file that a directory walk found.
    struct Entry {
        /// The names from the root of the walk to the file.
        let components: [String]
        let byteCount: Int
        let modifiedNanoseconds: Int64
    }

    /// Creates a directory with all its parents.
    ///
    /// Each new directory is flushed to disk before an entry is added to it.
    static func makeDirectories(_ path: String) throws(ArchiveError) {
        var built = ""
        for name in path.split(separator: "/") {
            let parent = built.isEmpty ? "/" : built
            built += "/\(name)"
            guard !File.isDirectory(built) else { continue }
            if LinkGuard.mkdir(built, 0o700) == 0 {
                try synchronize(parent)
            } else if errno != EEXIST {
                throw .system("creating a directory", built, errno: errno)
            }
        }
    }

    /// Flushes the entries of a directory to disk.
    static func synchronize(_ directory: String) throws(ArchiveError) {
        do { try File.sync(directory) } catch {
            guard error.call == "fsync" else { throw .system("opening the directory", directory, errno: error.code) }
            // Some network file systems cannot flush directories and return EINVAL. There is no alternative for them.
            if error.code != EINVAL { throw .system("writing the directory to disk", directory, errno: error.code) }
        }
    }

    /// Makes a call whose error says that `what` failed for the path.
    static func perform<Result>(
        _ what: String, _ path: String, _ call: @autoclosure () throws(SystemError) -> Result
    ) throws(ArchiveError) -> Result {
        do { return try call() } catch { throw .system(what, path, errno: error.code) }
    }

    /// Gives a complete file its final name, unless another file has that name.
    static func publish(_ draft: String, as path: String) throws(ArchiveError) {
        try adopt(draft, as: path)
        // The bytes are already on disk. Some users may write to a directory without reading it.
        try? synchronize(File.parent(path))
    }

    /// The same without flushing the directory.
    static func adopt(_ draft: String, as path: String) throws(ArchiveError) {
        guard LinkGuard.link(draft, path) != 0 else { return }
        guard errno != EEXIST else { throw .system("creating a file", path, errno: EEXIST) }
        // Some file systems have no hard links, which never replace a file.
        guard access(path, F_OK) != 0 else { throw .system("creating a file", path, errno: EEXIST) }
        try perform("creating a file", path, try File.move(draft, to: path))
    }

    /// Deletes a directory and its parents while they are empty.
    ///
    /// The root itself is kept.
    static func removeEmptyDirectories(from directory: String, upTo root: String) {
        var path = directory
        while path.hasPrefix("\(root)/"), LinkGuard.rmdir(path) == 0 {
            guard let slash = path.lastIndex(of: "/") else { return }
            path = String(path[..<slash])
        }
    }

    /// All regular files below a directory.
    ///
    /// Hidden files are listed only on request, and symbolic links never.
    ///
    /// Files that disappear during the walk are left out. A missing directory has no files.
    static func files(below root: String, hidden: Bool = false) throws(ArchiveError) -> [Entry] {
        var files: [Entry] = []
        var pending: [[String]] = [[]]
        while let components = pending.popLast() {
            let directory = ([root] + components).joined(separator: "/")
            for name in try names(in: directory) {
                let isHidden = name.hasPrefix(".")
                var status = stat()
                guard lstat("\(directory)/\(name)", &status) == 0 else {
                    if errno == ENOENT { continue }
                    throw .system("reading the properties of a file", "\(directory)/\(name)", errno: errno)
                }
                switch status.st_mode & S_IFMT {
                case S_IFDIR where !isHidden: pending.append(components + [name])
                case S_IFREG where isHidden == hidden:
                    let modified = Int64(status.st_mtim.tv_sec) * 1_000_000_000 + Int64(status.st_mtim.tv_nsec)
                    files.append(
                        Entry(
                            components: components + [name], byteCount: Int(status.st_size),
                            modifiedNanoseconds: modified))
                default: break
                }
            }
        }
        return files
    }

    private static func names(in directory: String) throws(ArchiveError) -> [String] {
        do { return try File.entries(of: directory) } catch {
            if error.code == ENOENT { return [] }
            throw .system("listing the directory", directory, errno: error.code)
        }
    }
}
