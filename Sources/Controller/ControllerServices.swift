public import Admission
import Archive
public import ControllerRuntime
import Inspectors
public import Members
public import Model
import Observers
import Plans
public import Store
import System
public import Telemetry
public import Transport

/// The services of the reconcilers, created once by the executable.
public struct ControllerServices: Sendable {
    /// The label that selects the records of a cluster.
    public static let clusterLabel = "lodestone.dev/cluster"

    let store: RecordStore
    let access: ClusterAccess
    let connections: ClusterConnections
    let secretUsers: SecretUsers
    let members: MemberFinder
    let health: HealthObserver
    let consistency: ConsistencyObserver
    let checkup: CheckupObserver
    let observations = ObservationBoard()
    let observer: BackgroundObserver
    let local: LocalProvider
    let orphans = OrphanBoard()
    let oldClients = OldClientBoard()
    let spools: MigrationSpools
    let archives: BackupArchives
    let jobs: JobBoard<TransferProgress, StoredBackup>
    let restores: JobBoard<RestoreProgress, RestoreResult>
    let changes: JobBoard<Never, ChangeResult>
    let presence: JobBoard<Never, BackupPresence.Found>
    let chores: JobBoard<Never, RetentionListing>
    let logs: JobBoard<ChangeLogPlan.Progress, Int64>
    let readings: JobBoard<Never, DataReading>
    let watches: JobBoard<Never, DataReading>
    let migrations: JobBoard<Never, MigrationResult>
    let migrationBoard = MigrationBoard()
    let engine: HTTPEngine
    let events: EventRecorder
    let wakeups: Wakeups
    let drillTurns: Limiter
    /// The rule that a namespace reaches only its own data.
    public let reach: ReachControl
    /// How long the first member with a new etcd version is watched before the next one gets it.
    let upgradeWatch: Duration

    /// Creates the services.
    ///
    /// - Parameters:
    ///   - store: The store of all records.
    ///   - engine: The HTTP client for requests to members.
    ///   - local: The provider that runs the members of Local clusters.
    ///   - archives: The archives of backups.
    ///   - spools: The recorded changes of migrations.
    ///   - backupsAtOnce: How many backups run at once.
    ///   - upgradeWatch: How long the first member with a new etcd version is watched before the next one gets it.
    ///   - storeEndpoints: The URLs of the etcd with the records, if several controllers share them.
    ///   - events: The recorder of events.
    ///   - wakeups: Wakes the loops.
    ///   - logger: The logger of the jobs.
    public init(
        store: RecordStore, engine: HTTPEngine, local: LocalProvider, archives: BackupArchives,
        spools: MigrationSpools, backupsAtOnce: Int = 2, upgradeWatch: Duration = .seconds(30),
        storeEndpoints: [String] = [], events: EventRecorder,
        wakeups: Wakeups, logger: Logger
    ) {
        self.store = store
        secretUsers = SecretUsers()
        reach = ReachControl(store: store, remains: local.remains, storeEndpoints: storeEndpoints)
        access = ClusterAccess(store: store, secretUsers: secretUsers, local: local, reach: reach)
        connections = ClusterConnections(access)
        members = MemberFinder(engine: engine)
        health = HealthObserver(finder: members)
        consistency = ConsistencyObserver(finder: members)
        checkup = CheckupObserver(finder: members, selection: CheckCatalogue.selection)
        observer = BackgroundObserver(wakeups: wakeups)
        self.local = local
        self.archives = archives
        self.spools = spools
        jobs = JobBoard("backups", limit: backupsAtOnce, wakeups: wakeups, logger: logger)
        restores = JobBoard("restores", limit: 2, wakeups: wakeups, logger: logger)
        changes = JobBoard("changes of members", limit: 1000, wakeups: wakeups, logger: logger)
        presence = JobBoard("checks of backups", limit: 8, wakeups: wakeups, logger: logger)
        chores = JobBoard("removals of backups", limit: 8, wakeups: wakeups, logger: logger)
        logs = JobBoard("change logs", limit: 10_000, wakeups: wakeups, logger: logger)
        readings = JobBoard("readings of snapshots", limit: 2, wakeups: wakeups, logger: logger)
        // A watch waits most of its time, and those of a large fleet must all end within an hour.
        watches = JobBoard("watches of writes", limit: 32, wakeups: wakeups, logger: logger)
        migrations = JobBoard("migrations", limit: 5000, wakeups: wakeups, logger: logger)
        self.engine = engine
        drillTurns = Limiter(limit: 1)
        self.upgradeWatch = upgradeWatch
        self.events = events
        self.wakeups = wakeups
    }

    /// Findings that belong to no cluster's record: members without one, and silent machines.
    public var findings: [Finding] { orphans.findings + local.hosts.findings() }

    /// Returns the findings of the report that belong to no record, also those of the API; nil for ``findings`` alone.
    public var reportFindings: (@Sendable () async -> [Finding])?

    /// Metrics that do not come from records.
    public var metrics: MetricsRegistry.Collector {
        { [orphans, local] in orphans.metrics + local.hosts.metrics }
    }
}
