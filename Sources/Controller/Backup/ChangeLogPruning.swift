import Archive
import ControllerRuntime
import Model
import Plans
import Store

/// Removes the part of a change log up to a revision.
struct ChangeLogPruning: Job {
    static let name: String = "change log pruning"

    @Box var cluster: EtcdCluster
    let store: RecordStore
    let id: ClusterIncarnation
    let place: BackupStorageSpec
    let revision: Int64
    let delay: Duration
    let archives: BackupArchives
    let secrets: RecordSecrets
    let folder: FolderGuard

    var name: String { Self.name }

    @concurrent func run(_ handle: JobHandle<ChangeLogPlan.Progress>) async throws -> Int64 {
        if delay > .zero { try await handle.clock.sleep(for: delay) }
        let changes: ChangeLog = ChangeLog(
            of: id, in: try await archives.storage(place, with: secrets, recall: LogRecall()))
        if revision == LogRetention.start(in: place, of: cluster) {
            try await requireLaterBackup(in: archives.archive(in: changes.storage))
            // An older backup stays, and a restore may be reading the changes after it.
            while !BackupsInUse(of: cluster, by: try await store.list(EtcdCluster.self)).isEmpty {
                try await handle.clock.sleep(for: .seconds(10))
            }
        }
        try await folder.require(.remove, in: changes.storage)
        do {
            try await changes.remove(through: revision)
        } catch let error as ArchiveError where error.code == .locked {
            // The storage keeps these segments for now, as configured. A later pruning removes them.
        }
        return revision
    }

    /// Proves that the latest state does not depend on the changes that are removed.
    private func requireLaterBackup(in archive: BackupArchive) async throws {
        let listing: BackupListing = try await archive.backupsAlone(of: id)
        let later: [BackupManifest] = listing.backups.filter { $0.content.revision >= revision && $0.doubt.isEmpty }
        guard archive.proven(in: listing).isDisjoint(with: later.map(\.name)) else { return }
        guard let newest = later.first else {
            throw ArchiveError(
                .incomplete, archive.location, "it has no backup from revision \(revision) on",
                remedy: "make a new backup")
        }
        try await archive.verifyStoredBytes(of: newest.id)
    }
}
