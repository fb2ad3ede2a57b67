import Inspectors
package import Model

/// The way of one cluster to an etcd version, for the dry run of an `EtcdRollout`.
package struct WaveOutline {
    /// The versions from the present one to the wanted one; only these two if no way is known.
    package let path: [String]
    /// Why the cluster cannot return to its present version, if it cannot.
    package let warnings: [String]

    /// Finds the way.
    package init(_ cluster: EtcdCluster, to version: String, installed: HostVersions) {
        var new = cluster
        new.spec.version = version
        let steps = UpgradeOutline(new, replacing: cluster, installed: installed)?.path.steps.map(\.description) ?? []
        let present = cluster.spec.version ?? ""
        path = present == version ? [] : [present] + (steps.isEmpty ? [version] : steps)
        guard let old = EtcdVersion(present), let wanted = EtcdVersion(version), old < wanted,
            !VersionReturn.of(from: wanted, to: old).exists
        else {
            warnings = []
            return
        }
        warnings = ["no way back from etcd \(wanted.line) to \(old.line), except from the backup before the upgrade"]
    }
}
