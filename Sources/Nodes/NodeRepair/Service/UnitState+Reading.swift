import Diagnosis
import NodeReading

extension UnitState {
    /// The reverse of `Requires=`, `Requisite=`, `BindsTo=`, `PartOf=` and `StopPropagatedFrom=`.
    private static let stopRelations: [String] = [
        "RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo",
    ]

    /// Asks systemd; this blocks the thread.
    init(reading unit: String, from systemd: Systemd) throws(NodeFailure) {
        let start: String = "InactiveExitTimestampMonotonic"
        let properties: Systemd.Properties = try systemd.properties(
            ["ActiveState", "Job", "TriggeredBy", start] + Self.stopRelations, of: unit)
        self.init(
            properties["Id"] ?? unit,
            Activity(activeState: properties["ActiveState"], hasJob: properties["Job"] ?? "0" != "0"),
            lastStart: properties[start].flatMap { UInt64($0) } ?? 0,
            dependants: Self.stopRelations.flatMap(properties.list), triggers: properties.list("TriggeredBy"))
    }
}
