public import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Store
public import Telemetry
import Trends

/// Creates the loops and other components of the controller.
public enum ControllerLoops {
    public struct Options: Sendable {
        /// How many clusters and inspections are processed at once.
        ///
        /// Members that do not answer delay them only briefly (``BackgroundObserver``).
        public var workers = 256
        /// How long data directories stay in quarantine before they are deleted.
        public var quarantineAge = Duration.seconds(7 * 86400)
        /// The environment of the controller, which names the API server if it runs in a Pod.
        public var environment: [String: String] = [:]

        public init() {}
    }

    /// All components, to be run together.
    public static func components(
        _ parts: ControllerAssembly, options: Options = Options(), logger: Logger, metrics: MetricsRegistry
    ) -> [any Component] {
        var manyAtOnce = LoopOptions()
        manyAtOnce.workers = options.workers
        manyAtOnce.startSpread = .seconds(2)
        var clusters = manyAtOnce
        clusters.timeout = .seconds(120)
        var inspections = manyAtOnce
        (clusters.routineAge, inspections.routineAge) = (parts.probes.ages.cluster, parts.probes.ages.cluster)
        clusters.precedence = Precedence("clusters", new: "new clusters", in: parts.backlog)
        // A cluster is Unknown without a comparison, but not without a checkup.
        inspections.precedence = Precedence(
            "health inspections",
            deferrable: [
                deferrable(.consistency, "comparisons", after: 1, Precedence.manyWorkers),
                deferrable(.checkup, "checkups", after: 2, Precedence.fewWorkers),
            ],
            in: parts.backlog)
        parts.backlog.add(rank: 0) { [probes = parts.probes] in probes.line("health probes") }
        parts.backlog.add(rank: 0) { [observer = parts.observer] in observer.line("observations") }
        parts.backlog.add(rank: 0, isListed: false) { [probes = parts.probes] in probes.stalled }
        var ofBackups: LoopOptions = LoopOptions()
        ofBackups.precedence = Precedence("backups", in: parts.backlog)
        // Backups with the same schedule wait for each other. They must not delay the first probes of new clusters.
        parts.backlog.add(rank: Precedence.rankOfNew, isListed: false) { [jobs = parts.jobs] in jobs.rushed }
        var hosts = LoopOptions()
        hosts.workers = 64
        var pools = LoopOptions()
        pools.timeout = .seconds(120)
        var waves = LoopOptions()
        // The first pass makes a dry run for each cluster.
        (waves.timeout, waves.routineAge) = (.seconds(900), .seconds(300))
        var notifiers = LoopOptions()
        // An Alertmanager gets all alerts every minute, which changes only times in a status that can be large.
        notifiers.routineAge = .seconds(300)
        // People must hear of failures also while the records cannot be written.
        (inspections.continuesUnstored, notifiers.continuesUnstored) = (true, true)
        let notifying: NotifierReconciler = parts.makeNotifierReconciler()
        let rollouts: WaveReconciler = parts.makeWaveReconciler()
        return [
            ControllerLoop(
                parts.clusterReconciler, store: parts.store, wakeups: parts.wakeups,
                options: clusters,
                related: [
                    .owned(EtcdInspection.kind, by: EtcdCluster.kind, when: verdicts), backups,
                    .owned(EtcdCluster.kind, by: EtcdCluster.kind, when: drills),
                    migrations, retirements, gateways, secrets(parts, of: EtcdCluster.kind), parts.budget.changes,
                    WaveReader.turns,
                ], clock: ContinuousClock(), logger: logger, metrics: metrics),
            ControllerLoop(
                parts.inspectionReconciler, store: parts.store, wakeups: parts.wakeups,
                options: inspections, clock: ContinuousClock(), logger: logger, metrics: metrics),
            ControllerLoop(
                parts.makeBackupReconciler(), store: parts.store, wakeups: parts.wakeups, options: ofBackups,
                related: [secrets(parts, of: EtcdBackup.kind), buckets(parts)], clock: ContinuousClock(),
                logger: logger,
                metrics: metrics),
            ControllerLoop(
                parts.migrationReconciler, store: parts.store, wakeups: parts.wakeups,
                related: [destinations, waysBack, originals, sources(parts)], clock: ContinuousClock(), logger: logger,
                metrics: metrics),
            ControllerLoop(
                parts.gatewayReconciler, store: parts.store, wakeups: parts.wakeups, options: hosts,
                related: [servedClusters(parts), secrets(parts, of: EtcdGateway.kind), TrafficPolicyKeeper.changes],
                clock: ContinuousClock(), logger: logger, metrics: metrics),
            ControllerLoop(
                parts.trafficPolicyReconciler, store: parts.store, wakeups: parts.wakeups, clock: ContinuousClock(),
                logger: logger, metrics: metrics),
            ControllerLoop(
                rollouts, store: parts.store, wakeups: parts.wakeups, options: waves,
                related: [rollouts.reader.edits], clock: ContinuousClock(), logger: logger, metrics: metrics),
            ControllerLoop(
                parts.hostReconciler, store: parts.store, wakeups: parts.wakeups, options: hosts,
                related: [releases(parts)],
                clock: ContinuousClock(), logger: logger, metrics: metrics),
            ControllerLoop(
                parts.poolReconciler(options), store: parts.store, wakeups: parts.wakeups, options: pools,
                related: PoolChanges.all { parts.pools.names }, clock: ContinuousClock(), logger: logger,
                metrics: metrics),
            ControllerLoop(
                notifying, store: parts.store, wakeups: parts.wakeups,
                options: notifiers, related: [secrets(parts, of: EtcdNotifier.kind)], clock: ContinuousClock(),
                logger: logger, metrics: metrics),
            parts.observer, parts.jobs, parts.presence, parts.chores, parts.logs, parts.rights, parts.copies,
            parts.restores,
            parts.deferrable, parts.probes, parts.sealing.jobs, parts.storageChecks, parts.merges,
            parts.migrations, parts.retirements, parts.marks, parts.changes, parts.looks, parts.surveys, parts.readings,
            parts.watches,
            parts.events, parts.leaks, parts.trends, parts.budget, parts.pools,
            parts.mirrorLoop(options, logger: logger, metrics: metrics), parts.memberWatch, parts.gatewayOrphans,
            parts.deletionWatch(logger: logger), parts.stoppedWork,
            WatchedLogs(store: parts.store, logs: parts.probes.logs), parts.idleTimes,
            IncidentRecorder(store: parts.store, problems: notifying.problems, events: parts.events, logger: logger),
            JournalSweeper(store: parts.store, logger: logger),
            OrphanWatch(store: parts.store, hosts: parts.local.hosts, orphans: parts.orphans, logger: logger),
            QuarantineKeeper(
                store: parts.store, hosts: parts.local.hosts, remains: parts.local.remains, age: options.quarantineAge,
                logger: logger),
        ]
    }

