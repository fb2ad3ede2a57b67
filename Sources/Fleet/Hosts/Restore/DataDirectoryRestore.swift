internal import Etcd
import Model
import System
internal import Threads

/// Restores a snapshot into the data directory of one member of a new cluster.
///
/// The member is not started.
///
/// The data is written to a temporary directory. After this directory was verified and synced to disk, one rename makes it
/// the data directory. The data directory is therefore complete or missing, even if the controller is killed. The home
/// must belong to the member and contain no data.
struct DataDirectoryRestore: Sendable {
    /// The member, as it will be started.
    ///
    /// Its cluster token and its peers are written into the data directory.
    var spec: PlacedMember
    /// The path of the snapshot, which must end with its SHA-256.
    var snapshot: String
    /// The version of the member's etcd binary.
    var etcdVersion: String
    /// The verified database of another member of the same new cluster; nil if this is the first one.
    ///
    /// Only the write-ahead log names the member.
    var twin: String?
    /// How a snapshot is used whose SHA-256 is already verified; nil if it must be verified.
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
    /// - Throws: `NodeError` (`restoreFailed`, `invalidSpec`, `inUse`, `locked`, `foreignData`), `CancellationError`, and every error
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
        let draft: String = draftPath
        let database: String = "\(draft)/member/snap/db"
        do {
            try LocalFiles.makeDirectory(LocalFiles.parent(database))
            let isMoved: Bool = try write(database, in: "\(draft)/member")
            if twin == nil { try await prove(database, isMoved) }
            try Task.checkCancellation()
            try LocalFiles.syncTree(draft)
            try LocalFiles.rename(draft, to: spec.directory.dataPath)
        } catch {
            // If the removal fails, the next attempt removes the directory.
            try? LocalFiles.removeTree(draft)
            throw error
        }
    }

    /// Writes the data of the member, and returns whether its database is the file of the snapshot itself.
    private func write(_ database: String, in directory: String) throws -> Bool {
        let peers: [EtcdMember] = spec.initialCluster.map { EtcdMember(name: $0.name, peerURLs: [$0.url]) }
        let cluster: RestoredCluster = RestoredCluster(members: peers, token: spec.identity.incarnation)
        guard let own = cluster.members.first(where: { $0.name == spec.identity.member }) else {
            throw NodeError.invalidSpec(member: spec.identity.description, problem: "it is not in its initial cluster")
        }
        var writer: MemberDataWriter = MemberDataWriter(of: own.id, in: cluster)
        writer.etcdVersion = EtcdVersion(etcdVersion)
        do {
            // A snapshot that is missing or torn after a crash must be fetched again.
            let revision: Int64 = try BucketList(of: try DatabaseFile(path: twin ?? snapshot)).latestRevision()
            if let raisedRevision, revision < raisedRevision { writer.raise = (revision, raisedRevision) }
            // A member can have a disk of its own, to which no file can be moved.
            let isMoved: Bool = shortcut == .move && (try? LocalFiles.move(snapshot, to: database)) != nil
            if !isMoved { try LocalFiles.copyFile(twin ?? snapshot, to: database) }
            if twin == nil, shortcut == nil { try DatabaseFile(path: database).verifyTrailer() }
            try writer.write(into: directory)
            return isMoved
        } catch let error as DatabaseError {
            try Task.checkCancellation()
            throw NodeError.restoreFailed(member: spec.identity.description, problem: error.detail)
        }
    }

    private static let draftPrefix = "restoring-"

    /// A new path for a temporary directory.
    private var draftPath: String {
        "\(spec.directory.path)/\(Self.draftPrefix)\(String(UInt64.random(in: 0 ... .max), radix: 36))"
    }

    /// Removes the temporary directories that a killed controller has left.
    private func removeUnfinished() throws(NodeError) {
        for name in try LocalFiles.names(in: spec.directory.path) ?? [] where name.hasPrefix(Self.draftPrefix) {
            try LocalFiles.removeTree("\(spec.directory.path)/\(name)")
        }
    }
}
