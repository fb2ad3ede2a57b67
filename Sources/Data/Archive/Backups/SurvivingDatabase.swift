public import Etcd
import Glibc
import System
import Threads

/// The data of a stopped member that may be the last of its cluster.
public struct SurvivingDatabase: Sendable {
    /// The name of the member, for messages.
    private let subject: String
    private let path: String
    /// Its version, which determines how HashKV is computed.
    private let etcdVersion: String

    public init(of member: String, at path: String, etcdVersion: String) {
        subject = "the database of \(member)"
        self.path = path
        self.etcdVersion = etcdVersion
    }

    /// Verifies the database and reads its figures.
    public func summary() async throws -> DatabaseSummary {
        try await read { try DatabaseFile(path: path).summary(tombstones: TombstoneRule(etcdVersion: etcdVersion)) }
    }

    /// The number of keys that were written or deleted after a revision, up to the last one.
    public func keysChanged(after revision: Int64, through last: Int64) async throws -> Int {
        try await read { try DatabaseFile(path: path).keysChanged(after: revision, through: last) }
    }

    /// Makes a snapshot, from which new members can be created.
    ///
    /// - Parameter target: The path of the snapshot; an existing file is replaced.
    /// - Returns: the figures of the snapshot.
    /// - Throws: `ArchiveError`.
    public func makeSnapshot(at target: String) async throws -> SnapshotFigures {
        try await read {
            let warnings: [String] = try write(to: target)
            var figures: SnapshotFigures = try SnapshotFigures(of: target, etcdVersion: etcdVersion)
            figures.warnings = warnings
            return figures
        }
    }

    /// Writes a snapshot, and returns what it guesses.
    private func write(to target: String) throws(DatabaseError) -> [String] {
        LinkGuard.unlink(target)
        let database = try DatabaseFile(path: path)
        let last: Int64 = try BucketList(of: database).latestRevision()
        let copy: DatabaseReplay = try DatabaseReplay(of: database, at: last, to: target)
        let warnings: [String] = copy.warnings()
        _ = try copy.finish()
        return warnings
    }

    private func read<Result: Sendable>(_ body: @Sendable @escaping () throws -> Result) async throws -> Result {
        let subject = subject
        return try await BlockingTask.run {
            do {
                return try body()
            } catch let error as DatabaseError {
                throw error.converted(for: subject)
            }
        }
    }
}
