import Glibc

extension Files {
    /// Copies a directory with its content; the copy is not synced to disk.
    ///
    /// Other files than directories and regular files are left out.
    ///
    /// - Throws: an error with the code `ECANCELED` if the task is cancelled.
    package static func copyTree(_ path: String, to copy: String) throws(Failure) {
        guard isDirectory(path) else { return size(path) == nil ? () : try copyFile(path, to: copy) }
        try makeDirectory(copy)
        for name in try names(in: path) ?? [] { try copyTree("\(path)/\(name)", to: "\(copy)/\(name)") }
    }

    /// The size of all regular files below a directory in bytes.
    package static func treeSize(_ path: String) throws(Failure) -> Int {
        guard isDirectory(path) else { return size(path) ?? 0 }
        var total = 0
        for name in try names(in: path) ?? [] { total += try treeSize("\(path)/\(name)") }
        return total
    }

    /// `FICLONE` of `linux/fs.h`: both files share their blocks until one of them changes.
    private static var clone: UInt { 0x4004_9409 }

    /// Copies a file to a path that does not exist, unless `flags` allow that.
    ///
    /// On file systems that can share blocks (XFS, Btrfs) this takes no time and no space.
    package static func copyFile(_ path: String, to copy: String, flags: Int32 = O_EXCL, isCancellable: Bool = true)
        throws(Failure)
    {
        let source = try open(path, O_RDONLY)
        defer { close(source) }
        let target = try open(copy, O_WRONLY | O_CREAT | flags)
        defer { close(target) }
        if ioctl(target, clone, source) == 0 { return }
        let buffer: UnsafeMutableRawBufferPointer = .allocate(byteCount: 1 << 20, alignment: 64)
        defer { buffer.deallocate() }
        var position: Int = 0
        while case let count = try read(source, path, into: buffer, at: position), count > 0 {
            if isCancellable, Task.isCancelled { throw .system(call: "copy", path: path, code: ECANCELED) }
            let code: Int32 = PacedWriting.write(.init(rebasing: buffer[..<count]), to: target, at: position)
            position += count
            guard code == 0 else { throw .system(call: "write", path: copy, code: code) }
        }
    }
}
