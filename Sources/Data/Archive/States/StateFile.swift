package import Etcd
import Glibc
import Model
import System
import Threads

/// A verified database file with a state of a cluster.
///
/// The backup is decompressed, hashed and written while it arrives, and the change log is appended to the same file.
package struct StateFile: Sendable {
    /// The backup and the revision.
    package let plan: StatePlan
    /// The figures, read from the file.
    package let summary: DatabaseSummary
    /// The last member list that the cluster reported up to this state; nil if neither the backup nor the log has one.
    package let reportedMembers: [EtcdMember]?

    /// Writes a new file, which only this user can read; it is not flushed to disk.
    ///
    /// If the stored bytes are bad, the feed is read once more, so that it can choose another backup.
    ///
    /// - Parameters:
    ///   - feed: The parts of the state.
    ///   - path: The path, in an existing directory. After an error there is no file.
    ///   - isSnapshot: Whether the file must end with its SHA-256.
    ///   - progress: Gets the number of written bytes of the backup, and their total.
    /// - Returns: The plan and the figures.
    /// - Throws: `ArchiveError`; the errors of `feed`.
    package static func write(
        _ feed: @escaping StatePart.Feed, to path: String, isSnapshot: Bool,
        progress: @escaping @Sendable (Int, Int) -> Void = { _, _ in }
    ) async throws -> StateFile {
        do {
            return try await writeOnce(feed, to: path, isSnapshot: isSnapshot, progress: progress)
        } catch let error as ArchiveError where error.mayBeOfOneObject {
            return try await writeOnce(feed, to: path, isSnapshot: isSnapshot, progress: progress)
        }
    }

    private static func writeOnce(
        _ feed: @escaping StatePart.Feed, to path: String, isSnapshot: Bool,
        progress: @escaping @Sendable (Int, Int) -> Void
    ) async throws -> StateFile {
        try await BlockingTask.run {
            let writer = try Writer(path: path, isSnapshot: isSnapshot, progress: progress)
            do {
                try await BoundedChannel<StatePart>.connect(feed) { try writer.take($0) }
                return try writer.result()
            } catch {
                writer.discard()
                guard let error = error as? DatabaseError else { throw error }
                if error.code == .cancelled { throw CancellationError() }
                if case .unreadable = error.code { throw error }
                throw ArchiveError(.contradiction, writer.subject, error.detail)
            }
        }
    }

    /// Writes a snapshot to a new file, which appears when it is complete and on disk.
    ///
    /// - Throws: `ArchiveError`, with the code `exists` if the path already exists; the errors of `feed`.
    package static func export(_ feed: @escaping StatePart.Feed, to path: String) async throws -> StateFile {
        let draft = "\(path).\(getpid()).part"
        let state = try await write(feed, to: draft, isSnapshot: true)
        defer { LinkGuard.unlink(draft) }
        try await BlockingTask.run {
            try FileTree.perform("writing", path, try File.sync(draft))
            try FileTree.publish(draft, as: path)
        }
        return state
    }

    /// Reads only the plan of a feed.
    package static func plan(of feed: StatePart.Feed) async throws -> StatePlan {
        var found: StatePlan?
        try await feed { part in
            if case .failure(let error) = part { throw error }
            if case .plan(let plan) = part { found = plan }
        }
        guard let found else { throw StatePart.unknown }
        return found
    }

    /// Takes the parts in their order.
    private final class Writer {
        private let path: String
        private let isSnapshot: Bool
        private let progress: (Int, Int) -> Void
        private let draft: StagingFile
        private var plan: StatePlan = StatePlan()
        private var receiver: ContentReceiver?
        /// The figures of the backup, after it was verified and got its path.
        private var base: DatabaseSummary?
        private var replay: DatabaseReplay?
        private var trail: LeaseTrail = LeaseTrail(after: 0, through: 0)
        private var writers: WriterTrail?
        private var loggedMembers: [EtcdMember]?
        private var hasEnded: Bool = false

        init(path: String, isSnapshot: Bool, progress: @escaping (Int, Int) -> Void) throws {
            (self.path, self.isSnapshot, self.progress) = (path, isSnapshot, progress)
            draft = try StagingFile(in: File.parent(path), owner: "state")
        }

        var subject: String { plan.backup.id.description }

        private var rule: TombstoneRule { TombstoneRule(etcdVersion: plan.backup.etcdVersion) }

        func take(_ part: StatePart) throws {
            switch part {
            case .failure(let error): throw error
            case .nodeFiles: break
            case .end: hasEnded = true
            case .plan(let plan):
                self.plan = plan
                trail = LeaseTrail(after: plan.backup.content.revision, through: plan.revision)
                writers = WriterTrail(after: plan.backup)
                let size = Int(plan.backup.file.size)
                try draft.reserve(size)
                receiver = try ContentReceiver(plan.backup) { [draft, progress] bytes in
                    try draft.append(bytes)
                    progress(draft.byteCount, size)
                }
            case .content(let bytes):
                guard let receiver, base == nil else { throw StatePart.unknown }
                try receiver.write(bytes)
            case .segment(let name, let bytes):
                if base == nil {
                    _ = try verifyBackup()
                    replay = try DatabaseReplay(
                        appendingTo: try DatabaseFile(path: path), path: path, through: plan.revision)
                }
                let segment = try LogSegment(bytes: bytes, as: name)
                try segment.require(plan.backup.id.cluster)
                // The segment after the state only has notes about leases.
                if name.after < plan.revision { try writers?.add(segment) }
                for entry in segment.entries { try replay?.add(entry.change) }
                trail.add(segment)
                for note in segment.memberNotes
                where note.revision >= plan.backup.content.revision && note.revision <= plan.revision {
                    loggedMembers = note.members
                }
            }
        }

        func result() throws -> StateFile {
            guard hasEnded else {
                throw ArchiveError(
                    .incomplete, "the data from the controller", "it ends too early", remedy: "run the command again")
            }
            let base = try base ?? verifyBackup()
            var summary = base
            if let replay {
                _ = try replay.finish(leases: trail.leases, isSnapshot: isSnapshot)
                summary = try DatabaseFile(path: path).summary(tombstones: rule)
            }
            let foreign = summary.versionGaps - base.versionGaps
            guard foreign <= 0, summary.revision == plan.revision else {
                throw ArchiveError(
                    .incomplete, "the change log of \(plan.backup.id.cluster)",
                    "it does not continue the backup at revision \(base.revision): its changes belong to another "
                        + "history of the keys",
                    remedy: "restore the backup without later changes, or start from another backup")
            }
            var noted: StatePlan = plan
            if let doubt = writers?.doubt {
                noted.note = StateWarnings.text(of: [plan.note, doubt].compactMap(\.self))
            }
            return StateFile(plan: noted, summary: summary, reportedMembers: loggedMembers ?? plan.backup.members)
        }

        func discard() {
            if base != nil { LinkGuard.unlink(path) }
            draft.discard()
        }

        private func verifyBackup() throws -> DatabaseSummary {
            guard let receiver else { throw StatePart.unknown }
            try receiver.finish()
            let summary = try DatabaseFile(path: draft.path, isLockIgnored: true).summary(tombstones: rule)
            try ManifestComparison(plan.backup, subject: subject).compare(BackupManifest.Content(summary))
            try FileTree.publish(draft.path, as: path)
            draft.discard()
            base = summary
            return summary
        }
    }
}
