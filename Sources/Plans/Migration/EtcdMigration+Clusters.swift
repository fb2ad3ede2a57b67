package import Model

/// What a migration decides about the records of its two clusters.
extension EtcdMigration {
    /// The record of the destination: like the source, except for the settings in `spec.destination`.
    ///
    /// `source` has the flags and the quota of the members; `size` and `version` apply if the spec names none.
    package func newDestination(
        like source: SourceSettings, size: Int, version: String?
    ) throws(MigrationFailure) -> EtcdCluster {
        let wish: MigrationDestination = spec.destination ?? MigrationDestination()
        var cluster: EtcdCluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: spec.destinationRef.name, namespace: metadata.namespace)
        if metadata.annotations[RecordOrigin.key] != nil {
            cluster.metadata.annotations[RecordOrigin.key] = RecordOrigin.open
        }
        cluster.spec.provider = .local
        cluster.spec.version = wish.version ?? version
        cluster.spec.size = wish.size ?? size
        cluster.spec.storage.quota = wish.quota
        cluster.spec.args = wish.args
        cluster.spec.auth =
            wish.authSecretRef.map { reference in
                var auth: ClusterAuth = ClusterAuth()
                auth.secretRef = reference
                return auth
            }
        // A lower quota in the migration is as explicit as a dropped field.
        let isLower: Bool = wish.quota.map { $0 < source.spec.storage.quota ?? $0 } ?? false
        var restore: ClusterRestore = ClusterRestore()
        restore.migrationRef = LocalReference(name: metadata.name)
        restore.inherit = true
        restore.without = wish.without + (isLower ? ["storage"] : [])
        cluster.spec.restore = spec.method.restoresDestination ? restore : nil
        cluster.spec.place(in: wish.pool)
        cluster.succeed(source, without: wish.without)
        cluster.protectLikeNew(without: wish.without)
        // Otherwise a record would be stored that cannot be read.
        if let problem = cluster.validate().first {
            throw MigrationFailure(
                "DestinationInvalid", "the record of the destination would be invalid: \(problem)", .again)
        }
        return cluster
    }

    /// The failure if the rollback of another migration keeps a cluster frozen; nil if none does.
    package func rollbackFreeze(
        of cluster: LocalReference, reason: String, among migrations: [EtcdMigration]
    ) -> MigrationFailure? {
        let other: EtcdMigration? = migrations.first {
            $0.metadata.uid != metadata.uid && $0.keepsFrozen(afterRollback: cluster.name, in: metadata.namespace)
        }
        guard let name = other?.metadata.name else { return nil }
        return MigrationFailure(
            reason,
            "the rollback of EtcdMigration \"\(name)\" has left \(cluster.name); use "
                + "\(other?.spec.sourceRef.name ?? "its source") instead", .again)
    }

    /// Why the source cannot be frozen now: two migrations that freeze the same source would lift each other's freeze.
    package func otherFreeze(among migrations: [EtcdMigration]) -> MigrationFailure? {
        let other: EtcdMigration? = migrations.first {
            $0.metadata.uid != metadata.uid && $0.spec.sourceRef == spec.sourceRef && $0.status.freezeTime != nil
        }
        guard let other else { return rollbackFreeze(of: spec.sourceRef, reason: "SourceFrozen", among: migrations) }
        return MigrationFailure(
            "SourceFrozen",
            "EtcdMigration \"\(other.metadata.name)\" has frozen the source; "
                + (other.hasRetiredSource
                    ? "migrate its successor \(other.spec.destinationRef.name) instead"
                    : "wait for the end of its cut-over"),
            .again)
    }
}
