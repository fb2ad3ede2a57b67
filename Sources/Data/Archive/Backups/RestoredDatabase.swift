import Etcd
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
    public var expected: Figures

    /// The figures that a restore must preserve, from the manifest of the backup.
    public struct Figures: Sendable, Equatable {
        /// The latest revision.
        public var revision: Int64
        /// The revision up to which history is compacted; nil if history was never compacted.
        public var compactRevision: Int64?
        public var liveKeys: Int64
        public var leases: Int64
        /// Whether requests need a user.
        public var authEnabled: Bool
        /// etcd's HashKV at the revision.
        public var hashKV: Int64
        /// The etcd version whose rules were used for the hash.
        public var etcdVersion: String

        /// The revision, if all history before it is compacted, as it is after a raise.
        package var raisedRevision: Int64? { compactRevision == revision ? revision : nil }

        public init(
            revision: Int64, compactRevision: Int64?, liveKeys: Int64, leases: Int64, authEnabled: Bool, hashKV: Int64,
            etcdVersion: String
        ) {
            self.revision = revision
            self.compactRevision = compactRevision
            self.liveKeys = liveKeys
            self.leases = leases
            self.authEnabled = authEnabled
            self.hashKV = hashKV
            self.etcdVersion = etcdVersion
        }
    }

    public init(member: String, path: String, expected: Figures) {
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
            try require("live keys", expected.liveKeys, Int64(summary.liveKeys))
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
            return try body(try DatabaseFile(path: path), TombstoneRule(etcdVersion: expected.etcdVersion))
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
