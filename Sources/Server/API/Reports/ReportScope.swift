import Model
import Report

/// The part of the fleet that a report is about.
struct ReportScope: Hashable, Sendable {
    /// The namespaces; nil for all.
    var namespaces: Set<String>?
    /// The name of the only cluster; nil for all.
    var cluster: String?
    /// Whether the report has the findings about the controller and its machine.
    var hasFindings = false
    /// Whether the user may list the gateways of these namespaces.
    var hasGateways: Bool = true

    func selection(of records: FleetRecords) -> FleetRecords {
        guard namespaces != nil || cluster != nil else {
            var all = records
            if !hasFindings { all.findings = [] }
            if !hasGateways { all.gateways = [] }
            return all
        }
        func isIn(_ metadata: ObjectMeta) -> Bool { namespaces?.contains(metadata.namespace) ?? true }
        let clusters = records.clusters.filter {
            isIn($0.metadata) && (cluster == nil || $0.metadata.name == cluster)
        }
        var part: FleetRecords = FleetRecords(
            clusters: clusters, inspections: records.inspections, backups: records.backups,
            migrations: FleetRecords.between(clusters, records.migrations),
            gateways: hasGateways ? records.gateways : [],
            findings: hasFindings ? records.findings : []
        ).with(records.rollouts)
        part.storeTrouble = records.storeTrouble
        return part
    }
}
