package import Model

/// What exists and is watched, which distinguishes a problem that was repaired from one that is no longer seen.
package struct FleetInventory: Sendable, Equatable {
    private struct Name: Hashable {
        let namespace: String
        let name: String
    }

    /// The problems that are still seen at a retired cluster.
    private static let ofRetired: Set<FindingCode> = [
        .retiredClusterChanged, .retiredClusterRead, .retiredClusterAnswers, .retirementIncomplete, .statusStale,
    ]

    static let deletion: String = "the cluster was deleted"

    /// The phase of each cluster, by namespace and name.
    private var clusters: [Name: ClusterPhase] = [:]
    /// The checks that each inspection leaves out, by namespace and name.
    private var inspections: [Name: Set<String>] = [:]
    /// The namespace and the name of each migration.
    private var migrations: Set<Name> = []
    /// The names of the machines; nil if they are unknown.
    package var machines: Set<String>?

    var clusterCount: Int { clusters.count }

    /// Lists the records of a fleet.
    package init(clusters: [EtcdCluster], inspections: [EtcdInspection], migrations: [EtcdMigration]) {
        func key(_ metadata: ObjectMeta) -> Name { Name(namespace: metadata.namespace, name: metadata.name) }
        self.clusters.reserveCapacity(clusters.count)
        self.inspections.reserveCapacity(inspections.count)
        for cluster in clusters {
            self.clusters[key(cluster.metadata)] =
                cluster.metadata.deletionTimestamp == nil ? cluster.status.phase : .deleting
        }
        for inspection in inspections {
            self.inspections[key(inspection.metadata)] = Set(
                inspection.spec.checks.compactMap { $0.value.enabled ? nil : $0.key })
        }
        self.migrations = Set(migrations.map { key($0.metadata) })
    }

    /// Why a problem can no longer be seen; nil if its absence shows that it is resolved.
    func closure(of alert: NotifierAlert) -> String? {
        if alert.code == .hostSilent {
            return alert.object.isEmpty || machines?.contains(alert.object) ?? true ? nil : "the machine was removed"
        }
        if alert.code == .migrationProblem {
            return migrations.contains(Name(namespace: alert.namespace, name: alert.object))
                ? nil : "the migration was deleted"
        }
        guard !alert.cluster.isEmpty else { return nil }
        switch clusters[Name(namespace: alert.namespace, name: alert.cluster)] {
        case nil, .deleting: return Self.deletion
        case .hibernated: return "the cluster was hibernated"
        case .retired where !Self.ofRetired.contains(alert.code): return "the cluster was retired"
        default: break
        }
        guard !alert.inspection.isEmpty else { return nil }
        guard let disabled = inspections[Name(namespace: alert.namespace, name: alert.inspection)] else {
            return "the inspection was deleted"
        }
        return disabled.contains(alert.check) ? "the check \(alert.check) was disabled" : nil
    }
}
