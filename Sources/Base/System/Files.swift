import CPlatform
import Glibc

/// File operations that throw ``SystemError``.
package typealias File = Files<SystemError>

/// File operations; those that say so sync their changes to disk, so that they survive a crash.
///
/// New files have mode 0600 unless another is given, and child processes inherit no descriptor. ``LinkGuard``
/// opens and changes the files; only the functions that read a path or a directory follow every link.
package enum Files<Failure: SystemFailure> {
    /// Opens a file; the caller closes it.
    package static func open(_ path: String, _ flags: Int32, mode: UInt32 = 0o600) throws(Failure) -> Int32 {
        let descriptor = LinkGuard.open(path, flags | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw .failed("open", path) }
        return descriptor
    }

    /// The content of a small file, or a part of it; nil if it does not exist.
    package static func read(
        _ path: String, flags: Int32 = 0, from offset: Int = 0, upTo limit: Int = .max
    ) throws(Failure) -> [UInt8]? {
        let descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC | flags)
        if descriptor < 0 && errno == ENOENT { return nil }
        guard descriptor >= 0 else { throw .failed("open", path) }
        defer { close(descriptor) }
        if offset > 0 { lseek(descriptor, off_t(offset), SEEK_SET) }
        return try read(descriptor, path, upTo: limit)
    }

    /// The rest of an open file or pipe, at most `limit` bytes.
    package static func read(_ descriptor: Int32, _ path: String, upTo limit: Int) throws(Failure) -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16_384)
        while true {
            let count = Glibc.read(descriptor, &chunk, chunk.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw .failed("read", path) }
            bytes.append(contentsOf: chunk[..<min(count, limit - bytes.count)])
            if count == 0 || bytes.count == limit { return bytes }
        }
    }

    /// Fills a buffer from an offset, and returns the number of bytes, which is smaller only at the end of the file.
    package static func read(
        _ descriptor: Int32, _ path: String, into buffer: UnsafeMutableRawBufferPointer, at offset: Int
    ) throws(Failure) -> Int {
        var done = 0
        while let start = buffer.baseAddress, done < buffer.count {
            let count = pread(descriptor, start + done, buffer.count - done, off_t(offset + done))
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw .failed("read", path) }
            if count == 0 { break }
            done += count
        }
        return done
    }

    /// The bytes in a range of an open file; fewer only at its end.
    package static func read(_ descriptor: Int32, _ path: String, range: Range<Int>) throws(Failure) -> [UInt8] {
        var result: Result<Int, Failure> = .success(0)
        let bytes: [UInt8] = [UInt8](unsafeUninitializedCapacity: range.count) { buffer, count in
            let room: UnsafeMutableRawBufferPointer = .init(start: buffer.baseAddress, count: range.count)
            result = Result { () throws(Failure) in try read(descriptor, path, into: room, at: range.lowerBound) }
            count = (try? result.get()) ?? 0
        }
        _ = try result.get()
        return bytes
    }

    /// Writes all bytes at an offset or at the current position; returns 0, or the error number.
    package static func write(_ bytes: UnsafeRawBufferPointer, to descriptor: Int32, at offset: Int? = nil) -> Int32 {
        var done = 0
        while let start = bytes.baseAddress, done < bytes.count {
            let count =
                offset.map { pwrite(descriptor, start + done, bytes.count - done, off_t($0 + done)) }
                ?? Glibc.write(descriptor, start + done, bytes.count - done)
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { return count < 0 ? errno : EIO }
            done += count
        }
        return 0
    }

    /// Writes all bytes at an offset or at the current position.
    package static func write(
        _ bytes: [UInt8], to descriptor: Int32, _ path: String, at offset: Int? = nil
    ) throws(Failure) {
        let code = bytes.withUnsafeBytes { write($0, to: descriptor, at: offset) }
        guard code == 0 else { throw .system(call: "write", path: path, code: code) }
    }

    /// Appends bytes to a file, which is created if it does not exist; a link in its place is an error.
    package static func append(_ bytes: [UInt8], to path: String) throws(Failure) {
        let descriptor = try open(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW)
        defer { close(descriptor) }
        try write(bytes, to: descriptor, path)
    }

    /// Removes whole blocks from the start of a file while others append to it.
    ///
    /// - Returns: False if nothing was removed; only some file systems can do it, such as ext4 and XFS.
    package static func removeStart(_ count: Int, of descriptor: Int32) -> Bool {
        lodestone_remove_start(descriptor, Int64(count)) == 0
    }

    /// Writes bytes over the content of a file, cuts off the rest, and syncs the file; a crash can leave a mixture.
    package static func overwrite(_ path: String, with bytes: [UInt8], flags: Int32 = 0) throws(Failure) {
        let descriptor = try open(path, O_WRONLY | flags)
        defer { close(descriptor) }
        try write(bytes, to: descriptor, path)
        guard flags & O_TRUNC != 0 || ftruncate(descriptor, off_t(bytes.count)) == 0 else {
            throw .failed("ftruncate", path)
        }
        try sync(descriptor, path)
    }

    /// Replaces the content of a file, and syncs its directory: after a crash it has the old or the new content.
    package static func replace(_ path: String, with bytes: [UInt8], mode: UInt32 = 0o600) throws(Failure) {
        try write(bytes, through: "\(path).new", to: path, mode: mode)
        try sync(parent(path))
    }

    /// Writes and syncs a draft, then renames it, so that readers see the old or the new content.
    ///
    /// The directory is not synced. `flags` say how the draft is created, and `prepare` gets it while it is empty. A
    /// failure removes the draft. Threads that name the same draft wait for each other.
    package static func write(
        _ bytes: [UInt8], through draft: String, to path: String, flags: Int32 = O_TRUNC, mode: UInt32 = 0o600,
        prepare: (Int32) throws(Failure) -> Void = { _ in }
    ) throws(Failure) {
        try DraftLock.holding(draft) { () throws(Failure) in
            let descriptor = try open(draft, O_WRONLY | O_CREAT | flags, mode: mode)
            var isOpen = true
            do throws(Failure) {
                try prepare(descriptor)
                try write(bytes, to: descriptor, draft)
                try sync(descriptor, draft)
                isOpen = false
                guard close(descriptor) == 0 else { throw .failed("close", draft) }
                try move(draft, to: path)
            } catch {
                if isOpen { close(descriptor) }
                LinkGuard.unlink(draft)
                throw error
            }
        }
    }

    /// Renames a file within its file system, and syncs nothing.
    package static func move(_ old: String, to new: String) throws(Failure) {
        guard LinkGuard.rename(old, new) == 0 else {
            let code = errno
            if code == ELOOP, LinkGuard.refusal(at: parent(new)) != nil {
                throw .system(call: "rename", path: new, code: code)
            }
            throw .system(call: "rename to \(new)", path: old, code: code)
        }
    }

    /// Renames a file within its file system, and syncs both directories.
    package static func rename(_ old: String, to new: String) throws(Failure) {
        try move(old, to: new)
        try sync(parent(new))
        if parent(old) != parent(new) { try sync(parent(old)) }
    }

    package static func sync(_ descriptor: Int32, _ path: String) throws(Failure) {
        guard fsync(descriptor) == 0 else { throw .failed("fsync", path) }
    }

    /// Syncs a file, or the entries of a directory.
    package static func sync(_ path: String) throws(Failure) {
        let descriptor = try open(path, O_RDONLY)
        defer { close(descriptor) }
        try sync(descriptor, path)
    }

    /// Syncs a directory and all files below it.
    package static func syncTree(_ path: String) throws(Failure) {
        if isDirectory(path) {
            for name in try names(in: path) ?? [] { try syncTree("\(path)/\(name)") }
        }
        try sync(path)
    }

    /// Creates a directory and its missing parents with mode 0700, and syncs the entry of each.
    ///
    /// An existing directory stays unchanged.
    package static func makeDirectory(_ path: String) throws(Failure) {
        if LinkGuard.mkdir(path, 0o700) == 0 { return try sync(parent(path)) }
        if errno == EEXIST && isDirectory(path) { return }
        guard errno == ENOENT && parent(path) != path else { throw .failed("mkdir", path) }
        try makeDirectory(parent(path))
        guard LinkGuard.mkdir(path, 0o700) == 0 || errno == EEXIST else { throw .failed("mkdir", path) }
        try sync(parent(path))
    }

    /// The names in a directory, sorted; nil if there is no such directory.
    package static func names(in path: String) throws(Failure) -> [String]? {
        do throws(SystemError) {
            return try File.entries(of: path).sorted()
        } catch {
            if error.code == ENOENT || error.code == ENOTDIR { return nil }
            throw .system(call: error.call, path: path, code: error.code)
        }
    }

    /// The names in a directory that must exist, in the order of the file system.
    package static func entries(of path: String) throws(Failure) -> [String] {
        guard let stream = opendir(path) else { throw .failed("opendir", path) }
        defer { closedir(stream) }
        var names: [String] = []
        errno = 0
        while let entry = readdir(stream) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) { tuple in
                tuple.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != "." && name != ".." { names.append(name) }
            errno = 0
        }
        guard errno == 0 else { throw .failed("readdir", path) }
        return names
    }

    /// Removes a file or a directory with its content.
    ///
    /// Symbolic links are removed, their targets are not.
    package static func removeTree(_ path: String) throws(Failure) {
        if LinkGuard.unlink(path) == 0 || errno == ENOENT { return }
        guard errno == EISDIR || errno == EPERM else { throw .failed("unlink", path) }
        for name in try names(in: path) ?? [] { try removeTree("\(path)/\(name)") }
        guard LinkGuard.rmdir(path) == 0 || errno == ENOENT else { throw .failed("rmdir", path) }
    }

    /// The size of a regular file in bytes; nil if it does not exist.
    package static func size(_ path: String) -> Int? {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return Int(status.st_size)
    }

    /// Whether a path leads to a regular file that is not empty.
    package static func hasContent(_ path: String) -> Bool { size(path) ?? 0 > 0 }

    package static func isDirectory(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    /// Whether a name is taken, also by a link that leads nowhere.
    package static func isTaken(_ path: String) -> Bool {
        var status: stat = stat()
        return lstat(path, &status) == 0
    }

    /// The device and the inode of a file, which are the same for all its names; nil if it cannot be reached.
    package static func identity(of path: String) -> (device: UInt, inode: UInt)? {
        var status: stat = stat()
        return stat(path, &status) == 0 ? (status.st_dev, status.st_ino) : nil
    }

    /// Whether two paths lead to one file.
    package static func isSame(_ path: String, _ other: String) -> Bool {
        guard let first = identity(of: path), let second = identity(of: other) else { return false }
        return first == second
    }

    /// Whether a path still leads to an open file.
    package static func isSame(_ descriptor: Int32, _ path: String) -> Bool {
        var status: stat = stat()
        guard fstat(descriptor, &status) == 0, let named = identity(of: path) else { return false }
        return named == (status.st_dev, status.st_ino)
    }

    /// The absolute path without links; nil, with `errno` set, if it cannot be reached.
    package static func resolved(_ path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(cString: real)
    }

    /// The path to which a symbolic link leads; nil if `path` is no link.
    package static func target(ofLink path: String) -> String? {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Int(PATH_MAX)) { bytes in
            bytes.withMemoryRebound(to: CChar.self) { text in
                let length = text.baseAddress.map { readlink(path, $0, text.count) } ?? -1
                return length < 0 ? nil : String(decoding: UnsafeRawBufferPointer(text)[..<length], as: UTF8.self)
            }
        }
    }

    /// A short extended attribute of a file as text; nil if it has none of this name.
    package static func attribute(_ name: String, of path: String) -> String? {
        var bytes = [UInt8](repeating: 0, count: 256)
        let length = lodestone_get_attribute(path, name, &bytes, bytes.count)
        return length < 0 ? nil : String(decoding: bytes[..<length], as: UTF8.self)
    }

    /// The directory that contains `path`.
    package static func parent(_ path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }
}
