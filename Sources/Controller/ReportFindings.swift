import Model
import Report
import Store

/// The findings that the report makes itself, such as a lost backup, for metrics.
///
/// They need all backups of the fleet, so they are collected at most once a minute.
actor ReportFindings {
    private static let interval = Duration.seconds(60)

    private let store: RecordStore
    private var clusters: [ClusterReport] = []
    private var end = ContinuousClock.now

    init(_ store: RecordStore) {
        self.store = store
    }

    /// The reports of clusters that have such findings, which are up to a minute old.
    func reports(_ present: [EtcdCluster], _ inspections: [EtcdInspection]) async -> [ClusterReport] {
        if end <= .now {
            end = .now + Self.interval
            let backups = (try? await store.readable(EtcdBackup.self).objects) ?? []
            let gateways = (try? await store.readable(EtcdGateway.self).objects) ?? []
            let report = ReportBuilder(at: .now).report(
                present, inspections: inspections, backups: backups, gateways: gateways,
                rollouts: (try? await store.readable(EtcdRollout.self).objects) ?? [])
            // The reports of thousands of clusters without such findings would only use memory.
            clusters = report.clusters.filter { $0.findings.contains(where: \.inspection.isEmpty) }
        }
        let names = Set(present.map { [$0.metadata.namespace, $0.metadata.name] })
        return clusters.filter { names.contains([$0.namespace, $0.name]) }
    }
}
