import Etcd
import Glibc
import Model
import System
import Threads

extension ChangeLog {
    /// Replays the change log onto the plain database file of a backup, up to a revision.
    ///
    /// The file at `path` is replaced when the new file is complete. Until then it stays unchanged.
    ///
    /// The changes must continue the history of the backup. If the data of a cluster was replaced by an older state,
    /// revisions are used twice, and the log still has the former changes. These are recognised by the versions of
    /// their keys, except with a `bump`, which compacts all versions.
    ///
    /// - Parameters:
    ///   - end: the revision of the wanted state.
    ///   - path: the plain database file of a backup of this incarnation of the cluster.
    ///   - etcdVersion: the version of the member that sent the backup. It determines how HashKV is computed.
    ///   - bump: how much higher the revision of the new database is. All earlier revisions are compacted.
    ///   - backup: the manifest of that backup, whose writer the segments must have.
    ///   - progress: receives the replayed part of the log, from 0 to 1.
    /// - Returns: the figures of the new file.
    /// - Throws: `ArchiveError`, with the code `incomplete` if the log does not reach the revision or does not continue
    ///   the backup, and `contradiction` if a segment is damaged.
    public func replay(
        through end: Int64, onto path: String, etcdVersion: String, bumpedBy bump: Int64 = 0,
        after backup: BackupManifest? = nil, progress: @escaping @Sendable (Double) -> Void = { _ in }
    ) async throws -> SnapshotFigures {
        try await BlockingTask.run {
            let new: String = path + ".replayed"
            // A killed process may have left a partial file.
            LinkGuard.unlink(new)
            defer { LinkGuard.unlink(new) }
            do {
                let snapshot: DatabaseFile = try DatabaseFile(path: path)
                let former: DatabaseSummary = try snapshot.summary()
                let base: Int64 = former.revision
                let route: LogRoute = try await self.route(from: base, to: end)
                var replay: DatabaseReplay = try DatabaseReplay(of: snapshot, at: end, to: new, bumpedBy: bump)
                var writers: WriterTrail? = backup.map(WriterTrail.init)
                var trail: LeaseTrail = LeaseTrail(after: base, through: end)
                let reader: SegmentReader = SegmentReader(route.segments, in: route.index, of: self)
                while let segment = try await reader.next() {
                    try writers?.add(segment)
                    for entry in segment.entries { try replay.add(entry.change) }
                    trail.add(segment)
                    progress(Double(min(segment.name.through, end) - base) / Double(end - base))
                }
                if let next = route.following,
                    let segment = try? await SegmentReader([next], in: route.index, of: self).next()
                {
                    trail.add(segment)
                }
                _ = try replay.finish(leases: trail.leases)
                let summary = try DatabaseFile(path: new).summary(tombstones: TombstoneRule(etcdVersion: etcdVersion))
                let foreign = summary.versionGaps - former.versionGaps
                guard foreign <= 0 else {
                    throw ArchiveError(
                        .incomplete, subject,
                        "it does not continue the backup at revision \(base): \(foreign) of its changes "
                            + "belong to another history of the keys",
                        remedy: "restore the backup without later changes, or start from another backup")
                }
                try FileTree.perform("renaming the replayed database", path, try File.move(new, to: path))
                var figures: SnapshotFigures = SnapshotFigures(summary)
                figures.doubt = writers?.doubt
                return figures
            } catch let error as DatabaseError {
                throw error.converted(for: "the replay of \(subject)")
            }
        }
    }

    private var subject: String { "the change log of \(cluster)" }

    private func route(from base: Int64, to end: Int64) async throws -> LogRoute {
        let index: SegmentIndex = if let planned { planned } else { try await index() }
        guard end >= base else {
            throw ArchiveError(
                .incomplete, subject,
                "it can only add changes, and the backup at revision \(base) is newer than revision \(end)",
                remedy: "start from an older backup")
        }
        guard let route = LogRoute(from: base, to: end, in: index) else {
            let reached: Int64 = LogSegmentName.reach(index.names, from: base)
            throw ArchiveError(
                .incomplete, subject, "from the backup at revision \(base) it reaches \(reached), not \(end)")
        }
        return route
    }
}
