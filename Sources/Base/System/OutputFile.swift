import CPlatform
import Glibc

/// Writes whole files.
package enum OutputFile {
    /// Replaces the content of a file in one step: a reader sees either the old or the new content.
    ///
    /// The file keeps its owner, group, mode and extended attributes.
    package static func replace(_ path: String, with bytes: [UInt8]) throws(FileError) {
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
