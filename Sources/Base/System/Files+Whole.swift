import CPlatform
import Glibc

/// Reads and writes whole files of the user.
extension Files where Failure == FileError {
    /// Reads the bytes of a file that the user has named, through any link.
    ///
    /// - Throws: `FileError` if the file cannot be read or has more than `limit` bytes.
    package static func read(_ path: String, limit: Int) throws(FileError) -> [UInt8] {
        let descriptor: Int32 = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(path, errno: errno) }
        defer { close(descriptor) }
        return try read(descriptor: descriptor, named: path, limit: limit)
    }

    /// Reads the bytes of a file that the program has found by itself, by the rule of ``LinkGuard``.
    package static func readFound(_ path: String, limit: Int) throws(FileError) -> [UInt8] {
        let descriptor: Int32 = try open(path, O_RDONLY)
        defer { close(descriptor) }
        return try read(descriptor: descriptor, named: path, limit: limit)
    }

    /// Reads all bytes of a descriptor.
    ///
    /// - Throws: `FileError` if reading fails or gives more than `limit` bytes.
    package static func read(descriptor: CInt, named name: String, limit: Int) throws(FileError) -> [UInt8] {
        let bytes = try read(descriptor, name, upTo: limit < .max ? limit + 1 : limit)
        guard bytes.count <= limit else { throw FileError(name, "is larger than \(limit >> 20) MiB") }
        return bytes
    }

    /// The names of the files in a directory, sorted, without hidden files.
    package static func visibleNames(in path: String) throws(FileError) -> [String] {
        try entries(of: path).filter { !$0.hasPrefix(".") }.sorted()
    }

    /// Replaces the content of a file in one step: a reader sees either the old or the new content.
    ///
    /// The file keeps its owner, group, mode and extended attributes.
    package static func rewrite(_ path: String, with bytes: [UInt8]) throws(FileError) {
        // If the path is a symbolic link, its target is replaced and the link stays.
        try write(bytes, to: try LinkGuard.destination(of: path), keepsAttributes: true)
    }

    /// Writes a file that only its owner can read.
    ///
    /// An existing file is replaced.
    package static func writePrivate(_ path: String, _ bytes: [UInt8]) throws(FileError) {
        try write(bytes, to: path, keepsAttributes: false)
    }

    private static func write(_ bytes: [UInt8], to path: String, keepsAttributes: Bool) throws(FileError) {
        // The kubelet would start a visible draft of a manifest as another Pod.
        let draft = "\(File.parent(path))/.\(path.split(separator: "/").last ?? "").\(getpid()).new"
        do throws(SystemError) {
            let attributes: FileAttributes? = keepsAttributes ? try FileAttributes(of: path) : nil
            try File.write(bytes, through: draft, to: path, flags: O_EXCL) { (descriptor) throws(SystemError) in
                guard fchmod(descriptor, 0o600) == 0 else { throw .failed("fchmod", draft) }
                try attributes?.give(to: descriptor, draft)
            }
            // The file is complete also where its directory cannot be read or synced.
            try? File.sync(File.parent(path))
        } catch {
            throw FileError(path, errno: error.code)
        }
    }
}
