import Glibc
// Some builds find the members of `stat` only here.
import SwiftOverlayShims
package import System

/// The user and the group of files.
package struct FileOwner: Sendable, Equatable {
    package let user: UInt32
    package let group: UInt32

    /// Reads the owner of a path; nil if it does not exist.
    package init?(of path: String) {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        (user, group) = (status.st_uid, status.st_gid)
    }

    package init?(argument: String) {
        let names = argument.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let account = getpwnam(names[0])?.pointee
        guard let user = account?.pw_uid ?? UInt32(names[0]),
            let group = names.count == 1
                ? account?.pw_gid ?? user : getgrnam(names[1])?.pointee.gr_gid ?? UInt32(names[1])
        else { return nil }
        (self.user, self.group) = (user, group)
    }

    package var argument: String { "\(user):\(group)" }

    /// The same with names, whose numbers differ from machine to machine.
    package var names: String {
        let names: [UnsafeMutablePointer<CChar>?] = [getpwuid(user)?.pointee.pw_name, getgrgid(group)?.pointee.gr_name]
        return zip(names, [user, group]).map { name, number in name.map { String(cString: $0) } ?? "\(number)" }.joined(
            separator: ":")
    }

    /// Gives a directory and its content to this owner.
    ///
    /// The directory comes last, so that its new owner cannot replace the content meanwhile. Links in it stay as
    /// they are.
    package func give(_ path: String) throws(FileError) { try give(path, followsLink: true) }

    private func give(_ path: String, followsLink: Bool) throws(FileError) {
        for name in try Files<FileError>.names(in: path) ?? [] where File.target(ofLink: "\(path)/\(name)") == nil {
            try give("\(path)/\(name)", followsLink: false)
        }
        guard LinkGuard.chown(path, user, group, followsLast: followsLink) == 0 else {
            throw FileError(path, errno: errno)
        }
    }
}
