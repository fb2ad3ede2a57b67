import Model

/// Reports a copy that has less protection than the cluster whose data it has.
enum SourceFindings {
    /// The findings of a cluster; none if it is no copy, or is as protected as its source.
    static func findings(of cluster: EtcdCluster) -> [Finding] {
        [weakness(of: cluster), age(of: cluster)].compactMap(\.self)
    }

    private static func age(of cluster: EtcdCluster) -> Finding? {
        guard let condition = cluster.status.conditions[.refillable], condition.status == .false else { return nil }
        return Finding(
            .standbyOutdated, .warning, "the standby cannot be refilled: \(condition.message)",
            remedy: "Give the standby the etcd version of its source. Until then, it keeps the data that it has.",
            since: condition.lastTransitionTime)
    }

    private static func weakness(of cluster: EtcdCluster) -> Finding? {
        guard let source = cluster.status.source, cluster.status.restore?.phase != .failed else { return nil }
        let shortfalls = source.shortfalls(of: cluster)
        guard !shortfalls.isEmpty else { return nil }
        let fields = shortfalls.map(\.field).joined(separator: ", ")
        let edit = cluster.metadata.command("edit ec \(cluster.metadata.name)")
        let dropped: [String] = (cluster.appliedRestore?.without ?? []) + shortfalls.map(\.field)
        let annotation: String = "\(EtcdCluster.bootstrapWithoutKey)=\(dropped.joined(separator: ","))"
        let annotate: ShellCommand = cluster.metadata.command(
            "annotate ec \(cluster.metadata.name) \(annotation) --overwrite")
        let accept: Remedy =
            cluster.isRebuilt
            ? "If the difference is intended, run \(annotate)."
            : "If the difference is intended, run \(edit) and add \(fields) to spec.restore.without."
        // The members of a standby get neither TLS nor users while they follow.
        let needsNewCopy = shortfalls.contains { ["tls", "auth"].contains($0.field) }
        let remedy: Remedy =
            if source.isolation(of: cluster) != nil {
                """
                Add a machine, or start the controller with --member-address. Then \
                \(source.isFollowed ? "create the migration again" : "migrate this cluster") with a new destination.
                """
            } else if let migration = cluster.spec.restore?.migrationRef, source.isFollowed, needsNewCopy {
                """
                Run \(cluster.metadata.command("migrate cancel \(migration.name)")), and create the migration again \
                with a new destination, which inherits the present settings.
                """
            } else {
                "Run \(edit) and set \(fields) as \(source.name) has them."
            }
        return Finding(
            .weakerThanSource, .warning, shortfalls.map(\.description).joined(separator: "; "),
            remedy: remedy + " " + accept)
    }
}
