package import Etcd
package import Model
import Threads

/// Verifies that the database of a restored member has the figures of its backup; they are read from the file.
///
/// Both proofs throw an `ArchiveError` with the code `contradiction` if a figure differs.
package struct RestoredDatabase: Sendable {
    private let subject: String
    private let path: String
    private let expected: DataFigures
    private var rule: TombstoneRule { TombstoneRule(etcdVersion: expected.etcdVersion ?? "") }

    /// Prepares the proof of a member's `snap/db`, on which no process may run.
    package init(member: String, path: String, expected: DataFigures) {
        subject = "the restored database of \(member)"
        self.path = path
        self.expected = expected
    }

    /// Verifies a database that no member has used since the restore: every figure must be equal.
    ///
    /// The number of old versions is not compared, because a restore finishes a pending compaction.
    ///
    /// `known` spares the reading, if these records were just read and have not changed since.
    package func proveFresh(known: DatabaseSummary? = nil) async throws {
        let summary: DatabaseSummary =
            if let known { known } else { try await read { try $0.summary(tombstones: rule) } }
        try require("revision", expected.revision, summary.revision)
        try require("live keys", expected.keys, Int64(summary.liveKeys))
        try require("leases", expected.leases, Int64(summary.leases))
        try require("auth", expected.authEnabled ? 1 : 0, summary.authEnabled ? 1 : 0)
        try require(summary.hash)
    }

    /// Verifies a database that a member has used since: its content at the backup's revision must be equal.
    ///
    /// Leases may have expired since then, but that deletes keys only at later revisions.
    package func proveUsed() async throws {
        try require(try await read { try $0.hashKV(at: expected.revision, tombstones: rule) })
    }

    private func read<Found: Sendable>(_ body: @escaping @Sendable (DatabaseFile) throws -> Found) async throws -> Found
    {
        do {
            return try await BlockingTask.run { try body(try DatabaseFile(path: path)) }
        } catch let error as DatabaseError {
            throw error.converted(for: subject)
        }
    }

    private func require(_ hash: KeyspaceHash) throws(ArchiveError) {
        try require("compact revision", expected.compactRevision ?? -1, hash.compactRevision)
        try require("HashKV", expected.hashKV, Int64(hash.hash))
    }

    private func require(_ what: String, _ wanted: Int64, _ found: Int64) throws(ArchiveError) {
        guard wanted != found else { return }
        throw ArchiveError(.contradiction, subject, "the backup has \(what) \(wanted), but the file has \(found)")
    }
}
