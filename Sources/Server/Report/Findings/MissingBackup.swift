import Model

/// Reports a cluster that has no backup.
enum MissingBackup {
    /// How long a new cluster may be without a backup before that is a warning.
    private static let grace: Duration = .seconds(86_400)

    /// The finding, unless a backup exists, another finding says why none does, or the check `backup` is switched off.
    static func findings(of cluster: EtcdCluster, _ backup: BackupReport, at now: Timestamp) -> [Finding] {
        guard backup.time == nil, !backup.isOverdue, cluster.status.backup?.failures ?? 0 == 0, !cluster.isDrill,
            [.running, .degraded].contains(cluster.status.phase), !cluster.status.isFollowing,
            cluster.spec.inspections.checkup.checks["backup"]?.enabled ?? true
        else { return [] }
        let (name, created) = (cluster.metadata.name, cluster.metadata.creationTimestamp)
        let isLate = !backup.isScheduled && created.map { now - $0 > grace } ?? false
        var remedy: Remedy = "Run \(cluster.metadata.command("backup \(name)"))."
        if !backup.isScheduled {
            remedy += " For regular backups, run \(cluster.metadata.command("edit ec \(name)")) and set spec.backup."
        }
        var finding = Finding(
            .noBackup, isLate ? .warning : .info,
            "the cluster has no backup\(backup.isScheduled ? " yet" : ", and none is scheduled"); its data cannot be "
                + "restored", remedy: remedy)
        finding.since = created
        return [finding]
    }
}
