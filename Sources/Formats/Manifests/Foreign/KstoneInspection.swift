import Model

/// Converts an `EtcdInspection` of Kstone.
///
/// A cluster of Lodestone has its inspections in its own spec. An inspection whose cluster is in the same input
/// therefore becomes a setting of that cluster, and only another one becomes a record.
enum KstoneInspection {
    /// The inspection that does the work of each feature of Kstone.
    static let types: [String: InspectionType] = [
        "healthy": .health, "consistency": .consistency, "request": .checkup, "alarm": .health, "backupcheck": .checkup,
    ]

    static func convert(_ record: inout ForeignRecord, _ input: Conversion) -> [Value] {
        guard let type = types[record.text("spec.inspectionType") ?? ""] else {
            record.reject("spec.inspectionType", "must be one of \(types.keys.sorted().joined(separator: ", "))")
            return []
        }
        guard let cluster = record.text("spec.clusterName") else {
            record.reject("spec.clusterName", "must be given")
            return []
        }
        let interval = interval(&record)
        if input.records(.kstoneCluster, in: record.namespace).contains(where: { $0.name == cluster }) {
            record.take("status")
            record.warn(
                "metadata",
                "is left out with the status, because the inspection becomes "
                    + "spec.inspections.\(type.rawValue.lowercased()) of EtcdCluster \"\(cluster)\"")
            return []
        }
        var spec: Value = ["clusterRef": ["name": .string(cluster)], "type": .string(type.rawValue)]
        spec.set("interval", text: interval.map { "\($0)s" })
        // The names of Kstone are also those of the inspections that a cluster owns.
        return [Conversion.record(EtcdInspection.kind, record.metadata(name: "kstone-" + record.name), spec: spec)]
    }

    /// Turns on the inspections of a cluster that the input has records for; the shortest interval wins.
    static func add(to spec: inout Value, of cluster: ForeignRecord, _ input: Conversion) {
        var intervals: [String: Int64] = [:]
        for var record in input.records(.kstoneInspection, in: cluster.namespace)
        where record["spec.clusterName"]?.string == cluster.name {
            guard let name = types[record.text("spec.inspectionType") ?? ""]?.rawValue.lowercased() else { continue }
            let place = FieldPath("inspections").appending(name)
            spec.set(place.appending("enabled"), true)
            guard let seconds = interval(&record), seconds < intervals[name, default: .max] else { continue }
            intervals[name] = seconds
            spec.set(place.appending("interval"), text: "\(seconds)s")
        }
    }

    private static func interval(_ record: inout ForeignRecord) -> Int64? {
        record.integer("spec.intervalInSecond").flatMap { $0 == 0 ? nil : $0 }
    }
}
