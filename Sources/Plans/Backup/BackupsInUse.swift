package import Model

/// The backups of a cluster that running restores read; retention keeps them until those restores end.
package struct BackupsInUse: Sendable {
    private let names: Set<String>
    private let records: Set<String>

    /// Finds the backups in use, from the records of all clusters.
    package init(of cluster: EtcdCluster, by clusters: [EtcdCluster]) {
        let restores = clusters.filter { other in
            guard other.spec.restore != nil, other.metadata.deletionTimestamp == nil else { return false }
            return other.status.restore.map { $0.phase != .succeeded && $0.phase != .failed } ?? true
        }
        names = Set(
            restores.compactMap { other in
                guard let owner = other.status.restore?.cluster ?? other.spec.restore?.cluster,
                    owner.name == cluster.metadata.name, owner.incarnation == cluster.acceptedIncarnation
                else { return nil }
                return other.status.restore?.cluster == nil ? other.spec.restore?.backup : other.status.restore?.backup
            })
        // A restore that has not chosen its backup yet may name it by its record, and a recovery always does.
        let named: [String] = restores.filter { $0.metadata.namespace == cluster.metadata.namespace }
            .compactMap { $0.spec.restore?.backupRef?.name }
        let approved: [String] = cluster.recoveredChoice.map { $0.isBackup ? [$0.name] : [] } ?? []
        records = Set(named + approved)
    }

    /// Whether no restore has chosen a stored backup of the cluster.
    package var isEmpty: Bool { names.isEmpty }

    /// Whether a restore reads the backup that has this name in its storage.
    package func contains(stored name: String) -> Bool { names.contains(name) }

    /// Whether a restore reads the stored backup `name`, or the backup of the record `record`.
    package func contains(_ name: String, record: String) -> Bool { names.contains(name) || records.contains(record) }
}
