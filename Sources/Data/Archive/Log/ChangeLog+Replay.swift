import Etcd
import Glibc
import Model
import System
import Threads

extension ChangeLog {
    /// Replays the change log onto the plain database file of a backup, up to a point in time.
    ///
    /// The file at `path` is replaced when the new file is complete. Until then it stays unchanged.
    ///
    /// The changes must continue the history of the backup. If the data of a cluster was replaced by an older state,
    /// revisions are used twice, and the log still has the former changes. These are recognised by the versions of
    /// their keys, except with a `bump`, which compacts all versions.
    ///
    /// - Parameters:
    ///   - point: the wanted state.
    ///   - path: the plain database file of a backup of this incarnation of the cluster.
    ///   - etcdVersion: the version of the member that sent the backup. It determines how HashKV is computed.
    ///   - bump: how much higher the revision of the new database is. All earlier revisions are compacted.
    ///   - known: the progress of the recorder, which shows up to when no change followed the end of the log.
    ///   - backup: the manifest of that backup, whose writer the segments must have.
    ///   - progress: receives the replayed part of the log, from 0 to 1.
    /// - Returns: the figures of the new file.
    /// - Throws: `ArchiveError`, with the code `incomplete` if the log does not reach the point or does not continue
    ///   the backup, and `contradiction` if a segment is damaged.
    public func replay(
        _ point: PointInTime, onto path: String, etcdVersion: String, bumpedBy bump: Int64 = 0,
        knownThrough known: ChangeLogRecorder.Progress? = nil, after backup: BackupManifest? = nil,
        progress: @escaping @Sendable (Double) -> Void = { _ in }
    ) async throws -> SnapshotFigures {
        try await BlockingTask.run {
            let new = path + ".replayed"
            // A killed process may have left a partial file.
            LinkGuard.unlink(new)
            var isDone = false
            defer { if !isDone { LinkGuard.unlink(new) } }
            do {
                let snapshot = try DatabaseFile(path: path)
                let former = try snapshot.summary()
                var writers: WriterTrail? = backup.map(WriterTrail.init)
                _ = try await rebuild(
                    point, from: snapshot, at: former.revision, to: new, bumpedBy: bump, knownThrough: known,
                    progress: progress
                ) { try writers?.add($0) }
                let summary = try DatabaseFile(path: new).summary(tombstones: TombstoneRule(etcdVersion: etcdVersion))
                let foreign = summary.versionGaps - former.versionGaps
                guard foreign <= 0 else {
                    throw ArchiveError(
                        .incomplete, "the change log of \(cluster)",
                        "it does not continue the backup at revision \(former.revision): \(foreign) of its changes "
                            + "belong to another history of the keys",
                        remedy: "restore the backup without later changes, or start from another backup")
                }
                try FileTree.perform("renaming the replayed database", path, try File.move(new, to: path))
                isDone = true
                var figures: SnapshotFigures = SnapshotFigures(summary)
                figures.doubt = writers?.doubt
                return figures
            } catch let error as DatabaseError {
                if error.code == .cancelled { throw CancellationError() }
                throw ArchiveError(error, "the replay of the change log of \(cluster)")
            }
        }
    }
}
