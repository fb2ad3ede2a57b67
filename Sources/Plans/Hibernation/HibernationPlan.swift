package import Model

/// Decides how a Local cluster is hibernated and started again: a pure function of its record and its backup.
package struct HibernationPlan {
    package enum Step: Equatable {
        /// The cluster runs like any other.
        case none
        /// The members keep running until a person acts.
        case refuse(String)
        /// The members keep running; this changes without a person.
        case wait(String)
        case backUp
        /// Stop the members: the backup is good.
        case stop
        /// The members stay stopped.
        case rest
        /// Start the members again.
        case wake
        /// The members serve again with all their data.
        case finish
        /// The members serve again, but with an older revision than before.
        case complain(String)
    }

    package let cluster: EtcdCluster
    /// The backup that `status.hibernation` names; nil if it does not exist.
    package var backup: EtcdBackup?

    package init(cluster: EtcdCluster, backup: EtcdBackup? = nil) { (self.cluster, self.backup) = (cluster, backup) }

    private var state: ClusterHibernationStatus? { cluster.status.hibernation }

    /// The next step before the members are observed.
    package var early: Step {
        guard state?.time != nil else { return .none }
        let isResting = cluster.status.phase == .hibernated
        if cluster.spec.paused { return isResting ? .rest : .none }
        if cluster.spec.hibernated { return .rest }
        return isResting ? .wake : .none
    }

    /// The next step after the members were observed.
    package var late: Step {
        guard !cluster.spec.paused, cluster.metadata.deletionTimestamp == nil else { return .none }
        let status = cluster.status
        guard cluster.spec.hibernated else {
            guard let state else { return .none }
            // The request was withdrawn before the members were stopped.
            guard state.time != nil else { return .finish }
            // As soon as a quorum accepts writes, the backup is outdated, and the next hibernation needs another one.
            guard [.running, .degraded].contains(status.phase) else { return .none }
            guard let before = state.revision, let now = status.revision, now < before else { return .finish }
            return .complain("the members serve revision \(now), but had revision \(before) before their stop")
        }
        guard !status.clusterID.isEmpty else { return .wait("waiting until the cluster has formed") }
        guard cluster.spec.backup != nil else {
            return .refuse(
                "the cluster has no storage for the backup that is made first; add spec.backup, or set spec.hibernated to "
                    + "false")
        }
        guard [.running, .degraded].contains(status.phase) else {
            return .wait("no quorum serves, so no backup can be made")
        }
        if status.action != nil || status.drill?.running != nil || status.operation?.state == .running {
            return .wait("waiting until other work on the members has ended")
        }
        guard let state, !state.backup.isEmpty else { return .backUp }
        switch backup?.status.phase {
        case .succeeded: return .stop
        case .pending, .running: return .wait("making backup \(state.backup)")
        case .failed, .lost: return .refuse("backup \(state.backup) failed: \(backup?.status.message ?? "")")
        case nil: return .backUp
        }
    }
}
