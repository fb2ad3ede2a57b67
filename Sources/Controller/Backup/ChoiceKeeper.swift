import Archive
import ControllerRuntime
import Model
import Store

/// Stores which clusters a person has abandoned by accepting another one; a node often cannot reach the storage.
struct ChoiceKeeper: Sendable {
    let store: RecordStore
    let events: EventRecorder

    /// Brings the choices in the storage of a backup up to date; `encryption` counts only without a backup policy.
    ///
    /// - Throws: An error that a retry may cure. Any other one is a warning, because the backup matters more.
    func keep(of cluster: EtcdCluster, in storage: any BackupStorage, encryption: BackupEncryption?) async throws {
        guard cluster.hasChangedCluster else { return }
        let (name, namespace): (String, String) = (cluster.metadata.name, cluster.metadata.namespace)
        do {
            var keys: BackupKeyring?
            if let wanted = cluster.spec.backup.map(\.encryption) ?? encryption {
                keys = try await ClusterKeyring(store: store).all(of: name, in: namespace, and: wanted)
            }
            try await HistoryChoices(of: name, namespace: namespace, in: storage, keys: keys).keep(
                cluster.status.acceptances, lastBackup: cluster.status.backup?.lastSuccessTime, time: .now)
        } catch let error as ArchiveError where !error.isRetryable {
            events.warning(
                cluster, "ChoiceNotStored", "the storage may not know which clusters are abandoned: \(error)")
        }
    }
}
