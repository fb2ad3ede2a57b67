import Glibc
// Some builds find the members of `stat` only here.
import SwiftOverlayShims

/// What the modes of files allow a user; access control lists can allow more.
struct FileAccess: Sendable {
    let user: Int?
    let groups: [Int]

    /// Whether the mode of a path gives these rights, which are written as those of others, such as `S_IROTH`.
    func allows(_ rights: mode_t, at path: String) -> Bool {
        var found: stat = stat()
        guard user != 0 else { return true }
        guard stat(path, &found) == 0 else { return false }
        let shift: mode_t = Int(found.st_uid) == user ? 6 : groups.contains(Int(found.st_gid)) ? 3 : 0
        return found.st_mode & (rights << shift) == rights << shift
    }

    /// The directories between `root` and a path that the user may not pass.
    func closedDirectories(above path: String, below root: String) -> [String] {
        sequence(first: path, next: NodeFiles.directory).dropFirst().prefix { $0.count > root.count }
            .filter { !allows(S_IXOTH, at: $0) }
    }
}

extension FileAccess {
    /// The rights of an account with all its groups; nil if this machine does not have it.
    ///
    /// A service can replace its first `group`, and add `further` ones.
    init?(account name: String, group: String? = nil, further: [String] = []) {
        guard let owner = FileOwner(argument: group.map { "\(name):\($0)" } ?? name) else { return nil }
        let added: [Int] = further.compactMap { FileOwner(argument: "\(name):\($0)") }.map { Int($0.group) }
        var found: [gid_t] = [gid_t](repeating: 0, count: 256)
        var count: Int32 = Int32(found.count)
        let isComplete: Bool = getgrouplist(name, owner.group, &found, &count) >= 0
        self.init(
            user: Int(owner.user), groups: found.prefix(isComplete ? Int(count) : found.count).map(Int.init) + added)
    }
}
