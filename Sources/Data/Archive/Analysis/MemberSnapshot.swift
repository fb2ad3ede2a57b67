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
        try await receive(DeferredSnapshot(of: member), from: "the snapshot of \(name)", scratch: scratch)
    }

    /// The hashes at a revision, for a comparison with other members.
    ///
    /// - Throws: `DatabaseError`.
    public func hashes(at revision: Int64) async throws -> SnapshotHashes {
        try await BlockingTask.run { try SnapshotHashes(of: database, at: revision) }
    }

    private init(_ file: ScratchFile, _ subject: String, _ time: Timestamp) throws(DatabaseError) {
        database = try DatabaseFile(path: file.path, isLockIgnored: true, name: subject)
        (self.file, self.time) = (file, time)
    }
}
