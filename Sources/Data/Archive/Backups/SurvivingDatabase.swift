public import Etcd
import Glibc
import System
import Threads

/// The data of a stopped member that may be the last of its cluster.
public struct SurvivingDatabase: Sendable {
    /// The name of the member, for messages.
    private let subject: String
    private let path: String
    /// The files of its write-ahead log, in order.
    private let logFiles: [String]
    /// Its version, which determines how HashKV is computed.
    private let etcdVersion: String
    /// The revision of the member's data; 0 if it is the last one in the database.
    ///
    /// An etcd that runs on a copy removes the keys of leases that expire, which adds revisions.
    public var revision: Int64 = 0

    public init(of member: String, at path: String, logFiles: [String], etcdVersion: String) {
        subject = "the database of \(member)"
        self.path = path
        self.logFiles = logFiles
        self.etcdVersion = etcdVersion
    }

    /// Marks all entries of the write-ahead log as committed; see `WriteAheadLog.commitAll`.
    ///
    /// - Parameter isLearner: Whether the member has no vote, so that it needs one to run alone.
    /// - Returns: the end of the log.
    /// - Throws: `ArchiveError` if the log is damaged or cannot be written.
    public func commitLog(isLearner: Bool = false) async throws -> WriteAheadLog {
        try await read {
            var log = try WriteAheadLog(files: logFiles)
            // A hole in the log looks like its end. The summary reports a database that cannot be read.
            if let applied = try? DatabaseFile(path: path).storedMembers().index, log.index < applied {
                throw ArchiveError(.damaged, subject, "it has entry \(applied), but its log ends at \(log.index)")
            }
            try log.commitAll()
            if isLearner, let own = logFiles.last.flatMap(RaftIdentity.init(logFile:)) { try log.promote(own.member) }
            return log
        }
    }

    /// Verifies the database and reads its figures.
    public func summary() async throws -> DatabaseSummary {
        try await read {
            let rule = TombstoneRule(etcdVersion: etcdVersion)
            let summary = try DatabaseFile(path: path).summary(tombstones: rule)
            guard revision > 0, summary.revision > revision else { return summary }
            let earlier = "\(path).earlier"
            defer { LinkGuard.unlink(earlier) }
            _ = try write(to: earlier)
            return try DatabaseFile(path: earlier).summary(tombstones: rule)
        }
    }

    /// The number of keys that were written or deleted after a revision.
    public func keysChanged(after revision: Int64) async throws -> Int {
        let last = self.revision > 0 ? self.revision : .max
        return try await read { try DatabaseFile(path: path).keysChanged(after: revision, through: last) }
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
        let last = revision > 0 ? revision : try database.summary().revision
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
