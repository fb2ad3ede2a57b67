internal import Etcd
import System
internal import Threads

/// Restores a snapshot into the data directory of one member of a new cluster.
///
/// The member is not started.
///
/// The tool writes to a temporary directory. After this directory was verified and synced to disk, one rename makes it
/// the data directory. The data directory is therefore complete or missing, even if the controller is killed. The home
/// must belong to the member and contain no data.
struct DataDirectoryRestore: Sendable {
    /// The member, as it will be started.
    ///
    /// Its cluster token and its peers are written into the data directory.
    var spec: PlacedMember
    /// The path of the snapshot, which must end with its SHA-256.
    var snapshot: String
    /// The program that restores the snapshot.
    var tool: RestoreTool
    /// The time limit of the program.
    var timeout: Duration = .seconds(3600)
    /// The verified database of another member of the same new cluster; nil if this is the first one.
    ///
    /// The restore tool writes the same bytes for each member: only the write-ahead log names the member.
    var twin: String?
    /// What may be done with the snapshot instead of giving it to the tool.
    var shortcut: VerifiedSnapshots.Use?
    /// The revision to which a database with a lower one is raised.
    var raisedRevision: Int64?

    /// Creates and verifies the data directory.
    ///
    /// If an earlier run has finished it, it is only verified again, and created again if it is wrong. A copy of a
    /// verified database is not read again.
    ///
    /// The work runs on a separate thread.
    ///
    /// - Parameter prove: Gets the path of the database file, and whether that is the file of the snapshot itself. It throws
    ///   if the database is wrong; a new directory is removed then.
    /// - Throws: `NodeError` (`restoreFailed`, `inUse`, `locked`, `foreignData`), `CancellationError`, and every error
    ///   of `prove`.
    func run(prove: @Sendable @escaping (String, _ isMoved: Bool) async throws -> Void) async throws {
        try await BlockingTask.run {
            let directory = spec.directory
            try directory.claim(for: spec.identity)
            let lock = try StartLock(directory)
            defer { withExtendedLifetime(lock) {} }
            if let process = ProcessTable.process(using: directory) {
                throw NodeError.inUse(directory: directory.path, pid: process.pid)
            }
            try removeUnfinished()
            if LocalFiles.isDirectory(directory.dataPath) {
                // An earlier run has finished this directory: the rename is its last step.
                do {
                    try await prove(directory.databasePath, false)
                } catch  where !Task.isCancelled {
                    // No member has used it, so everything in it comes from the snapshot.
                    try LocalFiles.rename(directory.dataPath, to: draftPath)
                    try removeUnfinished()
                    try await make(prove)
                }
            } else {
                try await make(prove)
            }
            try directory.markDataHeld()
        }
    }

    private func make(_ prove: (String, Bool) async throws -> Void) async throws {
        let draft = draftPath
        let database: String = "\(draft)/member/snap/db"
        do {
            // With a twin, the tool writes only the log.
            if let twin, try toolAccepts(.empty, into: draft) {
                try LocalFiles.removeTree(database)
                try LocalFiles.copyFile(twin, to: database)
                try Task.checkCancellation()
            } else {
                let used: VerifiedSnapshots.Use? = try shortcut.flatMap { try graft(into: draft, $0) }
                if used == nil { try runTool(on: snapshot, into: draft) }
                try forgetFormerMembers(in: "\(draft)/member/snap")
                try raise(database)
                try await prove(database, used == .move)
            }
            try LocalFiles.syncTree(draft)
            try LocalFiles.rename(draft, to: spec.directory.dataPath)
        } catch {
            // If the removal fails, the next attempt removes the directory.
            try? LocalFiles.removeTree(draft)
            throw error
        }
    }

    /// The tool of etcd 3.4 leaves the former members in the database, and later ones leave the former voters.
    private func forgetFormerMembers(in directory: String) throws(DatabaseError) {
        // The proof reports a database that cannot be read.
        guard let members = RaftSnapshot(newestIn: directory)?.members,
            var content = try? SystemContent(of: DatabaseFile(path: "\(directory)/db"))
        else { return }
        // The tool's raft snapshot has no names.
        let named: [EtcdMember] = members.map { member in
            let name: String? = spec.initialCluster.first { member.peerURLs.contains($0.url) }?.name
            return EtcdMember(id: member.id, name: name ?? member.name, peerURLs: member.peerURLs)
        }
        content.replaceMembers(with: named)
        content.endSpaceAlarms()
        try content.write(into: "\(directory)/db")
    }

