import Admission
import Archive
import Model
import Plans
import Store

/// Lets a restore read the copies of its source if the first storage does not give what it needs.
///
/// The copies are named by the record of the source, and only in its own namespace, which has their Secrets. A trial
/// restore tests one storage, and never falls back.
struct RestoreFallback {
    /// The reasons of failures that another storage may not have.
    private static let faults: Set<String> = [
        "BackupMissing", "BackupUnusable", "BackupDamaged", "LogDamaged", "NotRecoverable", "StorageUnavailable",
    ]

    let sources: RestoreSources
    let cluster: EtcdCluster

    /// Gives `body` the backup in one storage after the other, until it succeeds.
    ///
    /// - Throws: `RestoreFailure`, and the errors of `body`.
    func read<Answer>(_ body: (RestoreSource) async throws -> Answer) async throws -> Answer {
        guard let copies = try await copies() else { return try await body(try await sources.find(for: cluster)) }
        return try await read(copies, body)
    }

    /// Stages the data with `fetch`, which gets the status with the backup to try.
    func fetch(
        _ restore: ClusterRestoreStatus, _ fetch: (ClusterRestoreStatus) async throws -> RestoreResult
    ) async throws -> RestoreResult {
        guard let copies = try await copies() else { return try await fetch(restore) }
        return try await read(copies) { source in
            var attempt: ClusterRestoreStatus = restore
            if source.copy != restore.copy { attempt.take(source.chosen(with: DataFigures())) }
            var result: RestoreResult = try await fetch(attempt)
            if source.copy != restore.copy { result.choice = result.choice ?? source.chosen(with: DataFigures()) }
            return result
        }
    }

    /// The last revision that a backup of this cluster restores: in the first storage that has it, or a later one in a copy.
    func lastRevision(of backup: EtcdBackup) async throws -> Int64? {
        guard let first = backup.status.storage else { return nil }
        let storages: CopyFallback = try await copies(of: cluster, besides: first)
        func reach(above known: Int64) async throws -> Int64 {
            try await storages.read { copy in
                if copy == nil, backup.status.phase == .lost {
                    throw RestoreFailure("BackupUnusable", "it is lost", .over)
                }
                let source: RestoreSource = RestoreSource(storage: copy?.storage ?? first, id: backup.storedID)
                let reach: Int64 = try await sources.lastRevision(of: source, for: cluster)
                guard reach > known else {
                    throw RestoreFailure("NotRecoverable", "it ends at revision \(reach)", .over)
                }
                return reach
            }
        }
        let found: Int64 = try await reach(above: .min)
        guard cluster.backupCopies.contains(where: { $0.revision ?? 0 > found }) else { return found }
        // If no copy gives more, the recovery states the loss.
        return (try? await reach(above: found)) ?? found
    }

    private func read<Answer>(_ copies: CopyFallback, _ body: (RestoreSource) async throws -> Answer) async throws
        -> Answer
    {
        do {
            return try await copies.read(isFinal: {
                !($0 is AccessProblem || Self.faults.contains(RestoreFailure($0).reason))
            }) { copy in
                let source: RestoreSource = try await sources.find(for: cluster, in: copy)
                try await requireLatest(in: source, copies)
                return try await body(source)
            }
        } catch let all as CopyFallback.Failure {
            var failure: RestoreFailure = RestoreFailure(all.first)
            failure.description += all.notes
            if all.copies.contains(where: { RestoreFailure($0.error).course != .over }) { failure.course = .again }
            throw failure
        }
    }

    /// Rejects a storage with less than a recovery has promised, and a first storage with less than a copy.
    private func requireLatest(in source: RestoreSource, _ copies: CopyFallback) async throws {
        guard let wish = cluster.spec.restore, wish.latest else { return }
        let archive: BackupArchive = try await archive(source.storage)
        let reach: Int64 = try await sources.lastRevision(of: source, for: cluster)
        if let approved = cluster.recoveredChoice?.revision, reach < approved {
            throw RestoreFailure(
                "NotRecoverable", "\(archive.location) ends at revision \(reach), but \(approved) was approved", .over)
        }
        guard source.copy.isEmpty, wish.backupRef == nil else { return }
        try copies.requireLatest(reach, of: source.id.cluster)
    }

    private func archive(_ storage: BackupStorageSpec) async throws -> BackupArchive {
        try await sources.archives.archive(storage, with: sources.access.secrets(of: cluster))
    }

    /// The copies of the storage that the record names; nil if it has none.
    private func copies() async throws -> CopyFallback? {
        let (store, namespace): (RecordStore, String) = (sources.store, cluster.metadata.namespace)
        guard let wish = cluster.spec.restore, !cluster.isDrill, wish.cluster?.namespace ?? namespace == namespace
        else { return nil }
        var backup: EtcdBackup?
        if let name = wish.backupRef?.name {
            backup = try await store.find(EtcdBackup.self, named: name, in: namespace)
        }
        guard let name = backup?.spec.clusterRef.name ?? wish.cluster?.name,
            let first = (backup?.status.storage ?? wish.storage).map(sources.archives.resolved),
            let owner = try await store.find(EtcdCluster.self, named: name, in: namespace),
            let policy = owner.spec.backup, !policy.copies.isEmpty,
            backup != nil || first.isSamePlace(as: sources.archives.resolved(policy.storage))
        else { return nil }
        try await sources.reach.require(cluster)
        do {
            return try await copies(of: owner, besides: first)
        } catch is AccessProblem {
            return nil
        }
    }

    private func copies(of owner: EtcdCluster, besides first: BackupStorageSpec) async throws -> CopyFallback {
        try await sources.reach.require(owner)
        return CopyFallback(of: owner) { [sources, cluster] in
            try await sources.archives.storage($0?.storage ?? first, with: sources.access.secrets(of: cluster))
        }
    }
}
