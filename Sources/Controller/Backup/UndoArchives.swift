import Admission
import Archive
import Model
import Store

/// Opens the undo records of a cluster, in the storage and the form of its backups.
struct UndoArchives: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let archives: BackupArchives
    let origins: BackupOrigins

    /// The records by the cluster's backup policy; without one, by its newest backup.
    ///
    /// - Throws: `KeyReadingError` if the cluster has neither; `AccessProblem`; `ArchiveError`.
    func archive(of cluster: EtcdCluster) async throws -> UndoArchive {
        let (name, namespace) = (cluster.metadata.name, cluster.metadata.namespace)
        let storage: any BackupStorage
        let encryption: BackupEncryption?
        if let policy = cluster.spec.backup {
            _ = try await access.reach.require(cluster)
            storage = try await archives.storage(policy.storage, with: access.secrets(of: cluster))
            try await FolderGuard(of: cluster, cluster.backupIncarnation, in: policy.storage, origins, archives)
                .require(.backUp, in: storage)
            encryption = policy.encryption
        } else {
            let backups = try await store.list(EtcdBackup.self, in: namespace).filter {
                $0.spec.clusterRef.name == name && $0.status.completionTime != nil && $0.status.storage != nil
            }
            let newest = backups.max { $0.isOlder(than: $1) }
            guard let newest, let place = newest.status.storage else {
                throw KeyReadingError(.notFound, "EtcdCluster \"\(name)\" has no backups; set spec.backup")
            }
            _ = try await access.reach.require(newest)
            storage = try await archives.storage(place, with: access.secrets(of: newest))
            encryption = newest.status.encryption ?? backups.lazy.compactMap(\.status.encryption).first
        }
        let keys = try await BackupKeys(store: store).keyring(encryption, in: namespace)
        return UndoArchive(
            of: ClusterIncarnation(namespace: namespace, name: name, incarnation: cluster.backupIncarnation),
            in: storage, form: StoredForm(compression: .zstd, key: try keys?.current()), keys: keys)
    }

    /// The records in all storages that have backups of a cluster, without those that cannot be opened.
    func formerArchives(of cluster: EtcdCluster) async -> [UndoArchive] {
        let (name, namespace) = (cluster.metadata.name, cluster.metadata.namespace)
        let id = ClusterIncarnation(namespace: namespace, name: name, incarnation: cluster.backupIncarnation)
        let backups = (try? await store.list(EtcdBackup.self, in: namespace)) ?? []
        var (places, found): ([BackupStorageSpec], [UndoArchive]) = ([], [])
        for backup in backups.reversed() where backup.spec.clusterRef.name == name {
            guard let place = backup.status.storage, !places.contains(place) else { continue }
            places.append(place)
            guard (try? await access.reach.require(backup)) != nil,
                let storage = try? await archives.storage(place, with: access.secrets(of: backup))
            else { continue }
            let encryption = backup.status.encryption ?? cluster.spec.backup?.encryption
            let keys = try? await BackupKeys(store: store).keyring(encryption, in: namespace)
            found.append(UndoArchive(of: id, in: storage, form: StoredForm(compression: .zstd, key: nil), keys: keys))
        }
        return found
    }
}
