package import Model

/// Backups in a directory that not all controllers have: they can be restored only while one machine leads.
package struct UnsharedBackups {
    private let controllers: [String]
    private let metadata: ObjectMeta

    /// Reads the status of a cluster; nil if all controllers have its backups.
    package init?(of cluster: EtcdCluster) {
        guard let controllers = cluster.status.backup?.notSharedWith, !controllers.isEmpty else { return nil }
        (self.controllers, metadata) = (controllers, cluster.metadata)
    }

    /// What follows if these controllers lack the directory.
    package static func message(missingAt controllers: [String]) -> String {
        "the backups are in a directory that not all controllers have (missing at \(controllers.joined(separator: ", "))); "
            + "after a change of the leader, they cannot be restored"
    }

    var finding: Finding {
        Finding(
            .backupStorageNotShared, .warning, Self.message(missingAt: controllers),
            remedy: "Run \(metadata.command("edit ec \(metadata.name)")), and set spec.backup.storage to S3, or to a "
                + "directory that all controllers mount at the same path. Then run "
                + "\(metadata.command("backup \(metadata.name)")).")
    }
}