    /// The inspections of a type that clusters own, some ranks after new clusters.
    private static func deferrable(
        _ type: InspectionType, _ work: String, after ranks: Int, _ workers: Int
    ) -> Precedence.Deferrable {
        let ending: String = EtcdCluster.inspectionName(type, of: "")
        return Precedence.Deferrable(work, rank: Precedence.rankOfNew + ranks, workers: workers) {
            $0.name.hasSuffix(ending)
        }
    }

    /// Changes of an inspection that concern its cluster: a new run or a new spec.
    private static let verdicts = ChangeFilter { old, new in
        old[path: "status", "lastRunTime"] != new[path: "status", "lastRunTime"] || old["spec"] != new["spec"]
            || old[path: "status", "verdict"] != new[path: "status", "verdict"]
    }

    /// Changes of a trial restore's cluster that concern the original cluster.
    private static let drills = ChangeFilter { old, new in
        old[path: "status", "restore", "phase"] != new[path: "status", "restore", "phase"]
            || old[path: "status", "restore", "isOpen"] != new[path: "status", "restore", "isOpen"]
            || old[path: "status", "phase"] != new[path: "status", "phase"]
    }

    /// A migration's new phase concerns the cluster that it fills; with a way back, each new state concerns both ends.
    private static let migrations = RelatedRecords(
        EtcdMigration.kind,
        when: ChangeFilter { old, new in
            ["phase", "seeding", "recordedAfter"].contains { old[path: "status", $0] != new[path: "status", $0] }
                || old[path: "status", "wayBack", "state"] != new[path: "status", "wayBack", "state"]
        }
    ) { record in
        let hasWayBack: Bool = record.document[path: "status", "wayBack"] != nil
        let ends: [String] =
            hasWayBack && !holdsWrites(record.document) ? ["destinationRef", "sourceRef"] : ["destinationRef"]
        let names: [String] = ends.compactMap { record.document[path: "spec", $0, "name"]?.string }
        return names.map { RecordID(EtcdCluster.kind, namespace: record.id.namespace, name: $0) }
    }

    /// Many fields of a migration decide its order for the cluster that it has left, so each change concerns that cluster.
    private static let retirements: RelatedRecords = RelatedRecords(EtcdMigration.kind) { record in
        guard let name = record.document[path: "status", "retiredCluster"]?.string, !name.isEmpty,
            !holdsWrites(record.document)
        else { return [] }
        return [RecordID(EtcdCluster.kind, namespace: record.id.namespace, name: name)]
    }

    /// Whether clients wait for the gateways of a completed migration, whose switch a pass of the source would delay.
    ///
    /// The end of the switch wakes the source; if the switch fails, the next regular pass retires it.
    private static func holdsWrites(_ migration: Value) -> Bool {
        guard migration[path: "status", "phase"]?.string == MigrationPhase.completed.rawValue,
            let gateways = migration[path: "status", "gateways"]
        else { return false }
        return gateways["switched"] != .bool(true)
    }

    /// The progress of a cluster that a migration fills concerns the migration.
    private static let destinations = RelatedRecords(EtcdCluster.kind, when: drills) { record in
        guard let name = record.document[path: "spec", "restore", "migrationRef", "name"]?.string else { return [] }
        return [RecordID(EtcdMigration.kind, namespace: record.id.namespace, name: name)]
    }

