import Archive
import Etcd
import Members
import Model
import Nodes
import Plans
import Store

extension ClusterRestore {
    /// The point in time to restore; nil if it is exactly that of the backup.
    var point: PointInTime? {
        if let revision { return .revision(revision) }
        if let time { return .time(time) }
        return latest ? .latest : nil
    }

    /// Whether the restored database differs from that of the backup.
    var isRewritten: Bool { point != nil || revisionBump ?? 0 > 0 }

    /// The newest backup from which the change log reaches the wanted point in time; nil if the record names no such
    /// point.
    ///
    /// A backup from an accused member is the last choice, because replaying changes does not correct its data.
    func base(among backups: [BackupManifest], _ place: String) throws(RestoreFailure) -> BackupManifest? {
        guard revision != nil || time != nil else { return nil }
        // If the data was replaced by an older state, revisions were used twice, and the log behind the first backups
        // after that has the former ones.
        let ordered =
            if revision == nil {
                backups.sorted { $0.isEarlier(than: $1) }
            } else {
                backups.filter { $0.content.revision == revision || $0.replaced?.log == nil }
                    .sorted { ($0.content.revision, $0.finished) < ($1.content.revision, $1.finished) }
            }
        let earlier = ordered.prefix {
            complaint(of: $0.name, revision: $0.content.revision, time: $0.finished) == nil
        }.reversed()
        guard let newest = earlier.first else {
            let oldest = backups.min { $0.content.revision < $1.content.revision }
            let wanted = point.map { "\($0)" } ?? ""
            let known =
                oldest.map {
                    ", the oldest one has revision \($0.content.revision) and was completed at \($0.finished)"
                } ?? ""
            throw RestoreFailure(
                "NotRecoverable", "\(place) has no backup from before \(wanted)\(known); choose a later point in time",
                .over)
        }
        return earlier.first { $0.doubt.isEmpty } ?? newest
    }

    /// Why the wanted point in time cannot be reached from a backup; nil if it can.
    func complaint(of backup: String, revision own: Int64?, time done: Timestamp?) -> String? {
        if let revision, let own, own > revision {
            return "\(backup) has revision \(own), which is newer than revision \(revision); choose an older backup"
        }
        // The member took the snapshot at an unknown time between the start and the end of the backup.
        if let time, let done, done > time {
            return "\(backup) was completed at \(done), which is later than \(time); choose an older backup"
        }
        return nil
    }
}

extension RestoreSource {
    /// Rejects a revision at once if the names of the log's segments show that it is missing.
    ///
    /// - Throws: `RestoreFailure`, `ArchiveError`.
    func requireLog(_ log: ChangeLog, _ point: PointInTime, behind manifest: BackupManifest) async throws {
        let own = manifest.content.revision
        guard case .revision(let wanted) = point, wanted > own else { return }
        // Changes that were stored before the backup was made belong to data that was replaced.
        let isFormer = wanted <= manifest.replaced?.log ?? own
        let reach = isFormer ? own : try await log.reach(behind: own)
        guard reach < wanted else { return }
        let extent = reach == own ? "no change log follows it" : "its change log ends at revision \(reach)"
        throw RestoreFailure(
            "NotRecoverable",
            "revision \(wanted) cannot be restored: \(id.name) has revision \(own), and \(extent); restore "
                + "an earlier revision into a new EtcdCluster",
            .over)
    }
}

extension BackupArchives {
    /// The change log of a backup.
    func log(of source: RestoreSource, _ keys: BackupKeyring?, with secrets: RecordSecrets) async throws -> ChangeLog {
        ChangeLog(of: source.id.cluster, in: try await storage(source.storage, with: secrets), keys: keys)
    }
}

extension RestoreWork {
    /// Replays the change log on the fetched backup, up to the wanted point in time.
    func replay(
        _ source: RestoreSource, in place: StoragePlace, _ manifest: BackupManifest, _ keys: BackupKeyring?,
        _ report: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures? {
        guard let wish = cluster.spec.restore, wish.isRewritten else { return nil }
        let own = manifest.content.revision
        var point = wish.point ?? .revision(own)
        let log = try await services.archives.log(of: source, keys, with: services.access.secrets(of: cluster))
        // No changes follow the backup: all are in it, or belong to data that was replaced before it was made. Segments
        // after a gap are different: the replay rejects them.
        let former = manifest.replaced?.log ?? own
        if point == .latest, try await log.segments().allSatisfy({ $0.through <= former }) {
            guard wish.revisionBump ?? 0 > 0 else { return nil }
            point = .revision(own)
        }
        do {
            return try await services.local.staging.replay(
                SnapshotChanges(
                    of: source.id.cluster, in: place, keys: keys, to: point, etcdVersion: manifest.etcdVersion,
                    revisionBump: wish.revisionBump ?? 0, knownThrough: await knownThrough(source)),
                for: cluster, progress: report)
        } catch let error as ArchiveError where error.code == .incomplete {
            throw RestoreFailure("NotRecoverable", "\(error)", .over)
        } catch let error as ArchiveError where error.code == .contradiction {
            throw RestoreFailure(
                "LogDamaged", "\(error); restore an earlier point in time into a new EtcdCluster", .over)
        }
    }

    /// By how much to raise a restored revision if the record does not say it; nil to keep it.
    ///
    /// The source can have served later revisions at any time since. A trial restore has no clients, and a recovery makes
    /// the decision itself. An agent of an earlier release does not say whether the data is that of Kubernetes.
    func defaultBump(of source: RestoreSource, at revision: Int64, isKubernetes: Bool?) async -> Int64? {
        guard cluster.spec.restore?.revisionBump == nil, !cluster.isDrill, cluster.recoveredChoice == nil else {
            return nil
        }
        let owner = source.id.cluster
        let record = try? await services.store.get(EtcdCluster.self, named: owner.name, in: owner.namespace)
        return RevisionRaise(
            mayBeBehind: true, keepsEndpoints: false, isKubernetes: isKubernetes ?? true,
            knownGap: (record?.status.revision ?? 0) - revision
        ).amount
    }

    /// Up to where the recorder confirmed that the log is complete, if it still records this cluster.
    private func knownThrough(_ source: RestoreSource) async -> ChangeLogRecorder.Progress? {
        let owner = source.id.cluster
        let record = try? await services.store.get(EtcdCluster.self, named: owner.name, in: owner.namespace)
        guard let log = record?.status.backup?.log, log.incarnation == owner.incarnation, log.storage == source.storage,
            let revision = log.revision, let time = log.time
        else { return nil }
        return ChangeLogRecorder.Progress(revision: revision, time: time)
    }
}
