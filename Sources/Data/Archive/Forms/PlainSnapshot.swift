import Crypto
import Etcd
import Glibc
import System
import Threads

/// The plain form of a snapshot: a database followed by its SHA-256, as `etcdctl snapshot restore` requires it.
public struct PlainSnapshot: Sendable {
    /// The size in bytes.
    public let byteCount: Int
    /// The SHA-256 of all bytes in hexadecimal, as `sha256sum` prints it.
    public let sha256: String
    /// What is unproven or guessed if the file was the database of a member, whose data was copied into a new snapshot.
    public let warnings: [String]

    private let reader: FileReader
    /// Keeps the file until it is no longer read.
    private let source: SnapshotFile

    /// Verifies a snapshot and makes it readable in its plain form.
    ///
    /// The directory `scratch` needs space for a copy if the file is the database of a member.
    ///
    /// - Throws: `DatabaseError` or `ArchiveError`.
    public init(_ source: SnapshotFile, scratch: String) async throws {
        (reader, byteCount, sha256, warnings) = try await BlockingTask.run {
            let database = source.database
            if database.trailer != nil {
                let digest = try database.verifyTrailer()
                return (
                    try FileReader(path: source.plainPath, subject: database.path), database.byteCount,
                    Hex.encode(digest), [String]()
                )
            }
            let place: String = try Self.newPath(in: scratch)
            defer { LinkGuard.unlink(place) }
            let replay: DatabaseReplay = try DatabaseReplay(of: database, at: database.summary().revision, to: place)
            let warnings: [String] =
                ["the database of a member has no checksum; damage in it can stay undetected"] + replay.warnings()
            let digest = try replay.finish()
            let copy = try FileReader(path: place, subject: database.path)
            return (copy, try copy.byteCount(), Hex.encode(digest), warnings)
        }
        self.source = source
    }

    /// The bytes of a snapshot from which a cluster without data is created.
    package static func empty(scratch: String) async throws -> [UInt8] {
        try await BlockingTask.run {
            let place: String = try newPath(in: scratch)
            defer { LinkGuard.unlink(place) }
            try SystemContent.empty.writeWithoutKeys(to: place)
            let file: FileReader = try FileReader(path: place, subject: "the empty snapshot")
            return try file.bytes(at: 0, try file.byteCount())
        }
    }

    /// The next start removes a file with such a name that a killed process has left.
    private static func newPath(in scratch: String) throws(ArchiveError) -> String {
        try FileTree.makeDirectories(scratch)
        return "\(scratch)/\(StagingFile.prefix)plain-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
    }

    /// The bytes at a position; fewer than `count` only at the end.
    ///
    /// - Throws: `ArchiveError`.
    public func bytes(at position: Int, _ count: Int) async throws -> [UInt8] {
        let reader = reader
        return try await BlockingTask.run { try reader.bytes(at: position, count) }
    }

    /// Writes the snapshot to a new file, which only this user can read.
    ///
    /// The file appears when it is complete.
    ///
    /// - Throws: `ArchiveError`, with the code `exists` if the path already exists.
    public func write(to path: String) async throws {
        let reader = reader
        try await BlockingTask.run {
            let draft = "\(path).\(getpid()).part"
            defer { LinkGuard.unlink(draft) }
            let descriptor = LinkGuard.open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
            guard descriptor >= 0 else { throw ArchiveError.system("creating a file", path, errno: errno) }
            defer { close(descriptor) }
            var position = 0
            while true {
                let piece = try reader.bytes(at: position, 1 << 20)
                guard !piece.isEmpty else { break }
                let code = piece.withUnsafeBytes { PacedWriting.write($0, to: descriptor, at: position) }
                position += piece.count
                guard code == 0 else { throw ArchiveError.system("writing", path, errno: code) }
                try Task.checkCancellation()
            }
            try FileTree.perform("writing", path, try File.sync(descriptor, path))
            try FileTree.publish(draft, as: path)
        }
    }
}
