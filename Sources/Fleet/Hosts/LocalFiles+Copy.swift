import Glibc
import System

extension LocalFiles {
    /// Copies a directory with its content; the copy is not synced to disk.
    ///
    /// Other files than directories and regular files are left out.
    ///
    /// - Throws: `NodeError`, with the code `ECANCELED` if the task is cancelled.
    static func copyTree(_ path: String, to copy: String) throws(NodeError) {
        guard isDirectory(path) else { return size(path) == nil ? () : try copyFile(path, to: copy) }
        try makeDirectory(copy)
        for name in try names(in: path) ?? [] { try copyTree("\(path)/\(name)", to: "\(copy)/\(name)") }
    }

    /// The size of all regular files below a directory in bytes.
    static func treeSize(_ path: String) throws(NodeError) -> Int {
        guard isDirectory(path) else { return size(path) ?? 0 }
        var total = 0
        for name in try names(in: path) ?? [] { total += try treeSize("\(path)/\(name)") }
        return total
    }

    /// `FICLONE` of `linux/fs.h`: both files share their blocks until one of them changes.
    private static let clone: UInt = 0x4004_9409

    /// Copies a file to a path that does not exist.
    ///
    /// On file systems that can share blocks (XFS, Btrfs) this takes no time and no space.
    static func copyFile(_ path: String, to copy: String) throws(NodeError) {
        let source = try open(path, O_RDONLY)
        defer { close(source) }
        let target = try open(copy, O_WRONLY | O_CREAT | O_EXCL)
        defer { close(target) }
        if ioctl(target, clone, source) == 0 { return }
        var piece = [UInt8](repeating: 0, count: 1 << 20)
        var position: Int = 0
        while true {
            guard !Task.isCancelled else { throw .system(call: "copy", path: path, code: ECANCELED) }
            let count = Glibc.read(source, &piece, piece.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw NodeError.failed("read", path) }
            if count == 0 { return }
            let code = piece[..<count].withUnsafeBytes { PacedWriting.write($0, to: target, at: position) }
            position += count
            guard code == 0 else { throw .system(call: "write", path: copy, code: code) }
        }
    }
}
