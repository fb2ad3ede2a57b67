public import Admission
import Archive
public import ControllerRuntime
import Inspectors
public import Members
public import Model
package import Hosts
import Observers
import Plans
package import Services
public import Store
import System
public import Telemetry
public import Transport
package import Trends

/// Creates the parts of a controller and connects them.
///
/// It owns what several parts share. No part holds it: each one gets just what it uses.
public struct ControllerAssembly: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let renewals: JobRenewals
    let secretUsers: SecretUsers
    let members: MemberFinder
    let health: HealthObserver
    let consistency: ConsistencyObserver
    let witness: BackupWitness
    let checkup: CheckupObserver
    let observations = ObservationBoard()
    let observer: BackgroundObserver
    let deferrable: BackgroundObserver
    let userWatch: UserWatch
    let observing: ClusterObserver
    let probes: QuietProbes
    let idleTimes: IdleTimes
    let backlog: Backlog = Backlog()
    let local: LocalProvider
    let orphans = OrphanBoard()
    let stoppedWork: StoppedWorkWatch
    let oldClients = OldClientBoard()
    let spools: MigrationSpools
    let archives: BackupArchives
    let jobs: JobBoard<TransferProgress, StoredBackup>
    let restores: JobBoard<RestoreProgress, RestoreResult>
    let surveys: JobBoard<Never, BootstrapSurvey>
    let looks: JobBoard<Never, RestoreLook>
    let changes: JobBoard<Never, ChangeResult>
    let presence: JobBoard<Never, BackupPresence.Found>
    let chores: JobBoard<Never, RetentionListing>
    let logs: JobBoard<ChangeLogPlan.Progress, Int64>
    let rights: JobBoard<RightsPlan.Progress, Bool>
    let copies: JobBoard<Never, CopyResult>
    let storageChecks: JobBoard<Never, StorageCheck>
    let merges: JobBoard<Never, Void>
    let copyTurns: Limiter = Limiter()
    let sealing: SealingKeeper
    let readings: JobBoard<Never, DataReading>
    let watches: JobBoard<Never, DataReading>
    let migrations: JobBoard<Never, MigrationResult>
    let retirements: JobBoard<Never, RetirementLook>
    let marks: JobBoard<Never, Void>
    let migrationBoard: MigrationBoard
    let gatewayBoard: GatewayBoard = GatewayBoard()
    let gatewayInstances: GatewayInstances
    let gatewayOrphans: GatewayOrphans
    let trafficPolicies: TrafficPolicyKeeper
    let trafficBoard: TrafficBoard
    let engine: HTTPEngine
    /// Records the events of all loops.
    package let events: EventRecorder
    let wakeups: Wakeups
    let drillTurns: Limiter
    let budget: DisruptionKeeper
    let pools: PoolBoard
    let mirrorBoard: MirrorBoard = MirrorBoard()
    let profiles: ProfileShelf
    let leaks: LeakProfiler
    /// The recorder and reader of the figures of clusters over time.
    package let trends: TrendRecorder
    /// The reader of the metrics and profiles of members.
    package let pages: MemberPageReader
    /// The rule that a namespace reaches only its own data.
    public let reach: ReachControl
    /// How long the first member with a new etcd version is watched before the next one gets it.
    let upgradeWatch: Duration

    /// Creates what the parts share.
    ///
    /// - Parameters:
    ///   - store: The store of all records.
    ///   - engine: The HTTP client for requests to members.
    ///   - local: The provider that runs the members of Local clusters.
    ///   - archives: The archives of backups.
    ///   - spools: The recorded changes of migrations.
    ///   - profileDirectory: The directory for the profiles of members with a leak.
    ///   - trendDirectory: The directory for the figures of clusters over time.
    ///   - otherTrends: Asks the other controllers for the trends that they recorded while they led.
    ///   - backupsAtOnce: How many backups run at once.
    ///   - upgradeWatch: How long the first member with a new etcd version is watched before the next one gets it.
    ///   - storeEndpoints: The URLs of the etcd with the records, if several controllers share them.
    ///   - events: The recorder of events.
    ///   - wakeups: Wakes the loops.
    ///   - logger: The logger of the jobs.
    public init(
        store: RecordStore, engine: HTTPEngine, local: LocalProvider, archives: BackupArchives,
        spools: MigrationSpools, profileDirectory: String, trendDirectory: String,
        otherTrends: @escaping @Sendable ([String], TrendQuery) async -> [ClusterTrends] = { _, _ in [] },
        backupsAtOnce: Int = 2,
        upgradeWatch: Duration = .seconds(30),
        storeEndpoints: [String] = [], events: EventRecorder,
        wakeups: Wakeups, logger: Logger
    ) {
        self.store = store
        secretUsers = SecretUsers()
        reach = ReachControl(store: store, remains: local.remains, storeEndpoints: storeEndpoints)
        access = ClusterAccess(store: store, secretUsers: secretUsers, local: local, reach: reach)
        renewals = JobRenewals(access)
        stoppedWork = StoppedWorkWatch(in: store)
        members = MemberFinder(engine: engine, snapshotsAtOnce: backupsAtOnce + 2)
        health = HealthObserver(finder: members)
        consistency = ConsistencyObserver(finder: members) { [scratch = archives.scratchDirectory] in
            try await MemberSnapshot.hashes(of: $0, named: $1, at: $2, scratch: scratch)
        }
        witness = BackupWitness(scratch: archives.scratchDirectory)
        checkup = CheckupObserver(finder: members, selection: CheckCatalogue.selection)
        observer = BackgroundObserver(wakeups: wakeups)
        // A comparison takes seconds on a full machine. A later pass for its result would wait behind all the others.
        deferrable = BackgroundObserver(wakeups: wakeups, waitLimit: .seconds(8), alwaysWaits: true)
        migrationBoard = MigrationBoard(wakeups: wakeups)
        userWatch = UserWatch(observer)
        self.local = local
        self.archives = archives
        self.spools = spools
        jobs = JobBoard("backups", limit: backupsAtOnce, wakeups: wakeups, logger: logger)
        restores = JobBoard("restores", limit: 2, wakeups: wakeups, logger: logger)
        surveys = JobBoard("searches for former backups", limit: 64, wakeups: wakeups, logger: logger)
        looks = JobBoard("plans of restores", limit: 64, wakeups: wakeups, logger: logger)
        changes = JobBoard("changes of members", limit: 1000, wakeups: wakeups, logger: logger)
        presence = JobBoard("checks of backups", limit: 8, wakeups: wakeups, logger: logger)
        chores = JobBoard("removals of backups", limit: 8, wakeups: wakeups, logger: logger)
        rights = JobBoard("records of rights", limit: 100_000, wakeups: wakeups, logger: logger)
        logs = JobBoard("change logs", limit: 10_000, wakeups: wakeups, logger: logger)
        copies = JobBoard("copies of backups", limit: 100_000, wakeups: wakeups, logger: logger)
        sealing = SealingKeeper(
            access: access, renewals: renewals, archives: archives,
            jobs: JobBoard("sealings of backups", limit: 100_000, wakeups: wakeups, logger: logger),
            listings: Limiter(),
            wakeups: wakeups)
        storageChecks = JobBoard("checks of storages", limit: 16, wakeups: wakeups, logger: logger)
        merges = JobBoard("merges of change logs", limit: 100_000, wakeups: wakeups, logger: logger)
        readings = JobBoard("readings of snapshots", limit: 2, wakeups: wakeups, logger: logger)
        // A watch waits most of its time, and those of a large fleet must all end within an hour.
        watches = JobBoard("watches of writes", limit: 32, wakeups: wakeups, logger: logger)
        migrations = JobBoard("migrations", limit: 5000, wakeups: wakeups, logger: logger)
        marks = JobBoard("marks of retirements", limit: 100_000, wakeups: wakeups, logger: logger)
        retirements = JobBoard("checks of retired clusters", limit: 100_000, wakeups: wakeups, logger: logger)
        gatewayInstances = GatewayInstances(hosts: local.hosts) { try await store.list(EtcdGateway.self, in: $0) }
        trafficPolicies = TrafficPolicyKeeper(store: store, wakeups: wakeups, observations: observations)
        gatewayOrphans = GatewayOrphans(store: store, hosts: local.hosts, instances: gatewayInstances, events: events)
        trafficBoard = TrafficBoard(instances: gatewayInstances)
        self.engine = engine
        drillTurns = Limiter(limit: 1)
        budget = DisruptionKeeper(store: store, wakeups: wakeups, logger: logger)
        pools = PoolBoard(store: store, engine: engine, wakeups: wakeups)
        profiles = ProfileShelf(in: profileDirectory)
        pages = MemberPageReader(store: store, finder: members, shelf: profiles) { [access] in
            try await access.target(for: $0)
        }
        leaks = LeakProfiler(store: store, pages: pages, shelf: profiles, events: events)
        trends = TrendRecorder(in: trendDirectory, logger: logger, others: otherTrends)
        observing = ClusterObserver(
            board: observations, background: observer, engine: engine, health: health, snapshots: members.snapshots,
            trends: trends, store: store, wakeups: wakeups,
            noteFreeze: { [migrationBoard] in migrationBoard.noteFreeze($0) })
        probes = QuietProbes(observing, ages: .init(areShared: store.standing != nil))
        idleTimes = IdleTimes(in: store.directory)
        self.upgradeWatch = upgradeWatch
        self.events = events
        self.wakeups = wakeups
    }

    /// Findings that belong to no cluster's record: members without one, and silent machines.
    public var findings: [Finding] {
        let waiting: [Backlog.Line] = backlog.lines + [jobs.late].compactMap(\.self)
        return orphans.findings + gatewayOrphans.findings + local.hosts.findings() + budget.findings + pools.findings
            + mirrorBoard.findings + stoppedWork.findings + Overload.findings(waiting, at: .now)
    }

    /// Returns the findings of the report that belong to no record, also those of the API; nil for ``findings`` alone.
    public var reportFindings: (@Sendable () async -> [Finding])?

    /// Returns the URL of this controller's API, for links to the dashboard; empty if it is unknown.
    public var controllerURL: @Sendable () -> String = { "" }

    /// Changes a cluster as the author of an EtcdRollout, through the checks of the API.
    package var authoredWriter: AuthoredWriter = { _, _, _ in .unavailable("the controller has no API") }

    /// Writes the record of a custom resource, through the checks of the API.
    package var mirroredWriter: MirroredWriter = { _ in .unavailable("the controller has no API") }

    /// Creates the key and the certificate of a Pod.
    package var hostCredentials: @Sendable (EtcdHost) async throws -> HostCredentials = { _ in
        throw AccessProblem(reason: "NotSupported", description: "this controller has no authority for machines")
    }

    /// Metrics that do not come from records.
    public var metrics: MetricsRegistry.Collector {
        { [orphans, local, trafficBoard, members] in
            orphans.metrics + local.hosts.metrics + trafficBoard.metrics + members.metrics
        }
    }

    // MARK: Clusters

    var clusterReconciler: ClusterReconciler { ClusterReconciler(clusterParts) }

    var clusterParts: ClusterParts {
        ClusterParts(
            store: store, events: events, access: access, renewals: renewals, local: local,
            installed: installedEtcd, finder: members, membership: membership, observer: observing, probes: probes,
            budget: budget,
            restores: restores, looks: looks, changes: changes, logs: logs, retirements: retirements,
            endBackupWork: endWork,
            actuator: { actuator(for: $0, $1) },
            checker: {
                RolloutChecker(
                    cluster: $0, before: $1, versions: $2, access: access, consistency: consistency, finder: members,
                    engine: engine, installed: installedEtcd)
            },
            bootstrap: BootstrapSurveyor(
                store: store, access: access, reach: reach, archives: archives, remains: local.remains, jobs: surveys),
            marker: RetirementMarker(access: access, archives: archives, jobs: marks),
            creation: ClusterCreator(store: store, reach: reach, local: local, users: users), succession: succession,
            restorer: restorer, recovery: recovery,
            drills: DrillExecutor(store: store, hosts: local.hosts, turns: drillTurns), backups: backupScheduler,
            maps: RestoreMapKeeper(
                store: store, access: access, renewals: renewals, archives: archives, origins: origins,
                jobs: storageChecks, merges: merges, backups: jobs, logs: logs, installed: installedEtcd),
            copies: CopyKeeper(
                store: store, access: access, renewals: renewals, archives: archives, origins: origins, jobs: copies,
                logs: probes.logs, turns: copyTurns, wakeups: wakeups),
            sealing: sealing,
            certificates: CertificateKeeper(
                reader: CertificateReader(store: store, access: access), store: store, local: local), users: users,
            oldClients: OldClientWatch(access: access, finder: members, jobs: changes, board: oldClients),
            autopilot: AutopilotReader(store: store, hosts: local.hosts) { [trends] in
                await trends.read($0, $1, isOwn: $2)
            })
    }

    /// The etcd binaries on the hosts.
    package var installedEtcd: InstalledEtcd {
        InstalledEtcd(on: local.hosts, watch: upgradeWatch) { [store] in (try? await store.list(EtcdHost.self)) ?? [] }
    }

    // MARK: Members and hosts

    var membership: MembershipReader {
        MembershipReader(finder: members, observer: health) { [access] in try await access.target(for: $0) }
    }

    var hostReconciler: HostReconciler {
        let former = FormerMembers(store: store, reader: membership, executor: local.executor, events: events)
        return HostReconciler(
            reader: HostReader(store: store, hosts: local.hosts, pools: pools),
            store: store, hosts: local.hosts, formerMembers: former, wakeups: wakeups,
            events: events)
    }

    func poolReconciler(_ options: ControllerLoops.Options) -> PoolReconciler {
        PoolReconciler(
            reader: PoolReader(
                store: store, board: pools, environment: options.environment, quarantineAge: options.quarantineAge),
            executor: PoolExecutor(store: store, wakeups: wakeups, credentials: hostCredentials), board: pools,
            events: events)
    }

    func mirrorLoop(_ options: ControllerLoops.Options, logger: Logger, metrics: MetricsRegistry) -> MirrorLoop {
        MirrorLoop(
            store: store, pools: pools, board: mirrorBoard, writer: mirroredWriter,
            ownNamespace: options.environment["POD_NAMESPACE"], logger: logger, metrics: metrics)
    }

    var memberWatch: MemberWatch {
        MemberWatch(
            store: store, hosts: local.hosts, processes: local.processes, observations: observations, finder: members,
            wakeups: wakeups, events: events)
    }

    func deletionWatch(logger: Logger) -> DeletionWatch {
        DeletionWatch(
            store: store, planner: local.planner, observing: observing, witness: witness, secretUsers: secretUsers,
            finder: members, endWork: endWork, logger: logger)
    }

    /// Cancels the jobs that run beside the passes over the cluster with a uid.
    private var endWork: @Sendable (String) async -> Void {
        { [logs, rights, copies, drillTurns, sealing, storageChecks, merges, retirements, marks] uid in
            await retirements.forget(recordWith: uid)
            await marks.forget(recordWith: uid)
            await merges.forget(recordWith: uid)
            await storageChecks.forget(recordWith: uid)
            await sealing.jobs.forget(recordWith: uid)
            await copies.forget(recordWith: uid)
            await logs.forget(recordWith: uid)
            await rights.forget(recordWith: uid)
            drillTurns.release(uid)
        }
    }

    /// The job that makes the stored change of a cluster.
    func actuator(for cluster: EtcdCluster, _ action: ClusterAction) -> ClusterActuator {
        ClusterActuator(
            action, of: cluster, reader: membership, executor: local.executor, gateways: gatewayInstances
        ) {
            [origins] in try await origins.verdict(on: cluster)
        }
    }

    // MARK: Creation, recovery and protection

    var recovery: ClusterRecovery {
        ClusterRecovery(
            local: local, jobs: restores,
            job: { [store, local, access, members, health, restoreSources, origins] work, cluster in
                RecoveryJob(
                    work: work, cluster: cluster, store: store, local: local, sources: restoreSources, origins: origins
                ) {
                    cluster in
                    let target = try await access.target(for: cluster)
                    members.refresh(cluster.displayName)
                    return await health.observe(target, named: cluster.displayName, timeout: .seconds(3))
                }
            }, searcher: MemberSearcher(local: local, finder: members, observations: observations))
    }

    var users: UserKeeper {
        UserKeeper(
            store: store, access: access, finder: members, jobs: changes, observations: observations, events: events,
            watch: userWatch)
    }

    // MARK: Restores

    var restorer: RestoreExecutor {
        RestoreExecutor(
            local: local, sources: restoreSources, jobs: restores, origins: origins,
            finder: members, observer: health, changes: changes, users: users)
    }

    var succession: SuccessionExecutor {
        SuccessionExecutor(
            reader: SuccessionReader(store: store, sources: restoreSources, hosts: local.hosts),
            installed: installedEtcd, reach: reach, store: store)
    }

    /// The sender of clusters' data to the machines of their members.
    package var states: StateSender { StateSender(places: pastPlaces) }

    /// Takes the syncs of nodes; `records` is the store of the API, to which every controller may write.
    package func nodeSyncer(writingTo records: RecordStore) -> NodeSyncer {
        NodeSyncer(store: records, access: access, archives: archives)
    }

    package var kubernetesProbe: KubernetesProbe { KubernetesProbe(access: access) }

    var restoreSources: RestoreSources {
        RestoreSources(
            store: store, access: access, reach: reach, archives: archives, places: pastPlaces, events: events,
            looks: looks)
    }

    /// The component that ends the trial restores of a former leader.
    public func drillSweeper(logger: Logger) -> DrillSweeper {
        DrillSweeper(store: store, host: local.own, logger: logger)
    }

    // MARK: Backups

    var origins: BackupOrigins {
        BackupOrigins(
            store: store, access: access, finder: members, observer: health, observations: observations,
            witness: witness, wakeups: wakeups)
    }

    var backupScheduler: BackupScheduler {
        BackupScheduler(
            store: store, access: access, renewals: renewals, archives: archives, origins: origins,
            chores: chores, logs: logs, rights: rights, liveLogs: probes.logs, idleTimes: idleTimes, events: events,
            wakeups: wakeups)
    }

    /// The adviser of clients that delete backups.
    package var retention: RetentionAdviser { RetentionAdviser(store: store, access: access, archives: archives) }

    /// Creates the reconciler of backups, with the one limit of their verifications.
    func makeBackupReconciler() -> BackupReconciler {
        let boards = BackupBoards(transfers: jobs, checks: presence, chores: chores)
        return BackupReconciler(
            reader: BackupReader(store: store, access: access, reach: reach, archives: archives, boards: boards),
            access: access, renewals: renewals, keys: BackupKeys(store: store), archives: archives, origins: origins,
            settings: { [store] in try await BackedUpSettings(store: store).document(of: $0, member: $1, at: $2) },
            boards: boards, wakeups: wakeups, events: events)
    }

    /// Notes that this controller leads now, after another one may have made backups.
    public func beginTerm(in directories: SharedDirectories) { directories.beginTerm(waking: wakeups) }

    // MARK: Inspections

    var inspectionReconciler: InspectionReconciler {
        InspectionReconciler(
            observer: InspectionObserver(
                store: store, access: access, board: observations, probes: observing, background: deferrable,
                consistency: consistency, witness: witness, checkup: checkup,
                connections: ConnectionCounter(hosts: local.hosts), traffic: traffic, etcd: installedEtcd),
            observations: observations, boards: ReadingBoards(snapshots: readings, watches: watches), origins: origins,
            scratch: archives.scratchDirectory, leaks: leaks, probes: probes, wakeups: wakeups, events: events)
    }

    /// The component that deletes the profiles of deleted clusters.
    package func profileSweeper(logger: Logger) -> ProfileSweeper {
        ProfileSweeper(shelf: profiles, store: store, logger: logger)
    }

    // MARK: Migrations

    var migrationEnds: MigrationEnds {
        MigrationEnds(store: store, access: access, members: members, health: health, engine: engine)
    }

    var migrationReconciler: MigrationReconciler {
        MigrationReconciler(
            reader: MigrationReader(ends: migrationEnds, jobs: migrations, board: migrationBoard, reach: reach),
            executor: MigrationExecutor(
                ends: migrationEnds, jobs: migrations, board: migrationBoard, spools: spools, renewals: renewals,
                hosts: local.hosts, staging: local.staging, events: events, scratch: archives.scratchDirectory,
                gateways: MigrationGatewayAccess(
                    store: store, instances: gatewayInstances, seals: gatewayBoard.seals,
                    confirmation: gatewayBoard.switches.confirmation
                ) { [gatewayConfigurator] in
                    try await gatewayConfigurator.upstream($0, for: $1)
                }))
    }

    /// The component that cleans the disk of a former leader; `quarantineAge` is how long quarantined changes stay.
    public func spoolSweeper(quarantineAge: Duration, logger: Logger) -> SpoolSweeper {
        SpoolSweeper(store: store, spools: spools, hosts: local.hosts, quarantineAge: quarantineAge, logger: logger)
    }

    // MARK: Rollouts over many clusters

    /// Creates the reader of rollouts, which remembers the last reads of their clusters.
    package func makeWaveReader() -> WaveReader {
        WaveReader(store: store, observations: observations, installed: installedEtcd, writer: authoredWriter)
    }

    func makeWaveReconciler() -> WaveReconciler {
        WaveReconciler(reader: makeWaveReader(), store: store, writer: authoredWriter, events: events)
    }

    // MARK: Gateways

    var gatewayConfigurator: GatewayConfigurator { GatewayConfigurator(store: store, access: access) }

    var gatewayReconciler: GatewayReconciler {
        GatewayReconciler(
            reader: GatewayReader(store: store, hosts: local.hosts, instances: gatewayInstances), board: gatewayBoard,
            configurator: gatewayConfigurator, instances: gatewayInstances, traffic: trafficBoard, events: events,
            policies: trafficPolicies)
    }

    /// Runs the loops, and lets them end a cut-over before they stop.
    public func endingCutOvers(_ loops: [any Component], logger: Logger) -> any Component {
        CutOverGrace(loops: loops, store: store, instances: gatewayInstances, seals: gatewayBoard.seals, logger: logger)
    }

    var trafficPolicyReconciler: TrafficPolicyReconciler {
        TrafficPolicyReconciler(store: store, keeper: trafficPolicies, events: events)
    }

    package var traffic: TrafficReader { TrafficReader(store: store, instances: gatewayInstances) }

    // MARK: Notifiers

    /// Creates the reconciler of notifiers, with the one collection of problems that they share.
    func makeNotifierReconciler() -> NotifierReconciler {
        NotifierReconciler(
            problems: makeProblemBoard(),
            delivery: { [store, secretUsers, engine, pauses = ReceiverPauses()] in
                NotifierDelivery(
                    store: store, secretUsers: secretUsers, engine: engine, pauses: pauses, notifier: RecordID(of: $0),
                    uid: $0.metadata.uid)
            }, controllerURL: controllerURL,
            events: events)
    }

    func makeProblemBoard() -> ProblemBoard {
        ProblemBoard(store: store) {
            await reportFindings?() ?? findings
        } unknown: {
            // After a start, silent hosts and members without a record are not known yet.
            (local.hosts.expectsAnswers ? [.hostSilent] : []) + (orphans.metrics.isEmpty ? [.orphanMembers] : [])
                + (gatewayOrphans.hasSearched ? [] : [.orphanGateways])
        }
    }

    // MARK: For the API

    private var pastPlaces: PastPlaces {
        var places: PastPlaces = PastPlaces(store: store, defaultDirectory: archives.defaultDirectory) {
            [access, archives, reach] storage, cluster, backup in
            if let backup { try await reach.require(backup) } else { try await reach.require(cluster) }
            let secrets = backup.map { access.secrets(of: $0) } ?? access.secrets(of: cluster)
            return try await archives.storage(storage, with: secrets)
        }
        places.trust = { [store] in try await ClusterKeyring(store: store).trust(of: $0, in: $1, and: $2) }
        return places
    }

    /// Creates a reader of keys, which remembers where the keys of each cluster lie.
    package func makeKeyBrowser() -> KeyBrowser {
        KeyBrowser(
            store: store, finder: members, archives: pastPlaces, scratch: archives.scratchDirectory,
            landmarks: witness.landmarks
        ) {
            [access] in try await access.target(for: $0)
        }
    }

    /// Creates a restorer of keys, which reads the past through a browser.
    package func makeKeyRestorer(_ browser: KeyBrowser) -> KeyRestorer {
        let undo = UndoArchives(store: store, access: access, archives: archives, origins: origins)
        return KeyRestorer(store: store, browser: browser, events: events) {
            try await undo.archive(of: $0)
        } formerArchives: {
            await undo.formerArchives(of: $0)
        }
    }

    /// Creates a reader of logs, which counts its clients.
    package func makeLogReader() -> MemberLogReader { MemberLogReader(store: store, hosts: local.hosts) }

    package var uploads: SnapshotUploads {
        SnapshotUploads(store: store, staging: local.staging, installed: installedEtcd)
    }

    /// The deleted clusters in a quarantine that keeps data for `age`.
    package func deletedClusters(keptFor age: Duration) -> DeletedClusters {
        DeletedClusters(remains: local.remains, age: age)
    }
}
