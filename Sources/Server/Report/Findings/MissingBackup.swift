import Model

/// Reports a cluster that has no backup.
enum MissingBackup {
    /// The finding, unless a backup exists, another finding says why none does, or the owner has declined backups.
    static func findings(of cluster: EtcdCluster, _ backup: BackupReport) -> [Finding] {
        guard backup.time == nil, !backup.isOverdue, cluster.status.backup?.failures ?? 0 == 0, !cluster.isDrill,
            [.running, .degraded].contains(cluster.status.phase), !cluster.status.isFollowing,
            !cluster.declinesBackups
        else { return [] }
        let (name, created) = (cluster.metadata.name, cluster.metadata.creationTimestamp)
        var remedy: Remedy = "Run \(cluster.metadata.command("backup \(name)"))."
        if !backup.isScheduled {
            remedy += " " + cluster.scheduleRemedy
        }
        var finding = Finding(
            .noBackup, backup.isScheduled ? .info : .warning,
            "the cluster has no backup\(backup.isScheduled ? " yet" : ", and none is scheduled"); its data cannot be "
                + "restored", remedy: remedy)
        finding.since = created
        return [finding]
    }
}

extension EtcdCluster {
    /// Whether the owner wants no finding about backups that are not made.
    var declinesBackups: Bool {
        spec.$backup.isDeclined || spec.inspections.checkup.checks["backup"]?.enabled == false
    }

    /// How a cluster without scheduled backups gets them, or declines them.
    var scheduleRemedy: Remedy {
        let change: Value = spec.backup == nil ? ["interval": BackupPolicy.safeInterval.encoded] : ["suspend": false]
        let patch: Value = ["spec": ["backup": change]]
        return "For regular backups, run \(metadata.command("patch ec \(metadata.name) -p \(patch.json)")). If the "
            + "cluster needs none from Lodestone, set spec.backup.enabled to false."
    }
}
