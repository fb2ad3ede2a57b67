package import Model

/// A change of a spec that takes members of a formed cluster to a lower etcd version.
///
/// A return to the version that all members still run is none, and neither is a write that keeps `spec.version`.
package struct Downgrade {
    /// The highest version of a member.
    package let from: EtcdVersion
    package let to: EtcdVersion
    private let new: EtcdCluster
    private let old: EtcdCluster

    /// Compares a new record with the stored one; nil if the change is no downgrade.
    package init?(_ new: EtcdCluster, replacing old: EtcdCluster) {
        guard !old.status.clusterID.isEmpty, old.downgradePermit(for: new.spec.version) != nil,
            let wanted = EtcdVersion(new.spec.version ?? ""), let highest = old.highestVersion, wanted < highest
        else { return nil }
        from = highest
        to = wanted
        self.new = new
        self.old = old
    }

    /// Why the write may not downgrade the cluster, with both ways out; nil if the write asks for the downgrade.
    ///
    /// A permission counts only in the first write that sets it. Otherwise a manifest with `spec.downgradeFrom` would
    /// undo the next upgrade to that version.
    package var objection: String? {
        if let permit = new.metadata.annotations[EtcdCluster.downgradeKey],
            permit != old.metadata.annotations[EtcdCluster.downgradeKey],
            permit == old.downgradePermit(for: new.spec.version)
        {
            return nil
        }
        let used: [DowngradeConsent] = old.usedDowngradeConsents
        if let given = DowngradeConsent(new.spec.downgradeFrom ?? ""), given.version == from, !used.contains(given) {
            return nil
        }
        let next: DowngradeConsent = DowngradeConsent(leaving: from, besides: used)
        let way: String =
            used.contains(where: { $0.version == from })
            ? "each value of spec.downgradeFrom counts once, so to downgrade again, set it to \(next)"
            : "to downgrade, also set spec.downgradeFrom to \(next)"
        return "\(to) is a downgrade from etcd \(from); to keep the newer version, set spec.version to "
            + "\(old.spec.version ?? from.description) in the manifest; \(way)"
    }
}

extension EtcdCluster {
    /// The highest version of a member; that of the spec if the status names none.
    var highestVersion: EtcdVersion? {
        memberVersions.max() ?? EtcdVersion(status.version) ?? EtcdVersion(spec.version ?? "")
    }
}
