/// A kind that Kubernetes can have as a custom resource, and what such a resource shows of its record.
///
/// Only values that stay the same while nothing happens are shown, so an idle resource causes no write to Kubernetes.
package struct CustomKind: Sendable {
    /// Keeps a deleted resource until the controller has seen the deletion; a missing resource never deletes a record.
    package static let finalizer: String = "lodestone.dev/record"
    /// The condition which says whether the record has the spec of the resource.
    package static let accepted: ConditionType = "Accepted"

    package let registered: RegisteredKind
    /// The paths in the status that the resource gets, beside the conditions; a path continues in each element of a list.
    package let statusFields: [String]
    private let columnNames: [String]

    private init(_ type: (some Resource).Type, status: [String], columns: [String]) {
        (registered, statusFields, columnNames) = (RegisteredKind(type), status, columns)
    }

    package var kind: Kind { registered.kind }

    /// All kinds; the others belong to administrators, or have the name of a kind of Kubernetes.
    package static let all: [CustomKind] = [
        CustomKind(
            EtcdCluster.self,
            status: [
                "phase", "clusterID", "incarnation", "version", "leader", "readyMembers", "members.name",
                "members.role", "members.phase", "members.host", "backup.lastBackup", "backup.lastSuccessTime",
                "inspections.name", "inspections.verdict", "operation.id", "operation.type", "operation.state",
            ], columns: ["Phase", "Ready", "Leader", "Version", "Consistency", "Last Backup", "Provider"]),
        CustomKind(
            EtcdInspection.self, status: ["verdict", "findings.code", "findings.severity", "findings.members"],
            columns: ["Cluster", "Type", "Verdict", "Findings"]),
        CustomKind(
            EtcdBackup.self, status: ["phase", "revision", "keys", "size", "location", "completionTime"],
            columns: ["Cluster", "Phase", "Revision", "Keys", "Size", "Location"]),
        CustomKind(
            EtcdMigration.self, status: ["phase", "proof.verdict", "pause", "completionTime"],
            columns: ["Source", "Destination", "Method", "Phase", "Proof", "Pause"]),
        CustomKind(
            EtcdGateway.self, status: ["route.cluster", "route.formerClusters", "endpoints", "readyInstances"],
            columns: ["Cluster", "State", "Ready", "Routing"]),
        CustomKind(EtcdTrafficPolicy.self, status: [], columns: ["Ready", "Gateway", "Mode", "Rules"]),
    ]

    package static func of(_ kind: Kind) -> CustomKind? { all.first { $0.kind == kind } }

    /// The columns of `kubectl get`, each with its key in `status.columns`.
    package var columns: [(key: String, heading: RegisteredKind.Heading)] {
        registered.columns.filter { columnNames.contains($0.name) }.map { (Self.key(of: $0), $0) }
    }

    /// The value of `status.columns` for a record; an age is given as its time.
    package func cells(of record: any RecordSource, at now: Timestamp) -> Value {
        var shown: Value = [:]
        for (heading, cell) in zip(registered.columns, registered.cells(of: record, at: now) ?? [])
        where columnNames.contains(heading.name) {
            let value: Value = if case .age(let time) = cell { time?.encoded ?? .null } else { cell.value(at: now) }
            if !value.isVacant { shown[Self.key(of: heading)] = value }
        }
        return shown
    }

    private static func key(of heading: RegisteredKind.Heading) -> String {
        heading.name.prefix(1).lowercased() + heading.name.dropFirst().filter { $0 != " " }
    }

    /// The condition Ready of a resource that no controller mirrors.
    package static func unattended(_ reason: String, _ cause: String) -> Condition {
        Condition(.ready, .unknown, reason: reason, message: "\(cause), so the state of this resource is unknown")
    }
}
