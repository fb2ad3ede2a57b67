package import Etcd
import Model
import Threads

extension ChangeLog {
    /// Replays the change log onto the plain database file of a backup, up to a revision.
    ///
    /// The file at `path` is changed in place, and is unusable after an error.
    ///
    /// - Parameters:
    ///   - end: the revision of the wanted state.
    ///   - path: the plain database file of a backup of this incarnation of the cluster.
    ///   - known: the figures of that file, if the caller has them.
    ///   - etcdVersion: the version of the member that sent the backup. It determines how HashKV is computed.
    ///   - bump: how much higher the revision of the new database is. All earlier revisions are compacted.
    ///   - quota: the quota of the new members; see `DatabaseFitting`.
    ///   - backup: the manifest of that backup, whose writer the segments must have.
    ///   - rights: the users and roles that replace those of the backup.
    ///   - progress: receives the replayed part of the log, from 0 to 1.
    /// - Returns: the figures of the new file.
    /// - Throws: `ArchiveError`, with the code `incomplete` if the log does not reach the revision or does not continue
    ///   the backup, and `contradiction` if a segment is damaged.
    package func replay(
        through end: Int64, onto path: String, _ known: DatabaseSummary? = nil, etcdVersion: String,
        bumpedBy bump: Int64 = 0, quota: DatabaseQuota? = nil, after backup: BackupManifest? = nil,
        rights: AuthState? = nil, progress: @escaping @Sendable (Double) -> Void = { _ in }
    ) async throws -> SnapshotFigures {
        try await BlockingTask.run {
            do {
                let rule: TombstoneRule = TombstoneRule(etcdVersion: etcdVersion)
                let base: DatabaseSummary = try known ?? DatabaseFile(path: path).summary(tombstones: rule)
                let route: LogRoute = try await self.route(from: base.revision, to: end)
                var replay: StateReplay?
                if end > base.revision || rights != nil {
                    var database: DatabaseReplay = try DatabaseReplay(
                        appendingTo: try DatabaseFile(path: path), base, through: end)
                    if let rights { try database.replaceRights(with: rights) }
                    replay = StateReplay(database, on: base, of: cluster, backup)
                }
                try await BoundedChannel<(name: LogSegmentName, bytes: [UInt8])>.connect(
                    { take in try await route.read(from: self) { try await take(($0, $1)) } }, size: \.bytes.count,
                    to: { name, bytes in
                        try replay?.add(name, bytes)
                        progress(Double(min(name.through, end) - base.revision) / Double(end - base.revision))
                    })
                let fitting: DatabaseFitting = DatabaseFitting(bump: bump, quota: quota, tombstones: rule)
                let whole: DatabaseSummary? = try await replay?.finish(
                    at: path, etcdVersion: etcdVersion, snapshot: fitting)
                let outcome: DatabaseFitting.Outcome = try fitting.apply(to: path, whole ?? base, isSnapshot: true)
                var figures: SnapshotFigures = SnapshotFigures(outcome.summary)
                figures.doubt = replay?.writers?.doubt
                figures.warnings = (replay?.warnings ?? []) + outcome.warnings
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
