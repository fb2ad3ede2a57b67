package import Model

/// Another cluster that has followed the writes of a cluster: the destination of its migration, or its way back.
package struct StandbyCopy: Sendable, Equatable {
    /// The name of the record that has the copy.
    package let name: String
    /// The cluster whose writes it has; nil if its ID is unknown.
    package let followed: ClusterID?
    /// The last revision of that cluster which it has.
    package let revision: Int64
    /// The command that lets the copy serve.
    package let command: ShellCommand
    /// What the copy has, as a clause.
    private let content: String

    /// The copies of a cluster that the migrations of its namespace have made.
    package static func all(of cluster: EtcdCluster, among migrations: [EtcdMigration]) -> [StandbyCopy] {
        // A recovery that failed has given up the cluster ID, but its history is still the last one.
        let id: String =
            cluster.status.clusterID.isEmpty ? cluster.status.history?.clusterID ?? "" : cluster.status.clusterID
        return migrations.compactMap { migration in
            migration.spec.destinationRef.name == cluster.metadata.name
                ? wayBack(of: migration, from: cluster, id) : destination(of: migration, from: cluster, id)
        }
    }

    private static func destination(of migration: EtcdMigration, from cluster: EtcdCluster, _ id: String)
        -> StandbyCopy?
    {
        let spec: EtcdMigrationSpec = migration.spec
        guard spec.sourceRef.name == cluster.metadata.name, migration.status.sourceClusterID == id,
            [.exact, .copy].contains(spec.method), !migration.status.phase.isOver,
            let applied = migration.status.applied
        else { return nil }
        let keys: String = spec.selection.isEmpty ? "" : " for the selected keys"
        return StandbyCopy(
            name: spec.destinationRef.name, followed: ClusterID(text: id), revision: applied,
            command: migration.metadata.command("migrate failover \(migration.metadata.name)"),
            content:
                "etcdcluster/\(spec.destinationRef.name) has revision \(applied) of \(cluster.metadata.name)\(keys)")
    }

    private static func wayBack(of migration: EtcdMigration, from cluster: EtcdCluster, _ id: String) -> StandbyCopy? {
        guard migration.status.phase == .completed, migration.status.destinationUID == cluster.metadata.uid,
            let wayBack = migration.status.wayBack, wayBack.isActive,
            let kept = [wayBack.applied, wayBack.recorded].compactMap(\.self).max()
        else { return nil }
        let name: String = migration.spec.sourceRef.name
        return StandbyCopy(
            name: name, followed: ClusterID(text: id), revision: kept,
            command: migration.metadata.command("migrate rollback \(migration.metadata.name)"),
            content: "the way back to etcdcluster/\(name) has revision \(kept) of \(cluster.metadata.name)")
    }

    /// Compares the copy with data that has a revision; a standby has other revisions, so its writes cannot be measured.
    package func ownWrites(beside otherRevision: Int64?, kinship: OwnWrites.Kinship) -> OwnWrites {
        OwnWrites(kinship: kinship, revision: revision, otherRevision: otherRevision)
    }

    /// What a recovery with data of a revision loses, and how to keep it; the revision is nil if no data is left.
    package func warning(beside otherRevision: Int64?) -> String {
        let loss: String =
            otherRevision.map {
                $0 < revision ? ", but the recovery has only revision \($0)" : ", but the recovery has another history"
            } ?? ""
        return "\(content)\(loss); to keep these writes, do not recover, and run \(command)"
    }
}
