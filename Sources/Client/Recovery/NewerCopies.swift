import Model

/// The destinations of migrations that have writes which a recovery of their source would lose.
enum NewerCopies {
    /// One warning for each such destination.
    ///
    /// - Parameters:
    ///   - cluster: The source, before its recovery.
    ///   - revision: The revision of the chosen data; nil if the cluster has no data left.
    ///   - migrations: The migrations of the cluster's namespace.
    /// - Returns: Sentences with the command that opens the destination.
    static func warnings(for cluster: EtcdCluster, at revision: Int64?, among migrations: [EtcdMigration]) -> [String] {
        migrations.compactMap { (migration: EtcdMigration) -> String? in
            let (spec, status): (EtcdMigrationSpec, EtcdMigrationStatus) = (migration.spec, migration.status)
            if spec.destinationRef.name == cluster.metadata.name {
                return warning(aboutWayBackOf: migration, from: cluster, at: revision)
            }
            let isOfCluster: Bool =
                spec.sourceRef.name == cluster.metadata.name && status.sourceClusterID == cluster.status.clusterID
            let followsRevisions: Bool = [.exact, .copy].contains(spec.method) && !status.phase.isOver
            guard isOfCluster, followsRevisions, let applied = status.applied, applied > revision ?? 0 else {
                return nil
            }
            let command: ShellCommand = migration.metadata.command("migrate failover \(migration.metadata.name)")
            let keys: String = spec.selection.isEmpty ? "" : " for the selected keys"
            let loss: String = revision.map { ", but the recovery has only revision \($0)" } ?? ""
            return "etcdcluster/\(spec.destinationRef.name) has revision \(applied) of \(cluster.metadata.name)"
                + "\(keys)\(loss); to keep these writes, do not recover, and run \(command)"
        }
    }

    /// The warning if the way back from a cluster has writes that its recovery lacks.
    private static func warning(
        aboutWayBackOf migration: EtcdMigration, from cluster: EtcdCluster, at revision: Int64?
    ) -> String? {
        guard migration.status.phase == .completed, migration.status.destinationUID == cluster.metadata.uid,
            let wayBack = migration.status.wayBack, wayBack.isActive,
            let kept = [wayBack.applied, wayBack.recorded].compactMap(\.self).max(), kept > revision ?? 0
        else { return nil }
        let command: ShellCommand = migration.metadata.command("migrate rollback \(migration.metadata.name)")
        let loss: String = revision.map { ", but the recovery has only revision \($0)" } ?? ""
        return "the way back to etcdcluster/\(migration.spec.sourceRef.name) has revision \(kept) of "
            + "\(cluster.metadata.name)\(loss); to keep these writes, do not recover, and run \(command)"
    }

    /// Reads the migrations and prints the warnings; returns whether a destination is known to be newer.
    ///
    /// A user may lack the right to read them, and then learns that.
    static func warn(
        for cluster: EtcdCluster, at revision: Int64?, _ connection: Connection, in session: Session
    ) async throws -> Bool {
        let query: RecordQuery = RecordQuery(EtcdMigration.kind, namespace: connection.namespace)
        do {
            let migrations: [EtcdMigration] = try await connection.client.list(query).items.map(
                EtcdMigration.init(answer:))
            let all: [String] = warnings(for: cluster, at: revision, among: migrations)
            for warning in all { try session.warnOnce(warning) }
            return !all.isEmpty
        } catch let error as APIError where error.isForbidden {
            try session.warnOnce("you may not list migrations, so it is unknown whether a standby has newer data")
            return false
        }
    }
}
