package import Diagnosis
import Etcd
import Glibc
package import Model
package import NodeReading
// Some builds find the members of `stat` only here.
import SwiftOverlayShims
import System

/// The data directory of an etcd on this machine, whose subdirectory `member` is replaced.
///
/// The directory itself stays, because it is often a mount point, and k3s keeps other files in it.
package final class DataDirectory: Sendable {
    /// The absolute path.
    package let path: String
    /// The server of k3s or RKE2 that runs this etcd.
    package let server: RancherServer?
    package let owner: FileOwner?
    /// Keeps a second restore out.
    private let lock: FileLock

    /// The directory in which the new data is written.
    package var draft: String { "\(path)/member.restoring" }
    private var member: String { "\(path)/member" }
    private var database: String { "\(member)/snap/db" }
    private var tombstone: String { "\(path)/\(RancherServer.tombstone)" }

    /// Creates the directory if it is missing, and an empty draft in it.
    ///
    /// Without `wanted`, the new files get the owner of the former ones, or of the directory.
    ///
    /// - Throws: `NodeFailure` if etcd or another restore uses the directory; `FileError`.
    package init(_ path: String, owner wanted: FileOwner?, server: RancherServer? = nil) throws {
        try LinkGuard.require("\(path)/member/snap/db")
        let found = wanted ?? FileOwner(of: "\(path)/member") ?? FileOwner(of: path)
        guard geteuid() == 0 || found?.user ?? geteuid() == geteuid() else {
            throw NodeFailure("the files in \(path) belong to another user; run the command as that user or as root")
        }
        if !File.isDirectory(path) {
            try Files<FileError>.makeDirectory(path)
            try wanted?.give(path)
        }
        do throws(SystemError) {
            lock = try FileLock(path, flags: O_RDONLY | O_DIRECTORY)
        } catch {
            guard error.code == EWOULDBLOCK else { throw FileError(path, errno: error.code) }
            throw NodeFailure("another restore is writing to \(path); wait until it has ended")
        }
        (self.path, self.server) = (path, server)
        owner = geteuid() == 0 ? found : nil
        _ = try lockDatabase()
        // The draft of a killed restore contains only data of a backup.
        try Files<FileError>.removeTree(draft)
        try Files<FileError>.makeDirectory("\(draft)/snap")
    }

    /// Refuses the directory above or below a data directory, where etcd would not find the restored data.
    package static func requireRightLevel(_ path: String) throws(NodeFailure) {
        guard !File.exists("\(path)/snap/db") else {
            throw NodeFailure("\(path) is the subdirectory \"member\" of a data directory; use \(File.parent(path))")
        }
        guard !File.exists("\(path)/member") else { return }
        let below: [String] = ((try? File.entries(of: path)) ?? []).sorted().map { "\(path)/\($0)" }
        guard let inner = below.first(where: DataDirectorySearch.hasData) else { return }
        throw NodeFailure(
            "\(path) has no data of etcd, but \(inner.inert) has; use \(ShellCommand(arguments: ["--data-dir", inner])). If "
                + "etcd does use \(path), create the directory \(path)/member first")
    }

    deinit {
        // The next restore removes what cannot be removed now.
        try? File.removeTree(draft)
    }

    /// The latest revision of the present data; nil if there is none or it cannot be read.
    package var revision: Int64? { Self.revision(in: path) }

    package static func revision(in path: String) -> Int64? {
        try? BucketList(of: DatabaseFile(path: "\(path)/member/snap/db")).latestRevision()
    }

    /// Whether the present data has no write-ahead log here, as with etcd's `--wal-dir`.
    package var lacksLog: Bool { File.exists(database) && !File.isDirectory("\(member)/wal") }

    /// Whether k3s or RKE2 has marked the member as removed; it would then discard the whole directory at its start.
    package var hasTombstone: Bool { File.exists(tombstone) }

    /// Makes the draft the member's data, and renames a tombstone.
    ///
    /// - Returns: The new path of the former data; nil if there was none.
    /// - Throws: `NodeFailure` if etcd was started meanwhile; `FileError`.
    package func replace(at now: Timestamp) throws -> String? {
        try Files<FileError>.syncTree(draft)
        try owner?.give(draft)
        let held = try lockDatabase()
        defer { withExtendedLifetime(held) {} }
        // The tombstone goes first, so that it never stands beside the restored data.
        _ = try FormerFile.setAside(tombstone, at: now)
        let kept = try FormerFile.setAside(member, at: now)
        do {
            try Files<FileError>.rename(draft, to: member)
        } catch {
            let former = kept.map { "; the former data is in \($0)" } ?? ""
            throw NodeFailure("\(error)\(former); make sure that etcd is stopped, and run the command again")
        }
        return kept
    }

    /// Runs `work` with the lock of the database, so that it moves no data beneath an etcd.
    ///
    /// - Throws: `NodeFailure` if an etcd uses the directory.
    func whileUnused(_ work: () throws -> Void) throws {
        let held: FileLock? = try lockDatabase()
        defer { withExtendedLifetime(held) {} }
        try work()
    }

    /// Takes the lock that etcd holds on its database while it runs, also in a container; nil if there is no database.
    private func lockDatabase() throws -> FileLock? { try Self.lockDatabase(in: path, server: server) }

    /// Whether an etcd runs on a data directory.
    static func isUsed(_ path: String) -> Bool {
        do {
            _ = try lockDatabase(in: path, server: nil)
            return false
        } catch {
            return error is NodeFailure
        }
    }

    private static func lockDatabase(in path: String, server: RancherServer?) throws -> FileLock? {
        let database: String = "\(path)/member/snap/db"
        let usual: String =
            "under systemd, stop its unit; with kubeadm, move etcd.yaml from /etc/kubernetes/manifests to /etc/kubernetes; if etcd keeps running, use `crictl stop`, and restart the kubelet when the manifest is back"
        let remedy = "stop it first; \(server?.stopping ?? usual)"
        if let pid = processWithFormerDatabase(in: path) {
            throw NodeFailure("etcd (process \(pid)) still runs on the deleted or moved data of \(path); \(remedy)")
        }
        do throws(SystemError) {
            return try FileLock(database, flags: O_RDWR)
        } catch {
            if [ENOENT, ENOTDIR].contains(error.code) { return nil }
            guard error.code == EWOULDBLOCK else { throw FileError(database, errno: error.code) }
            throw NodeFailure("an etcd uses \(path); \(remedy)")
        }
    }

    /// etcd keeps running after its files were deleted or moved, and later writes new ones into the directory.
    private static func processWithFormerDatabase(in path: String) -> String? {
        // The kernel shows paths without links and without repeated slashes.
        guard let root = File.resolved(path).map({ $0 + "/" }) else { return nil }
        // Processes that end meanwhile, and those of other users, cannot be read.
        return ((try? File.entries(of: "/proc")) ?? []).first { pid in
            Int(pid) != nil
                && ((try? File.entries(of: "/proc/\(pid)/fd")) ?? []).contains { descriptor in
                    let file: String = File.target(ofLink: "/proc/\(pid)/fd/\(descriptor)") ?? ""
                    guard file.hasPrefix(root), pid != String(getpid()) else { return false }
                    let name = file.dropFirst(root.count).drop { $0 != "/" }
                    return name == "/snap/db (deleted)" || name == "/snap/db" && file != root + "member/snap/db"
                }
        }
    }
}
