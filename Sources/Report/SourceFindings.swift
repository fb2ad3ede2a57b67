import Model

/// Reports a copy that has less protection than the cluster whose data it has.
enum SourceFindings {
    /// The finding of a cluster; none if it is no copy, or is as protected as its source.
    static func findings(of cluster: EtcdCluster) -> [Finding] {
        guard let source = cluster.status.source, cluster.status.restore?.phase != .failed else { return [] }
        let shortfalls = source.shortfalls(of: cluster)
        guard !shortfalls.isEmpty else { return [] }
        let fields = shortfalls.map(\.field).joined(separator: ", ")
        let edit = cluster.metadata.command("edit ec \(cluster.metadata.name)")
        let accept: Remedy = "If the difference is intended, run \(edit) and add \(fields) to spec.restore.without."
        // The members of a standby get neither TLS nor users while they follow.
        let needsNewCopy = shortfalls.contains { ["tls", "auth"].contains($0.field) }
        let remedy: Remedy =
            if let migration = cluster.spec.restore?.migrationRef, source.isFollowed, needsNewCopy {
                """
                Run \(cluster.metadata.command("migrate cancel \(migration.name)")), and create the migration again \
                with a new destination, which inherits the present settings.
                """
            } else {
                "Run \(edit) and set \(fields) as \(source.name) has them."
            }
        return [
            Finding(
                .weakerThanSource, .warning, shortfalls.map(\.description).joined(separator: "; "),
                remedy: remedy + " " + accept)
        ]
    }
}