    /// The state of a way back concerns the migration that it reverses.
    private static let waysBack: RelatedRecords = RelatedRecords(
        EtcdMigration.kind,
        when: ChangeFilter { old, new in
            ["phase", "conditions", "message", "gateways"].contains {
                old[path: "status", $0] != new[path: "status", $0]
            }
        }
    ) { record in
        guard let name = record.document[path: "spec", "reverses", "name"]?.string else { return [] }
        return [RecordID(EtcdMigration.kind, namespace: record.id.namespace, name: name)]
    }

    /// The end of a freeze concerns the way back, which waits for it.
    private static let originals: RelatedRecords = RelatedRecords(
        EtcdMigration.kind, when: ChangeFilter { $0[path: "status", "freezeTime"] != $1[path: "status", "freezeTime"] }
    ) { record in
        guard let name = record.document[path: "status", "wayBack", "migration"]?.string, !name.isEmpty else {
            return []
        }
        return [RecordID(EtcdMigration.kind, namespace: record.id.namespace, name: name)]
    }

    /// A cluster concerns its migrations when its alarms or its retirement change, and when it is deleted.
    private static func sources(_ parts: ControllerAssembly) -> RelatedRecords {
        RelatedRecords(
            EtcdCluster.kind,
            when: ChangeFilter { old, new in
                old[path: "metadata", "deletionTimestamp"] != new[path: "metadata", "deletionTimestamp"]
                    || old[path: "status", "alarms"] != new[path: "status", "alarms"]
                    || ["state", "freezeState", "seenRevision", "answers"].contains {
                        old[path: "status", "retirement", $0] != new[path: "status", "retirement", $0]
                    }
            }
        ) { record in parts.migrationBoard.migrations(of: record.id) }
    }

    /// The endpoints of a gateway concern the client Secrets of its cluster, and of those that it has left.
    private static let gateways: RelatedRecords = RelatedRecords(
        EtcdGateway.kind,
        when: ChangeFilter { old, new in
            ["endpoints", "route"].contains { old[path: "status", $0] != new[path: "status", $0] }
        }
    ) { record in
        let route: Value = record.document[path: "status", "route"] ?? [:]
        return ([route["cluster"] ?? .null] + (route["formerClusters"]?.array ?? [])).compactMap(\.string).map {
            RecordID(EtcdCluster.kind, namespace: record.id.namespace, name: $0)
        }
    }

    /// A release of etcd that is added or removed concerns all hosts.
    private static func releases(_ parts: ControllerAssembly) -> RelatedRecords {
        RelatedRecords(EtcdRelease.kind) { _ in
            parts.local.hosts.all.map { RecordID(EtcdHost.kind, namespace: "", name: $0.name) }
        }
    }

    /// The members and the state of a cluster concern its gateways.
    private static func servedClusters(_ parts: ControllerAssembly) -> RelatedRecords {
        @Sendable func outline(_ cluster: Value) -> [Value?] {
            let members = cluster[path: "status", "members"]?.array ?? []
            return ["phase", "clusterID", "incarnation", "tls", "doubtedMembers"].map { cluster[path: "status", $0] }
                + members.flatMap { [$0["endpoint"], $0["joiningFor"], .bool($0["role"]?.string == "Learner")] }
        }
        return RelatedRecords(EtcdCluster.kind, when: ChangeFilter { outline($0) != outline($1) }) {
            parts.gatewayBoard.gateways(of: $0.id)
        }
    }

    private static let backups = RelatedRecords(
        EtcdBackup.kind,
        // A verification, and a key that is lost or found, start a check of the storage.
        when: ChangeFilter { old, new in
            old["spec"] != new["spec"]
                || ["phase", "verifiedTime", "conditions"].contains {
                    old[path: "status", $0] != new[path: "status", $0]
                }
        }
    ) { record in
        guard let name = record.document[path: "spec", "clusterRef", "name"]?.string else { return [] }
        return [RecordID(EtcdCluster.kind, namespace: record.id.namespace, name: name)]
    }

    /// The settings of a cluster's bucket concern the backups in it.
    private static func buckets(_ parts: ControllerAssembly) -> RelatedRecords {
        RelatedRecords(
            EtcdCluster.kind,
            when: ChangeFilter { $0[path: "spec", "backup", "storage"] != $1[path: "spec", "backup", "storage"] }
        ) {
            parts.secretUsers.records(
                of: EtcdBackup.kind, using: BackupReader.bucketLogin(of: $0.id.name), in: $0.id.namespace)
        }
    }

    /// A Secret that is created, changed or deleted wakes the records that use it or wait for it.
    ///
    /// These are few, and a pass is cheap.
    private static func secrets(_ parts: ControllerAssembly, of kind: Kind) -> RelatedRecords {
        RelatedRecords(Secret.kind, when: ChangeFilter { $0["data"] != $1["data"] }) { record in
            parts.secretUsers.records(of: kind, using: record.id.name, in: record.id.namespace)
        }
    }
}
