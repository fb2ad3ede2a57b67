import Model
import Plans
import Telemetry

enum MigrationMetrics {
    /// Whether the lag in the status is the present one; while a cluster does not answer, it is the last known one.
    private static func isLagKnown(_ migration: EtcdMigration) -> Bool {
        !migration.status.phase.isOver && migration.status.conditions[.synced]?.status != .unknown
    }

    /// The families, with one sample for each migration that has a value.
    ///
    /// A way back has samples once the old source follows; while it only records, it is no migration under way.
    static func families(_ all: [EtcdMigration]) -> [MetricFamily] {
        let migrations: [EtcdMigration] = all.filter {
            $0.spec.reverses == nil || ![.preflight, .seeding].contains($0.status.phase)
        }
        func family(
            _ name: String, _ help: String, _ value: (EtcdMigration) -> Double?
        ) -> MetricFamily {
            MetricFamily(
                name, help,
                samples: migrations.compactMap { migration in
                    value(migration).map {
                        MetricSample(
                            $0, ["namespace": migration.metadata.namespace, "migration": migration.metadata.name])
                    }
                })
        }
        return [
            MetricFamily(
                "lodestone_migration_phase", "The phase of a migration: 1 for the current phase.",
                samples: migrations.map { migration in
                    MetricSample(
                        1,
                        [
                            "namespace": migration.metadata.namespace, "migration": migration.metadata.name,
                            "phase": migration.status.phase.rawValue, "source": migration.spec.sourceRef.name,
                            "destination": migration.spec.destinationRef.name,
                            "method": migration.spec.method.rawValue,
                        ])
                }),
            family("lodestone_migration_lag_revisions", "How many revisions the destination is behind.") {
                isLagKnown($0) ? $0.status.lagRevisions.map { Double($0) } : nil
            },
            family(
                "lodestone_migration_lag_seconds",
                "How long ago the source made the oldest change that the destination lacks."
            ) { migration in
                guard isLagKnown(migration), let lag = migration.status.lag else { return nil }
                return Double(lag.components.seconds) + Double(lag.components.attoseconds) / 1e18
            },
            family(
                "lodestone_migration_equal",
                "Whether the last comparison found no differences; no value before it, or if all are accepted."
            ) { migration in
                guard let proof = migration.status.proof, proof.verdict != .unknown else { return nil }
                if proof.verdict == .equal { return 1 }
                return MigrationPlan.allows(proof, migration.spec) ? nil : 0
            },
            family(
                "lodestone_migration_refills",
                "Refills of the destination since it was last equal to the source for an hour."
            ) { Double($0.status.refills) },
            family("lodestone_migration_source_frozen", "Whether the migration freezes the source.") {
                let status: ConditionStatus? = $0.status.conditions[.sourceFrozen]?.status
                return status == .unknown ? nil : status == .true ? 1 : 0
            },
            family("lodestone_migration_pause_seconds", "How long writes were stopped during the cut-over.") {
                migration in
                migration.status.pause.map {
                    Double($0.components.seconds) + Double($0.components.attoseconds) / 1e18
                }
            },
        ]
    }
}
