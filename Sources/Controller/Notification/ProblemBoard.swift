import Model
import Plans
import Report
import Store

/// The open problems of the fleet, collected from its report for notifiers, the log and metrics.
actor ProblemBoard {
    /// How long the collection is used.
    private static let interval: Duration = NotifierStep.interval

    private let store: RecordStore
    private let findings: @Sendable () async -> [Finding]
    private let unknown: @Sendable () -> [FindingCode]
    private let isForMetrics: Bool
    private var fleet: FleetProblems?
    /// The finding of the last collection that the controller is behind, which explains old results.
    private var behind: [Finding] = []
    private var lastStart: ContinuousClock.Instant = .now
    private var end = ContinuousClock.now
    /// Whether the last collection has failed, so that `fleet` is from before it.
    private var hasFailed: Bool = false
    /// The clusters of the last report that have findings of the report itself, such as a lost backup, or accepted ones.
    ///
    /// The reports of thousands of other clusters would only use memory.
    private(set) var reports: [ClusterReport] = []

    /// Creates a board that has not read the fleet yet.
    ///
    /// - Parameters:
    ///   - store: The store of all records.
    ///   - isForMetrics: Whether it keeps ``reports`` in place of the inventory, which only messages need.
    ///   - findings: Returns the findings that belong to no record.
    ///   - unknown: Returns the codes of those that cannot be known yet.
    init(
        store: RecordStore, isForMetrics: Bool = false, findings: @escaping @Sendable () async -> [Finding],
        unknown: @escaping @Sendable () -> [FindingCode]
    ) {
        (self.store, self.findings, self.unknown) = (store, findings, unknown)
        self.isForMetrics = isForMetrics
    }

    /// The problems, at most one interval old; nil while they are collected for the first time.
    ///
    /// A fleet that takes long to read is read less often, but at least once a minute.
    func current() async throws -> FleetProblems? {
        guard end <= .now else { return fleet }
        let start = ContinuousClock.now
        // Callers that come meanwhile use the collection of before.
        end = start + Self.interval
        var collected: FleetProblems
        do {
            collected = try await collect()
            hasFailed = false
        } catch {
            hasFailed = true
            throw error
        }
        // News can start a second collection, which may end first.
        guard start >= lastStart else { return fleet }
        lastStart = start
        if let fleet { collected.follow(fleet) }
        fleet = collected
        end = .now + min(max(Self.interval, (.now - start) * 20), .seconds(60))
        return fleet
    }

    /// The problems for the log, which shares the collections of notifiers; news makes a collection due at once.
    ///
    /// Without a notifier, none stays in memory between two rounds.
    func logged(hasNews: Bool) async throws -> FleetProblems? {
        guard fleet != nil else { return try await collect() }
        if hasNews || hasFailed { end = .now }
        return try await current()
    }

    /// The present problems of some clusters, which cost no reading of the fleet; those of others can be incomplete.
    func collect(only names: Set<JournalSubject>) async throws -> FleetProblems {
        let migrations: [EtcdMigration] = try await store.readable(EtcdMigration.self).objects
        // The problem of a migration depends on both of its ends.
        let ends: [[JournalSubject]] = migrations.map { migration in
            [migration.spec.sourceRef, migration.spec.destinationRef].map {
                JournalSubject(namespace: migration.metadata.namespace, name: $0.name)
            }
        }
        var part: FleetRecords = FleetRecords()
        for name in names.union(ends.filter { !names.isDisjoint(with: $0) }.joined()) {
            guard let cluster = try await store.find(EtcdCluster.self, named: name.name, in: name.namespace) else {
                continue
            }
            let labels: [String: String] = [EtcdCluster.label: name.name]
            part.clusters.append(cluster)
            part.inspections += try await store.list(EtcdInspection.self, in: name.namespace, labels: labels)
            part.backups += try await store.list(EtcdBackup.self, in: name.namespace, labels: labels)
        }
        let records: FleetRecords = FleetRecords.ofFleet(
            clusters: part.clusters, inspections: part.inspections, backups: part.backups, migrations: migrations,
            gateways: try await store.readable(EtcdGateway.self).objects, findings: behind
        ).with(try await store.readable(EtcdRollout.self).objects)
        return ReportedProblems.collect(records, at: .now)
    }

    private func collect() async throws -> FleetProblems {
        // One record that cannot be read must not stop the messages about all clusters.
        let inspections = try await store.readable(EtcdInspection.self)
        let backups = try await store.readable(EtcdBackup.self)
        let migrations = try await store.readable(EtcdMigration.self)
        let gateways = try await store.readable(EtcdGateway.self)
        let records = FleetRecords.ofFleet(
            clusters: try await store.shownClusters(at: .now), inspections: inspections.objects,
            backups: backups.objects, migrations: migrations.objects, gateways: gateways.objects,
            findings: await findings()
        ).with(try await store.readable(EtcdRollout.self).objects)
        let now = Timestamp.now
        behind = records.findings.filter { $0.code == .controllerBehind }
        let report = records.report(at: now)
        if isForMetrics {
            reports = []
            reports.reserveCapacity(report.clusters.count)
            for index in report.clusters.indices
            where report.clusters[index].findings.contains(where: { $0.inspection.isEmpty || $0.isAccepted }) {
                reports.append(report.clusters[index].brief)
            }
        }
        var collected = ReportedProblems.collect(report, of: records, withInventory: !isForMetrics, at: now)
        let machines = try await store.readable(EtcdHost.self)
        collected.inventory?.machines = Set(machines.objects.map(\.metadata.name) + machines.unreadable.map(\.id.name))
        for record in (inspections.unreadable + backups.unreadable).map(\.id) {
            collected.uncertain.formUnion(Self.owners(of: record, among: records.clusters))
        }
        for record in migrations.unreadable.map(\.id) {
            let source = try? await store.get(record).document[path: "spec", "sourceRef", "name"]?.string
            collected.unknown.insert(
                Problem.ID(
                    namespace: record.namespace, cluster: source ?? "", code: .migrationProblem, object: record.name))
        }
        collected.unknown.formUnion(unknown().map { Problem.ID(code: $0) })
        return collected
    }

    /// The clusters to which an inspection or a backup may belong, by its name, which begins with that of the cluster.
    private static func owners(of record: RecordID, among clusters: [EtcdCluster]) -> [FleetProblems.Cluster] {
        clusters.map(\.metadata).filter { cluster in
            cluster.namespace == record.namespace && record.name.hasPrefix("\(cluster.name)-")
        }.map { FleetProblems.Cluster(namespace: $0.namespace, name: $0.name) }
    }
}
