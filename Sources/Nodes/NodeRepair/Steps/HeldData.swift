import Glibc
package import Model
package import NodeReading
import System

/// Exchanges the data of a stopped member, so that an interrupted recovery finds the former data again.
///
/// Until the result is in place, the former data has a fixed name, which `MemberDisk` reads. The log of `--wal-dir` moves
/// away after `member` and arrives before it, so `member` alone shows the state.
package struct HeldData: Sendable {
    package let directory: DataDirectory
    private let logDirectory: String?
    private let time: Timestamp

    package var member: String { "\(directory.path)/member" }
    package var disk: MemberDisk { MemberDisk(directory.path, logDirectory: logDirectory) }
    private var parts: [String] { [member] + [logDirectory].compactMap(\.self) }

    package init(of starter: MemberStarter) throws {
        try self.init(starter.data, of: starter.node, owner: starter.node.owner, at: starter.time)
    }

    /// Prepares a data directory; `node` is the etcd that uses it, if that is known.
    package init(
        _ path: String, of node: NodeDescription?, owner: FileOwner?, server: RancherServer? = nil, at time: Timestamp
    ) throws {
        // The user of etcd must pass through the directories above its own.
        for place in [node?.dataDirectory, node?.logDirectory].compactMap(\.self) {
            let missing: [String] = sequence(first: File.parent(place), next: File.parent).prefix {
                !File.isDirectory($0)
            }
            for path in missing.reversed() where LinkGuard.mkdir(path, 0o755) != 0 {
                throw FileError(path, errno: errno)
            }
        }
        // A new disk has a directory that belongs to root. systemd gives a state directory to its user together with the
        // data in it, but only while the directory itself has another owner.
        let isNew: Bool = FileOwner(of: path)?.user == 0 && !File.exists("\(path)/member/snap/db")
        if node != nil, let owner, isNew, LinkGuard.chown(path, owner.user, owner.group) != 0 {
            throw FileError(path, errno: errno)
        }
        directory = try DataDirectory(path, owner: owner, server: server)
        logDirectory = node?.logDirectory
        self.time = time
    }

    /// Makes the draft the member's data, and returns the paths of the former data; that of `member` comes last.
    package func replace() throws -> [String] {
        guard logDirectory != nil else { return [try directory.replace(at: time)].compactMap(\.self) }
        try install(isCopy: false)
        return try release()
    }

    /// Moves the former data to its fixed name, and frees the place that etcd uses.
    func hold() throws { try directory.whileUnused(moveAway) }

    private func moveAway() throws {
        if !disk.isHeld { _ = try release() }
        let isCopy: Bool = File.exists("\(member)/\(MemberDisk.copyMark)")
        for part in parts {
            if !File.isDirectory(part + MemberDisk.heldMark) {
                try Files<FileError>.makeDirectory(part)
                try Files<FileError>.rename(part, to: part + MemberDisk.heldMark)
            } else if let moved = try FormerFile.setAside(part, at: time), isCopy {
                try Files<FileError>.removeTree(moved)
            }
        }
    }

    /// Puts the draft where etcd finds it; a copy is deleted again, and does not end the recovery.
    func install(isCopy: Bool) throws {
        try hold()
        let draft: String = directory.draft
        if isCopy { try Files<FileError>.append([], to: "\(draft)/\(MemberDisk.copyMark)") }
        if let logDirectory {
            try Files<FileError>.makeDirectory(logDirectory)
            for name in try Files<FileError>.entries(of: "\(draft)/wal") {
                try Self.copy("\(draft)/wal/\(name)", to: "\(logDirectory)/\(name)")
            }
            try Files<FileError>.removeTree("\(draft)/wal")
            try Files<FileError>.syncTree(logDirectory)
            try directory.owner?.give(logDirectory)
        }
        _ = try directory.replace(at: time)
        try Files<FileError>.makeDirectory("\(draft)/snap")
    }

    /// Deletes a copy that was installed, and gives the former data its place again.
    func putBack() throws { try directory.whileUnused(moveBack) }

    private func moveBack() throws {
        for part in parts.reversed() where File.isDirectory(part + MemberDisk.heldMark) {
            // Without its raft snapshot, a half-deleted copy is still not taken for the member's data.
            try Files<FileError>.removeTree("\(part)/snap")
            try Files<FileError>.removeTree(part)
            if LinkGuard.rmdir(part + MemberDisk.heldMark) != 0 {
                try Files<FileError>.rename(part + MemberDisk.heldMark, to: part)
            }
        }
    }

    /// Gives the former data its lasting names, and returns them.
    package func release() throws -> [String] {
        try parts.reversed().filter { LinkGuard.rmdir($0 + MemberDisk.heldMark) != 0 }.compactMap {
            try FormerFile.setAside($0 + MemberDisk.heldMark, at: time, as: $0)
        }
    }

    static func copy(_ source: String, to target: String) throws(FileError) {
        try Files<FileError>.copyFile(source, to: target, flags: O_TRUNC | O_NOFOLLOW, isCancellable: false)
    }
}
