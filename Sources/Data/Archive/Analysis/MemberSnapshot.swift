import Crypto
public import Etcd
public import Model
import Threads

/// The data of a member at one moment, for questions that need all of it.
///
/// It is in a temporary file without a name, which disappears with this object. Reading a snapshot costs the member less
/// than reading its keys.
public struct MemberSnapshot: Sendable {
    public let database: DatabaseFile
    /// When the snapshot began.
    public let time: Timestamp

    private let file: ScratchFile

    /// Receives a snapshot and checks its SHA-256.
    ///
    /// - Parameters:
    ///   - pieces: The pieces that the member sends.
    ///   - subject: The member, as messages name it.
    ///   - scratch: A directory with space for the database.
    ///   - patience: How long the member may send nothing.
    /// - Returns: The data of the member.
    /// - Throws: `ArchiveError`; the errors of `pieces`.
    public static func receive<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, from subject: String, scratch: String, patience: Duration = .seconds(30)
    ) async throws -> MemberSnapshot where Pieces.Element: SnapshotPiece {
        try await BlockingTask.run {
            let (file, time) = (try ScratchFile(in: scratch), Timestamp.now)
            try await SnapshotDigest.receive(pieces, from: subject, patience: patience) { bytes, received, expected in
                if received == bytes.count { try file.reserve(expected + SHA256.byteCount) }
                try file.append(bytes)
            }
            return try MemberSnapshot(file, subject, time)
        }
    }

    /// Reads the snapshot of a member with this name.
    ///
    /// - Throws: `ArchiveError`, `EtcdError`, `DatabaseError`.
    public static func read(_ member: EtcdClient, named name: String, scratch: String) async throws -> MemberSnapshot {
        try await receive(DeferredSnapshot(of: member).admitted(), from: "the snapshot of \(name)", scratch: scratch)
    }

    /// Reads the snapshot of a member and checks its SHA-256, but keeps only its outline in the scratch directory.
    ///
    /// `willBegin` is called when the snapshot has got its turn.
    ///
    /// - Throws: `ArchiveError`, `EtcdError`, `DatabaseError`.
    package static func outline(
        of member: EtcdClient, named name: String, scratch: String, willBegin: @escaping @Sendable () async -> Void = {}
    ) async throws -> DatabaseOutline {
        try await BlockingTask.run {
            let (file, subject): (OutlineFile, String) = (try OutlineFile(in: scratch), "the snapshot of \(name)")
            let pieces: DeferredSnapshot = try await DeferredSnapshot(of: member).admitted()
            await willBegin()
            try await SnapshotDigest.receive(pieces, from: subject, patience: .seconds(30)) {
                bytes, _, expected in try file.append(bytes, of: expected)
            }
            return try file.finish(named: subject)
        }
    }

    /// The hashes of a member at a revision, from its snapshot, for a comparison with other members.
    ///
    /// - Throws: `ArchiveError`, `EtcdError`, `DatabaseError`.
    public static func hashes(
        of member: EtcdClient, named name: String, at revision: Int64, scratch: String
    ) async throws -> SnapshotHashes {
        let outline: DatabaseOutline = try await outline(of: member, named: name, scratch: scratch)
        return try await BlockingTask.run { try SnapshotHashes(of: outline, at: revision) }
    }

    private init(_ file: ScratchFile, _ subject: String, _ time: Timestamp) throws(DatabaseError) {
        database = try DatabaseFile(path: file.path, isLockIgnored: true, name: subject)
        (self.file, self.time) = (file, time)
    }
}
