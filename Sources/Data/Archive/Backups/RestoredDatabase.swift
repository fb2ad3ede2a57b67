import Etcd
public import Model
import Threads

/// Verifies that the database of a restored member matches its backup.
///
/// The figures are read from the file, not from the member.
public struct RestoredDatabase: Sendable {
    /// The name of the member, for messages.
    public var member: String
    /// The path of the member's `snap/db`.
    ///
    /// No process may run on it.
    public var path: String
    public var expected: DataFigures

    public init(member: String, path: String, expected: DataFigures) {
        self.member = member
        self.path = path
        self.expected = expected
    }

    /// Verifies a database that no member has used since the restore: every figure must be equal.
    ///
    /// The number of old versions is not compared, because a restore finishes a pending compaction.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if a figure differs.
    public func proveFresh() async throws {
        try await BlockingTask.run {
            let summary = try read { file, rule throws(DatabaseError) in try file.summary(tombstones: rule) }
            try require("revision", expected.revision, summary.revision)
            try require("live keys", expected.keys, Int64(summary.liveKeys))
            try require("leases", expected.leases, Int64(summary.leases))
            try require("auth", expected.authEnabled ? 1 : 0, summary.authEnabled ? 1 : 0)
            try require(summary.hash)
        }
    }

    /// Verifies a database that a member has used since the restore: its content at the backup's revision must be
    /// equal.
    ///
    /// Leases may have expired since then. Their expiry deletes keys at later revisions only, so the compared revision
    /// does not change.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if the hash differs.
    public func proveUsed() async throws {
        try await BlockingTask.run {
            try require(
                try read { file, rule throws(DatabaseError) in
                    try file.hashKV(at: expected.revision, tombstones: rule)
                })
        }
    }

    private func read<Result>(
        _ body: (DatabaseFile, TombstoneRule) throws(DatabaseError) -> Result
    ) throws -> Result {
        do throws(DatabaseError) {
            return try body(try DatabaseFile(path: path), TombstoneRule(etcdVersion: expected.etcdVersion ?? ""))
        } catch {
            throw error.converted(for: "the restored database of \(member)")
        }
    }

    private func require(_ hash: KeyspaceHash) throws(ArchiveError) {
        try require("compact revision", expected.compactRevision ?? -1, hash.compactRevision)
        try require("HashKV", expected.hashKV, Int64(hash.hash))
    }

    private func require(_ what: String, _ wanted: Int64, _ found: Int64) throws(ArchiveError) {
        guard wanted == found else {
            throw ArchiveError(
                .contradiction, "the restored database of \(member)",
                "the backup has \(what) \(wanted), but the file has \(found)")
        }
    }
}
