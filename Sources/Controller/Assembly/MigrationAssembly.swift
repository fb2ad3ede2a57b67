import Members
public import Telemetry

extension ControllerServices {
    var migrationEnds: MigrationEnds {
        MigrationEnds(store: store, access: access, members: members, health: health, engine: engine)
    }

    var migrationReconciler: MigrationReconciler {
        MigrationReconciler(
            reader: MigrationReader(ends: migrationEnds, jobs: migrations, board: migrationBoard, reach: reach),
            executor: MigrationExecutor(
                ends: migrationEnds, jobs: migrations, board: migrationBoard, spools: spools, connections: connections,
                hosts: local.hosts, staging: local.staging, events: events))
    }

    /// The component that cleans the disk of a former leader; `quarantineAge` is how long quarantined changes stay.
    public func spoolSweeper(quarantineAge: Duration, logger: Logger) -> SpoolSweeper {
        SpoolSweeper(store: store, spools: spools, hosts: local.hosts, quarantineAge: quarantineAge, logger: logger)
    }
}
