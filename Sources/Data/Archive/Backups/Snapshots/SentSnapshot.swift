import Crypto
import Etcd
import Glibc
public import Model
import System
import Threads

/// A snapshot that a client sends to this machine in pieces, to create a cluster from it.
public struct SentSnapshot: Sendable {
    private let path: String
    /// The name of the file in messages.
    private let subject: String

    /// Creates access to a file.
    public init(at path: String, named subject: String) {
        self.path = path
        self.subject = subject
    }

    /// The number of bytes received so far.
    public var received: Int64 { Int64(File.size(path) ?? 0) }

    /// Stores a piece and returns the position after it.
    ///
    /// The directory must exist. Storing the same piece again changes nothing.
    ///
    /// - Throws: `ArchiveError` with the code `storageFull` if there is no space.
    public func write(_ bytes: [UInt8], at offset: Int64) async throws -> Int64 {
        try await BlockingTask.run {
            let descriptor = LinkGuard.open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
            guard descriptor >= 0 else { throw ArchiveError.system("creating a file", path, errno: errno) }
            defer { close(descriptor) }
            let code = bytes.withUnsafeBytes { PacedWriting.write($0, to: descriptor, at: Int(offset)) }
            guard code == 0 else { throw ArchiveError.system("writing \(bytes.count) bytes", path, errno: code) }
            return offset + Int64(bytes.count)
        }
    }

    public struct Figures: Sendable {
        /// The figures of the file as it was sent.
        public var original: SnapshotFigures
        /// The figures after the revision was increased or the file was made smaller, if that was done.
        public var bumped: SnapshotFigures?
        /// The version of the source cluster, such as `3.5.0`; nil if the file does not contain it.
        public var clusterVersion: String?
    }

    /// Verifies the file, and makes the snapshot for the new members at `target`.
    ///
    /// The file itself stays unchanged, so that the call can be repeated.
    ///
    /// - Parameters:
    ///   - target: the path of the snapshot; an existing file is replaced.
    ///   - sha256: the expected SHA-256 of the file in hexadecimal.
    ///   - etcdVersion: the version that determines how HashKV is computed.
    ///   - bump: how much higher the revision of the snapshot is. All earlier revisions are compacted.
    ///   - quota: the quota of the new members; see `DatabaseFitting`.
    ///   - defersRaise: whether the snapshot may keep its revision, because the caller raises that of the members.
    /// - Returns: the figures of the file.
    /// - Throws: `ArchiveError` with the code `contradiction` if the bytes differ from the expected ones, `damaged` if
    ///   they are not a valid snapshot.
    public func prepare(
        at target: String, sha256: String, etcdVersion: String, bumpedBy bump: Int64, quota: ByteCount? = nil,
        defersRaise: Bool = false
    ) async throws -> Figures {
        try await BlockingTask.run {
            do {
                let database = try DatabaseFile(path: path)
                let rule: TombstoneRule = TombstoneRule(etcdVersion: etcdVersion)
                async let reading: DatabaseSummary = BlockingTask.run { try database.summary(tombstones: rule) }
                let digest = Hex.encode(try database.verifyTrailer())
                guard digest == sha256 else {
                    throw ArchiveError(
                        .contradiction, subject, "its SHA-256 is \(digest), but the record expects \(sha256)",
                        remedy: "delete the record, and send the file again")
                }
                let summary: DatabaseSummary = try await reading
                var figures = Figures(
                    original: SnapshotFigures(summary), bumped: nil,
                    clusterVersion: summary.clusterVersion)
                LinkGuard.unlink(target)
                let limit: DatabaseQuota? = quota.map(DatabaseQuota.init)
                let fitting: DatabaseFitting = DatabaseFitting(bump: bump, quota: limit, tombstones: rule)
                if defersRaise { figures.bumped = try fitting.marked(summary, in: database).map(SnapshotFigures.init) }
                if figures.bumped == nil, bump > 0 || limit?.takesWrite(at: figures.original.size) == false {
                    let copy: DatabaseFitting.Outcome = try fitting.copy(
                        database, summary, to: target, isSnapshot: true)
                    figures.bumped = SnapshotFigures(copy.summary)
                    figures.bumped?.warnings = copy.warnings
                } else if LinkGuard.link(path, target) != 0 {
                    throw ArchiveError.system("linking the snapshot", target, errno: errno)
                }
                return figures
            } catch let error as DatabaseError {
                throw error.converted(for: subject)
            }
        }
    }
}