    private func raise(_ database: String) throws(DatabaseError) {
        guard let raisedRevision else { return }
        let file: DatabaseFile = try DatabaseFile(path: database)
        guard try BucketList(of: file).latestRevision() < raisedRevision else { return }
        var content: SystemContent = try SystemContent(of: file)
        content.compact(at: raisedRevision)
        try content.write(into: database)
    }

    /// Lets the tool restore a verified snapshot without its keys, and writes the result into the whole database.
    ///
    /// The tool changes only the small buckets, but it would copy all bytes and compute their SHA-256 once more.
    ///
    /// - Returns: how the snapshot was used; nil if the tool of this version cannot do this.
    private func graft(into draft: String, _ use: VerifiedSnapshots.Use) throws -> VerifiedSnapshots.Use? {
        let original = try SystemContent(of: try DatabaseFile(path: snapshot))
        guard try toolAccepts(original, into: draft) else { return nil }
        let database = "\(draft)/member/snap/db"
        var restored = try SystemContent(of: try DatabaseFile(path: database))
        // The tool of etcd 3.4 finishes a pending compaction, whose records it has not seen here.
        restored.takeCompaction(of: original)
        try LocalFiles.removeTree(database)
        // A member can have a disk of its own, to which no file can be moved.
        let isMoved = use == .move && (try? LocalFiles.move(snapshot, to: database)) != nil
        if !isMoved { try LocalFiles.copyFile(snapshot, to: database) }
        try restored.write(into: database)
        return isMoved ? .move : .copy
    }

    /// Runs the tool on a snapshot without keys; nothing is left if the tool refuses it.
    private func toolAccepts(_ content: SystemContent, into draft: String) throws -> Bool {
        let small: String = draftPath
        defer { try? LocalFiles.removeTree(small) }  // Otherwise the next attempt removes it.
        try content.writeWithoutKeys(to: small)
        do {
            try runTool(on: small, into: draft)
            return true
        } catch NodeError.restoreFailed {
            try LocalFiles.removeTree(draft)
            return false
        }
    }

    private static let draftPrefix = "restoring-"

    /// A new path for a temporary directory.
    private var draftPath: String {
        "\(spec.directory.path)/\(Self.draftPrefix)\(String(UInt64.random(in: 0 ... .max), radix: 36))"
    }

    private func runTool(on snapshot: String, into draft: String) throws {
        let peers = spec.initialCluster.map { "\($0.name)=\($0.url)" }.joined(separator: ",")
        let arguments = [
            "snapshot", "restore", snapshot, "--name=\(spec.identity.member)", "--initial-cluster=\(peers)",
            "--initial-cluster-token=\(spec.identity.incarnation)", "--initial-advertise-peer-urls=\(spec.peerURL)",
            "--data-dir=\(draft)",
        ]
        let result = try Spawn.run(tool.path, arguments, timeout: timeout)
        try Task.checkCancellation()
        guard result.status == .code(0) else {
            let lines = result.output.split(separator: "\n")
            let words = lines.last { $0.hasPrefix("Error") || $0.hasPrefix("panic") } ?? lines.last ?? ""
            throw NodeError.restoreFailed(
                member: spec.identity.description, tool: tool.path, status: result.status,
                words: String(words.prefix(400)))
        }
    }

    /// Kills restore tools that a killed controller has left running, and removes their temporary directories.
    private func removeUnfinished() throws(NodeError) {
        let prefix = "\(spec.directory.path)/\(Self.draftPrefix)"
        try ProcessTable.end(using: spec.directory.path) { $0.hasPrefix("--data-dir=\(prefix)") }
        for name in try LocalFiles.names(in: spec.directory.path) ?? [] where name.hasPrefix(Self.draftPrefix) {
            try LocalFiles.removeTree("\(spec.directory.path)/\(name)")
        }
    }
}
