package import Model

/// Writes the remedy for a frozen cluster with the name of the migration, which the health inspection does not know.
package enum FreezeRemedy {
    /// Nil if none of the migrations may have frozen the cluster.
    package static func remedy(for cluster: ObjectMeta, among migrations: [EtcdMigration]) -> Remedy? {
        migrations.filter { $0.metadata.namespace == cluster.namespace }
            .compactMap { remedy(for: $0, at: cluster.name) }.first
    }

    /// Nil unless the migration may have frozen that cluster.
    private static func remedy(for migration: EtcdMigration, at cluster: String) -> Remedy? {
        let spec: EtcdMigrationSpec = migration.spec
        let metadata: ObjectMeta = migration.metadata
        let isRollingBack: Bool = spec.goal == .rolledBack && migration.status.phase == .completed
        if spec.destinationRef.name == cluster {
            if migration.status.phase == .rolledBack { return "Connect the clients to \(spec.sourceRef.name)." }
            guard isRollingBack else { return nil }
            let wait: ShellCommand = metadata.command("wait em/\(metadata.name)")
            return "Wait for the end of the rollback with \(wait). Then connect the clients to \(spec.sourceRef.name)."
        }
        guard spec.sourceRef.name == cluster, migration.status.freezeTime != nil else { return nil }
        guard migration.status.phase == .completed else {
            let cancel: ShellCommand = metadata.command("migrate cancel \(metadata.name)")
            return "Wait for the end of the cut-over. To stop it, run \(cancel)."
        }
        let clients: String = migration.status.gateways == nil ? "the clients" : "clients that use no gateway"
        let rollback: ShellCommand = metadata.command("migrate rollback \(metadata.name)")
        return "Connect \(clients) to \(spec.destinationRef.name). To return to this cluster, run \(rollback)."
    }
}
