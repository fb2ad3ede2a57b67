import Glibc
package import Model
import System

/// The data directory during a restore: the new files are prepared in a draft, and the former ones are only moved.
package struct RestoredDirectory {
    private static let restored: [String] = ["keys", "api", "store.db"]
    private static let databases: [String] = ["store.db", "view.db"]

    package let path: String
    private let lock: FileLock

    package var draft: String { "\(path)/restore.new" }

    /// The file that exists while the directory has a mixture of former and restored files.
    private static func mark(in path: String) -> String { "\(path)/restore.incomplete" }

    /// Keeps a controller from starting on the files of an interrupted restore.
    package static func requireComplete(_ path: String) throws {
        guard File.size(mark(in: path)) != nil else { return }
        throw TerminalError("the restore of \(path) was interrupted; run \"lodestone controller restore\" again")
    }

    /// Locks a directory, given by its absolute path.
    package init(_ path: String, replacing: Bool) throws {
        self.path = path
        do throws(SystemError) {
            lock = try FileLock("\(path)/store.lock")
        } catch {
            guard error.code == EWOULDBLOCK else { throw error }
            throw TerminalError("a controller or another restore uses \(path); stop it first")
        }
        try handOver("\(path)/store.lock")
        let hasRecords: Bool = Self.databases.contains { File.size("\(path)/\($0)") != nil }
        guard replacing || !hasRecords || File.size(Self.mark(in: path)) != nil else {
            throw TerminalError(
                "\(path) has records, which may be newer than the backup; add --replace to move them aside")
        }
    }

    /// Puts the draft in place; returns the directory with the former files, or nil if there were none.
    package func install(at now: Timestamp) throws -> String? {
        try handOver(draft)
        try File.syncTree(draft)
        try File.replace(Self.mark(in: path), with: [])
        let names: Set<String> = Set(Self.restored + Self.databases.flatMap { [$0, $0 + "-wal", $0 + "-shm"] })
        let former: [String] = try File.entries(of: path).filter(names.contains)
        let aside: String = "\(path)/before-restore-\(now.text(fractionDigits: 3).filter(\.isNumber))"
        for name in former {
            try File.makeDirectory(aside)
            try File.rename("\(path)/\(name)", to: "\(aside)/\(name)")
        }
        for name in Self.restored { try File.rename("\(draft)/\(name)", to: "\(path)/\(name)") }
        try File.removeTree(Self.mark(in: path))
        try File.sync(path)
        return former.isEmpty ? nil : aside
    }

    /// Gives the files that root has created to the owner of the directory, who runs the controller.
    private func handOver(_ file: String) throws {
        var status: stat = stat()
        guard geteuid() == 0, stat(path, &status) == 0, status.st_uid != 0 else { return }
        var own: stat = stat()
        if lstat(file, &own) == 0, own.st_mode & S_IFMT == S_IFDIR {
            for name in try File.entries(of: file) { try handOver("\(file)/\(name)") }
        }
        guard LinkGuard.chown(file, status.st_uid, status.st_gid, followsLast: false) == 0 else {
            throw SystemError.failed("chown", file)
        }
    }
}
