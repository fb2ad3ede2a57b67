package import Model

/// Warns the writer of a new record of what its creation risks.
package enum CreationWarnings {
    /// The warnings; `deleted` lists the deleted clusters of a namespace whose data is in quarantine, the newest first.
    package static func warnings(
        _ document: Value, of kind: Kind, deleted: (String) async -> [DeletedCluster]
    ) async -> [String] {
        if kind == EtcdMigration.kind, let migration = try? EtcdMigration(document: document) {
            return MigrationWarnings(migration, replacing: nil).all
        }
        guard kind == EtcdCluster.kind, let cluster = try? EtcdCluster(document: document),
            cluster.spec.provider == .local, cluster.metadata.annotations[EtcdCluster.undeletionKey] == nil
        else { return [] }
        let (metadata, name): (ObjectMeta, String) = (cluster.metadata, cluster.metadata.name)
        guard let former = await deleted(metadata.namespace).first(where: { $0.name == name }) else { return [] }
        let end: String = former.expirationTime.map { " until \($0.wholeSeconds)" } ?? ""
        let start: String =
            if cluster.spec.restore != nil {
                "does not get that data"
            } else if cluster.spec.bootstrap == .restoreOrEmpty {
                "gets only what its backups have"
            } else {
                "starts empty"
            }
        return [
            "the data of a deleted cluster \(name) is in quarantine\(end), and the new cluster \(start)",
            "to get the former data, delete the new cluster, and run \(metadata.command("undelete \(name) --uid \(former.uid)"))",
        ]
    }
}
