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
    /// A permission counts only in the write that sets it. Otherwise a manifest that has kept `spec.downgradeFrom` would
    /// undo the next upgrade to that version.
    package var objection: String? {
        if let permit = new.metadata.annotations[EtcdCluster.downgradeKey],
            permit != old.metadata.annotations[EtcdCluster.downgradeKey],
            permit == old.downgradePermit(for: new.spec.version)
        {
            return nil
        }
        let isNamed: Bool = EtcdVersion(new.spec.downgradeFrom ?? "") == from
        let isStored: Bool = EtcdVersion(old.spec.downgradeFrom ?? "") == from
        if isNamed, !isStored { return nil }
        let way: String =
            isStored
            ? "the record has spec.downgradeFrom already, so to downgrade, first remove that field and keep the "
                + "version, then set both in one change"
            : "to downgrade, also set spec.downgradeFrom to \(from)"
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
