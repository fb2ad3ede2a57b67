import Model

/// Writes the remedy for a frozen cluster with the name of the migration, which the health inspection does not know.
enum FreezeRemedy {
    /// The report of a cluster with the command that ends its freeze.
    static func naming(_ migrations: [EtcdMigration], in report: ClusterReport) -> ClusterReport {
        guard let index = report.findings.firstIndex(where: { $0.finding.code == .frozenByMigration }),
            let migration = migrations.first(where: {
                $0.metadata.namespace == report.namespace && $0.spec.sourceRef.name == report.name
                    && $0.status.freezeTime != nil || $0.keepsFrozen(afterRollback: report.name, in: report.namespace)
            })
        else { return report }
        var report = report
        report.findings[index].finding.remedySteps = remedy(for: migration)
        return report
    }

    private static func remedy(for migration: EtcdMigration) -> Remedy {
        let (metadata, name) = (migration.metadata, migration.metadata.name)
        guard !migration.isDestinationFrozen else {
            return
                "Connect the clients to \(migration.spec.sourceRef.name). To lift the freeze, run \(metadata.command("delete em \(name)"))."
        }
        guard migration.status.phase == .completed else {
            return "Wait for the end of the cut-over. To stop it, run \(metadata.command("migrate cancel \(name)"))."
        }
        let clients = migration.status.gateways == nil ? "the clients" : "clients that use no gateway"
        if let original = migration.spec.reverses?.name {
            return
                "Connect \(clients) to \(migration.spec.destinationRef.name). To lift the freeze, run \(metadata.command("delete em \(original)"))."
        }
        guard migration.status.wayBack?.isActive != true else {
            return "Connect \(clients) to \(migration.spec.destinationRef.name). This cluster then follows it."
        }
        return
            "Connect \(clients) to \(migration.spec.destinationRef.name). To return to this cluster without the later "
            + "writes, run \(metadata.command("migrate rollback \(name)"))."
    }
}
