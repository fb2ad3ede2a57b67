public import Etcd
import Glibc
import Model
import System
import Threads

extension ChangeLog {
    /// Replays the change log onto the plain database file of a backup, up to a revision.
    ///
    /// The file at `path` is replaced when the new file is complete. Until then it stays unchanged.
    ///
    /// - Parameters:
    ///   - end: the revision of the wanted state.
    ///   - path: the plain database file of a backup of this incarnation of the cluster.
    ///   - etcdVersion: the version of the member that sent the backup. It determines how HashKV is computed.
    ///   - bump: how much higher the revision of the new database is. All earlier revisions are compacted.
    ///   - backup: the manifest of that backup, whose writer the segments must have.
    ///   - rights: the users and roles that replace those of the backup.
    ///   - progress: receives the replayed part of the log, from 0 to 1.
    /// - Returns: the figures of the new file.
    /// - Throws: `ArchiveError`, with the code `incomplete` if the log does not reach the revision or does not continue
    ///   the backup, and `contradiction` if a segment is damaged.
    public func replay(
        through end: Int64, onto path: String, etcdVersion: String, bumpedBy bump: Int64 = 0,
        after backup: BackupManifest? = nil, rights: AuthState? = nil,
        progress: @escaping @Sendable (Double) -> Void = { _ in }
    ) async throws -> SnapshotFigures {
        try await BlockingTask.run {
            let new: String = path + ".replayed"
            // A killed process may have left a partial file.
            LinkGuard.unlink(new)
            defer { LinkGuard.unlink(new) }
            do {
                let snapshot: DatabaseFile = try DatabaseFile(path: path)
                let base: DatabaseSummary = try snapshot.summary()
                let route: LogRoute = try await self.route(from: base.revision, to: end)
                var database: DatabaseReplay = try DatabaseReplay(of: snapshot, at: end, to: new, bumpedBy: bump)
                if let rights { try database.replaceRights(with: rights) }
                var replay: StateReplay = StateReplay(database, on: base, of: cluster, backup)
                try await route.read(from: self) { name, bytes in
                    try replay.add(name, bytes)
                    progress(Double(min(name.through, end) - base.revision) / Double(end - base.revision))
                }
                var figures: SnapshotFigures = SnapshotFigures(
                    try replay.finish(at: new, isSnapshot: true, etcdVersion: etcdVersion))
                figures.doubt = replay.writers?.doubt
                try FileTree.perform("renaming the replayed database", path, try File.move(new, to: path))
                return figures
            } catch let error as DatabaseError {
                throw error.converted(for: "the replay of \(subject)")
            }
        }
    }

    private var subject: String { "the change log of \(cluster)" }

    private func route(from base: Int64, to end: Int64) async throws -> LogRoute {
        let index: SegmentIndex = if let planned { planned } else { try await index() }
        guard end >= base, let route = LogRoute(from: base, to: end, in: index) else {
            let reached: Int64 = LogSegmentName.reach(index.names, from: base)
            throw ArchiveError(
                .incomplete, subject, "from the backup at revision \(base) it reaches \(reached), not \(end)")
        }
        return route
    }
}
