import CPlatform
import Glibc

/// The owner, group, mode and extended attributes of a file, for another file that takes its place.
///
/// Access control lists and SELinux labels are extended attributes.
package struct FileAttributes: Sendable, Equatable {
    private let user: UInt32
    private let group: UInt32
    private let mode: UInt32
    private var extended: [String: [UInt8]] = [:]

    private static let accessList: String = "system.posix_acl_access"
    /// These attributes vouch for the former content.
    private static let signatures: Set<String> = ["security.ima", "security.evm", "security.capability"]
    /// The limit of Linux for a value, and for the list of names.
    private static let largest: Int = 1 << 16

    /// Reads the attributes of a file, or of the target of a link; nil if it does not exist.
    package init?(of path: String) throws(SystemError) {
        let descriptor: Int32 = LinkGuard.open(path, PathWalk.pathOnly | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return nil }
            throw .failed("stat", path)
        }
        defer { close(descriptor) }
        var status: stat = stat()
        guard fstat(descriptor, &status) == 0 else { throw .failed("stat", path) }
        user = status.st_uid
        group = status.st_gid
        mode = status.st_mode & 0o7777
        var buffer: [UInt8] = [UInt8](repeating: 0, count: Self.largest)
        let length: Int = lodestone_list_attributes(path, &buffer, Self.largest)
        guard length >= 0 || errno == ENOTSUP else { throw .failed("listxattr", path) }
        let names: [String] = buffer.prefix(max(0, length)).split(separator: 0).map {
            String(decoding: $0, as: UTF8.self)
        }
        for name in names where !Self.signatures.contains(name) {
            let size: Int = lodestone_get_attribute(path, name, &buffer, Self.largest)
            guard size >= 0 else { throw .failed("getxattr", path) }
            extended[name] = Array(buffer[..<size])
        }
    }

    /// Gives all attributes to an open file of this process.
    ///
    /// Only root can give a file away. For another user it stays theirs, and a group that they cannot give gets no rights.
    package func give(to descriptor: Int32, _ path: String) throws(SystemError) {
        var hasGroup: Bool = true
        if fchown(descriptor, user, group) != 0 {
            guard geteuid() != 0 else { throw .failed("fchown", path) }
            hasGroup = fchown(descriptor, geteuid(), group) == 0
        }
        try giveExtended(to: descriptor, path)
        guard fchmod(descriptor, hasGroup ? mode : mode & ~0o070) == 0 else { throw .failed("fchmod", path) }
    }

    /// Gives only the extended attributes to an open file; a user other than root gives those that Linux allows.
    package func giveExtended(to descriptor: Int32, _ path: String) throws(SystemError) {
        // A new file inherits the default list of its directory. The call fails if there is none.
        _ = lodestone_remove_attribute(descriptor, Self.accessList)
        // The list comes last, because it can end the right to set the others.
        for (name, value) in extended.sorted(by: { $0.key != Self.accessList && $1.key == Self.accessList })
        where lodestone_set_attribute(descriptor, name, value, value.count) != 0 {
            let code: Int32 = errno
            let isForbidden: Bool = [EPERM, EACCES].contains(code) && geteuid() != 0
            guard isForbidden || code == ENOTSUP else { throw .system(call: "fsetxattr", path: path, code: code) }
        }
    }
}
