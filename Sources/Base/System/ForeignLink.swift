import Glibc

/// A symbolic link that root does not follow, because another user controls it.
struct ForeignLink: Sendable, CustomStringConvertible {
    enum Control: Sendable {
        /// The link belongs to this user.
        case owner(uid_t)
        /// The link belongs to root, but its directory to this user, who does not own its target.
        case directoryOwner(uid_t)
        /// The link and its directory belong to root, but others may write to the directory.
        case writers
    }

    let path: String
    let control: Control

    /// The refusal with its remedy, as a part of a sentence.
    var description: String {
        // The other user may have chosen the name.
        let name: String = path.unicodeScalars.map { $0.properties.generalCategory == .control ? "?" : String($0) }
            .joined()
        let start: String = "root does not follow the symbolic link \(name), because"
        return switch control {
        case .owner(let user):
            "\(start) it belongs to the user \(Self.name(of: user)); remove the link, or check its target and give "
                + "the link to root with `chown -h root`"
        case .directoryOwner(let user):
            "\(start) its directory belongs to the user \(Self.name(of: user)); remove the link, or check its target "
                + "and give the directory to root"
        case .writers:
            "\(start) other users can write to its directory; remove the link, or check its target and close the "
                + "directory with `chmod go-w`"
        }
    }

    private static func name(of user: uid_t) -> String {
        var account: passwd = passwd()
        var found: UnsafeMutablePointer<passwd>?
        return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 4096) { buffer in
            guard let start = buffer.baseAddress, getpwuid_r(user, &account, start, buffer.count, &found) == 0,
                found != nil, let name = account.pw_name
            else { return "\(user)" }
            return String(cString: name)
        }
    }
}
