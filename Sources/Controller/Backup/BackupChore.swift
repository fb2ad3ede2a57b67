import Archive
import Model
import Plans

/// Maintenance of a backup storage: listing the backups that retention may remove, and removing them.
///
/// Maintenance runs as jobs, so that a storage that does not answer delays only maintenance.
enum BackupChore {
    /// The job that lists a cluster's backups.
    static let retention = "retention"
    /// The job that removes the stored files of a backup.
    static let removal = "removal"

    /// The result of a maintenance job.
    struct Result: Sendable {
        /// The complete backups in the storage, newest first.
        var stored: [BackupManifest] = []
        /// Until when the storage locks the backups that retention would remove, by name.
        var kept: [String: Timestamp] = [:]
        /// Whether a former storage did not answer, so that its backups are missing here.
        var isPartial = false

        /// The backups beyond retention that cannot be removed before all storages answer.
        ///
        /// They are in a silent storage, or are kept because the backups there are missing in the plan.
        func waiting(among backups: [EtcdBackup], besides removed: [BackupManifest]) -> [EtcdBackup] {
            guard isPartial else { return [] }
            let names = Set(removed.map(\.name))
            return backups.filter { !names.contains($0.storedName) }
        }
    }

    /// Lists the stored backups, and which of those beyond retention are locked.
    ///
    /// After a change of the storage, the backups of a cluster are in several archives, the present one first.
    static func list(
        at incarnation: ClusterIncarnation, in archives: [BackupArchive], named names: Set<String>,
        by policy: RetentionPolicy
    ) async throws -> Result {
        var result = Result()
        var places: [String: BackupArchive] = [:]
        for (index, archive) in archives.enumerated() {
            do {
                // Two settings can name the same place, and a backup must not count twice.
                for manifest in try await archive.backups(of: incarnation).backups
                where names.contains(manifest.name) && places[manifest.name] == nil {
                    result.stored.append(manifest)
                    places[manifest.name] = archive
                }
            } catch  where index > 0 && !(error is CancellationError) {
                // A former storage that does not answer any more must not stop the retention in the present one.
                result.isPartial = true
            }
        }
        result.stored.sort { $1.isOlder(than: $0) }
        for manifest in RetentionPlan(of: result.stored, policy: policy).removed {
            result.kept[manifest.name] = try await places[manifest.name]?.keptUntil(manifest.id)
        }
        return result
    }
}
