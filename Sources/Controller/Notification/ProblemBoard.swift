import Model
import Plans
import Report
import Store

/// The open problems of the fleet, collected from its report for notifiers and metrics.
actor ProblemBoard {
    /// How long the collection is used.
    private static let interval: Duration = NotifierStep.interval

    private let store: RecordStore
    private let findings: @Sendable () async -> [Finding]
    private let unknown: @Sendable () -> [FindingCode]
    private var fleet: FleetProblems?
    private var end = ContinuousClock.now
    /// The clusters of the last report that have findings of the report itself, such as a lost backup.
    ///
    /// The reports of thousands of other clusters would only use memory.
    private(set) var reports: [ClusterReport] = []

    /// Creates a board that has not read the fleet yet.
    ///
    /// - Parameters:
    ///   - store: The store of all records.
    ///   - findings: Returns the findings that belong to no record.
    ///   - unknown: Returns the codes of those that cannot be known yet.
    init(
        store: RecordStore, findings: @escaping @Sendable () async -> [Finding],
        unknown: @escaping @Sendable () -> [FindingCode]
    ) {
        (self.store, self.findings, self.unknown) = (store, findings, unknown)
    }

    /// The problems, at most one interval old; nil while they are collected for the first time.
    ///
    /// A fleet that takes long to read is read less often, but at least once a minute.
    func current() async throws -> FleetProblems? {
        guard end <= .now else { return fleet }
        let start = ContinuousClock.now
        // Callers that come meanwhile use the collection of before.
        end = start + Self.interval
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
        let report = records.report(at: now)
        reports = report.clusters.filter { $0.findings.contains(where: \.inspection.isEmpty) }.map(\.brief)
        var collected = ReportedProblems.collect(report, of: records, at: now)
        if let fleet { collected.follow(fleet) }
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
        fleet = collected
        end = .now + min(max(Self.interval, (.now - start) * 20), .seconds(60))
        return fleet
    }

    /// The clusters to which an inspection or a backup may belong, by its name, which begins with that of the cluster.
    private static func owners(of record: RecordID, among clusters: [EtcdCluster]) -> [FleetProblems.Cluster] {
        clusters.map(\.metadata).filter { cluster in
            cluster.namespace == record.namespace && record.name.hasPrefix("\(cluster.name)-")
        }.map { FleetProblems.Cluster(namespace: $0.namespace, name: $0.name) }
    }
}
