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
    package private(set) var plan: StatePlan
    /// The figures, read from the file.
    package let summary: DatabaseSummary
    /// The last member list that the cluster reported up to this state; nil if neither the backup nor the log has one.
    package private(set) var reportedMembers: [EtcdMember]?
    /// Why this latest state may have rights that were taken away; nil if it has today's, and for an earlier state.
    package private(set) var rightsObstacle: String?

    /// Describes a verified file that has the data of a backup, up to its own revision.
    package init(of backup: BackupManifest, _ summary: DatabaseSummary) {
        plan = StatePlan(backup, at: summary.revision)
        self.summary = summary
        reportedMembers = backup.members
    }

    /// Writes a new file, which only this user can read; it is not flushed to disk.
    ///
    /// If the stored bytes are bad, the feed is read once more, so that it can choose another backup.
    ///
    /// - Parameters:
    ///   - feed: The parts of the state.
    ///   - path: The path, in an existing directory. After an error there is no file.
    ///   - isSnapshot: Whether the file is for other tools: it ends with its SHA-256, and fits the quota of its source.
    ///   - progress: Gets the number of written bytes of the backup, and their total.
    /// - Returns: The plan and the figures.
    /// - Throws: `ArchiveError`; the errors of `feed`.
    package static func write(
        _ feed: @escaping StatePart.Feed, to path: String, isSnapshot: Bool,
        progress: @escaping @Sendable (Int, Int) -> Void = { _, _ in }
    ) async throws -> StateFile {
        do {
            return try await writeOnce({ try await feed(false, $0) }, to: path, isSnapshot, progress)
        } catch let error as ArchiveError where error.mayBeOfOneObject {
            return try await writeOnce({ try await feed(true, $0) }, to: path, isSnapshot, progress)
        }
    }

    /// The same for parts that have no alternative.
    static func writeOnce(
        _ parts: @escaping @Sendable ((StatePart) async throws -> Void) async throws -> Void, to path: String,
        _ isSnapshot: Bool, _ progress: @escaping @Sendable (Int, Int) -> Void
    ) async throws -> StateFile {
        try await BlockingTask.run {
            let writer = try Writer(path: path, progress: progress)
            do {
                try await BoundedChannel<StatePart>.connect(parts, size: \.byteCount, to: { try await writer.take($0) })
                return try await writer.result(isSnapshot: isSnapshot)
            } catch {
                writer.discard()
                // A failing disk of this machine says nothing about the backup.
                guard let error = error as? DatabaseError else { throw error }
                if case .unreadable = error.code { throw error }
                throw error.converted(forBackup: writer.plan.backup.id)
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

    /// Reads a feed that has no data: its plan, and the node files if it has them.
    package static func head(of feed: StatePart.Feed) async throws -> (plan: StatePlan, nodeFiles: [NodeFileSet]?) {
        var found: StatePlan?
        var files: [NodeFileSet]?
        try await feed(false) { part in
            if case .failure(let error) = part { throw error }
            if case .plan(let plan) = part { found = plan }
            if case .rights(let rights) = part { found?.rights = rights }
            if case .nodeFiles(let sets) = part { files = sets }
        }
        guard let found else { throw StatePart.unknown }
        return (found, files)
    }

    /// Takes the parts in their order.
    private final class Writer {
        private(set) var plan: StatePlan = StatePlan()
        private let path: String
        private let progress: (Int, Int) -> Void
        private let draft: StagingFile
        /// The SHA-256 takes longest, so another thread computes it from the file while that grows and is read.
        private let digest: Task<SnapshotDigest, any Error>
        private let written: AsyncStream<Int>.Continuation
        private var receiver: ContentReceiver?
        /// Whether the backup is verified, and has got its path.
        private var isPlaced: Bool = false
        private var replay: StateReplay?
        private var rights: StateRights.Outcome?
        private var hasEnded: Bool = false

        init(path: String, progress: @escaping (Int, Int) -> Void) throws {
            self.path = path
            self.progress = progress
            draft = try StagingFile(in: File.parent(path), owner: "state")
            let file: FileReader = try FileReader(path: draft.path, subject: path)
            let sizes = AsyncStream<Int>.makeStream(bufferingPolicy: .bufferingNewest(1))
            written = sizes.continuation
            digest = Task { [stream = sizes.stream] in
                try await BlockingTask.run {
                    var digest: SnapshotDigest = SnapshotDigest()
                    for await size in stream { try digest.update(from: file, upTo: size) }
                    return digest
                }
            }
        }

        func take(_ part: StatePart) async throws {
            switch part {
            case .failure(let error): throw error
            case .nodeFiles: break
            case .rights(let rights): plan.rights = rights
            case .end: hasEnded = true
            case .plan(let plan):
                self.plan = plan
                let size = Int(plan.backup.file.size)
                try draft.reserve(size)
                receiver = try ContentReceiver(plan.backup, hashes: false) { [draft, progress, written] bytes in
                    try draft.append(bytes)
                    written.yield(draft.byteCount)
                    progress(draft.byteCount, size)
                }
            case .content(let bytes):
                guard let receiver, !isPlaced else { throw StatePart.unknown }
                try receiver.write(bytes)
            case .segment(let name, let bytes):
                if replay == nil { try beginReplay(on: try await verifyBackup(), hasChanges: true) }
                try replay?.add(name, bytes)
            }
        }

        func result(isSnapshot: Bool) async throws -> StateFile {
            let isComplete: Bool = hasEnded && (replay != nil || plan.revision == plan.backup.content.revision)
            guard isComplete else {
                throw ArchiveError(
                    .incomplete, "the data from the controller", "it ends too early", remedy: "run the command again")
            }
            let base: DatabaseSummary? = replay == nil ? try await verifyBackup() : nil
            if let base { try beginReplay(on: base, hasChanges: false) }
            let summary: DatabaseSummary? = try await replay?.finish(
                at: path, etcdVersion: plan.backup.etcdVersion,
                snapshot: isSnapshot ? DatabaseFitting(quota: plan.backup.expectedQuota) : nil)
            guard var found = summary ?? base else { throw StatePart.unknown }
            var added: [String] = [replay?.writers?.doubt].compactMap(\.self) + (rights?.warnings ?? [])
            added += replay?.warnings ?? []
            if isSnapshot { added += try makeSnapshot(of: &found) }
            var file: StateFile = StateFile(of: plan.backup, found)
            file.plan = plan
            file.reportedMembers = replay?.members ?? file.reportedMembers
            file.plan.notes += added
            file.rightsObstacle = rights?.obstacle
            return file
        }

        /// Fits the file for a restore by other tools, and returns the warnings.
        private func makeSnapshot(of summary: inout DatabaseSummary) throws -> [String] {
            let quota: DatabaseQuota = plan.backup.expectedQuota
            // A backup itself keeps its bytes if a member can serve them.
            let isKept: Bool = replay == nil && quota.takesWrite(at: Int64(summary.byteCount))
            let outcome: DatabaseFitting.Outcome = try DatabaseFitting(
                quota: isKept ? nil : quota, tombstones: TombstoneRule(etcdVersion: plan.backup.etcdVersion)
            ).apply(to: path, summary, isSnapshot: true)
            summary = outcome.summary
            let size: Int64 = Int64(summary.byteCount)
            guard let obstacle = quota.obstacle(at: size) else { return outcome.warnings }
            let flag: String = "--quota-backend-bytes=\(DatabaseQuota.suggested(for: size).bytes)"
            return outcome.warnings + ["\(obstacle); start the restored members with \(flag)"]
        }

        /// Opens the verified backup for changes, unless neither keys nor rights change.
        private func beginReplay(on base: DatabaseSummary, hasChanges: Bool) throws {
            let file: DatabaseFile = try DatabaseFile(path: path)
            let stored: AuthState? = plan.rights == nil ? nil : try AuthState(of: file)
            rights = stored.flatMap { plan.rights?.outcome(for: $0) }
            guard hasChanges || rights?.state != stored else { return }
            var database: DatabaseReplay = try DatabaseReplay(appendingTo: file, base, through: plan.revision)
            if let state = rights?.state, state != stored { try database.replaceRights(with: state) }
            replay = StateReplay(database, on: base, of: plan.backup.id.cluster, plan.backup)
        }

        func discard() {
            digest.cancel()
            if isPlaced { LinkGuard.unlink(path) }
            draft.discard()
        }

        private func verifyBackup() async throws -> DatabaseSummary {
            guard let receiver else { throw StatePart.unknown }
            try receiver.finish()
            written.finish()
            let comparison: ManifestComparison = ManifestComparison(plan.backup)
            let summary: Result<DatabaseSummary, any Error> = Result {
                try comparison.prove(DatabaseOutline(try DatabaseFile(path: draft.path, isLockIgnored: true)))
            }
            // A wrong digest explains wrong figures.
            try comparison.compare(
                try await withTaskCancellationHandler {
                    try await digest.value
                } onCancel: { [digest] in
                    digest.cancel()
                })
            let proven: DatabaseSummary = try summary.get()
            try FileTree.adopt(draft.path, as: path)
            draft.discard()
            isPlaced = true
            return proven
        }
    }
}
