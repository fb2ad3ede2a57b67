import Glibc

/// Writes whole files.
package enum OutputFile {
    /// Replaces the content of a file in one step: a reader sees either the old or the new content.
    ///
    /// The file keeps its mode and owner.
    package static func replace(_ path: String, with bytes: [UInt8]) throws(FileError) {
        // If the path is a symbolic link, its target is replaced and the link stays.
        let resolved = realpath(path, nil)
        defer { free(resolved) }
        let target = resolved.map { String(cString: $0) } ?? path
        var status = stat()
        let exists = stat(target, &status) == 0
        try write(bytes, to: target, mode: exists ? status.st_mode & 0o777 : 0o600) { descriptor in
            // Only root can restore another owner. The call fails for other users, and the file is then theirs.
            if exists, status.st_uid != geteuid() { _ = fchown(descriptor, status.st_uid, status.st_gid) }
        }
    }

    /// Writes a file that only its owner can read.
    ///
    /// An existing file is replaced.
    package static func writePrivate(_ path: String, _ bytes: [UInt8]) throws(FileError) {
        try write(bytes, to: path, mode: 0o600) { _ in }
    }

    private static func write(
        _ bytes: [UInt8], to path: String, mode: mode_t, _ prepare: (Int32) -> Void
    ) throws(FileError) {
        let draft = "\(path).\(getpid()).new"
        do throws(SystemError) {
            try File.write(bytes, through: draft, to: path, flags: O_EXCL) { (descriptor) throws(SystemError) in
                guard fchmod(descriptor, mode) == 0 else { throw .failed("fchmod", draft) }
                prepare(descriptor)
            }
        } catch {
            throw FileError(path, errno: error.code)
        }
    }
}
