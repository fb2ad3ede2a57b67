package import Model

/// What a migration asks of the cluster that it has left: a pure function of both records.
///
/// The cluster stores the order in its own record and keeps it when the migration is deleted. A migration that exists
/// and gives no order any more has released the cluster.
package struct RetirementOrder: Equatable, Sendable {
    package enum Need: Sendable {
        /// The members keep running and stay frozen, because clients or the migration may still read there.
        case answer
        /// No lease is renewed there, so the members of a Local cluster stop.
        case stop
        /// The members run, and the migration decides about their freeze.
        case serveMigration
    }

    package let successor: String
    package let time: Timestamp?
    /// Empty if the cluster is not to be frozen.
    package let freezeTag: String
    /// The last revision of the cluster whose writes are accounted for; nil if the migration does not know it.
    package let revision: Int64?
    package let need: Need

    /// The order for a cluster; nil if the migration has not left it.
    package init?(of migration: EtcdMigration, for cluster: EtcdCluster) {
        let status: EtcdMigrationStatus = migration.status
        guard !status.retiredCluster.isEmpty, status.retiredCluster == cluster.metadata.name else { return nil }
        let isSource: Bool = status.retiredCluster == migration.spec.sourceRef.name
        // A later record of that name is another cluster.
        let isSame: Bool =
            isSource
            ? cluster.status.clusterID == status.sourceClusterID : cluster.metadata.uid == status.destinationUID
        guard isSame || cluster.status.retirement?.migrationUID == migration.metadata.uid else { return nil }
        time = status.completionTime
        let isInUse: Bool =
            status.isSwitchingGateways || status.leases.map { $0.renewedAtSource != 0 } ?? false
        guard isSource else {
            successor = migration.spec.sourceRef.name
            freezeTag = migration.isDestinationFrozen ? migration.rollbackTag.text : ""
            revision = status.rollback?.frozenRevision
            need = isInUse || status.rollback?.newerKeys == nil ? .answer : .stop
            return
        }
        successor = migration.spec.destinationRef.name
        freezeTag = migration.spec.cutover.freeze == .alarm ? migration.freezeTag.text : ""
        revision = migration.accountedRevision
        if migration.needsOldSource(in: cluster.status.retirement?.state) {
            need = .serveMigration
        } else {
            // Late writes to a source that is not frozen are copied first.
            let hasLateWrites: Bool =
                freezeTag.isEmpty && !status.hasFailedOver && cluster.status.retirement?.hasOwnWrites == true
            need = isInUse || hasLateWrites ? .answer : .stop
        }
    }
}

extension EtcdCluster {
    /// Whether the cluster is retired, and is not yet running and left to its migration.
    var isKeptRetired: Bool {
        guard let retirement = status.retirement else { return false }
        return [.answering, .stopped].contains(retirement.state) || [.retired, .creating].contains(status.phase)
    }
}

extension EtcdMigration {
    /// The retirement of a cluster, if it is by this migration.
    func retirement(of cluster: EtcdCluster) -> ClusterRetirement? {
        cluster.status.retirement.flatMap { $0.migrationUID == metadata.uid ? $0 : nil }
    }

    /// Whether a cluster would miss its retirement or its release if this record were gone now.
    func hasPendingOrder(for cluster: EtcdCluster) -> Bool {
        guard cluster.metadata.deletionTimestamp == nil else { return false }
        guard RetirementOrder(of: self, for: cluster) == nil else { return cluster.status.retirement == nil }
        return retirement(of: cluster).map { $0.state != .releasing } ?? false
    }

    /// The last revision of the source whose writes the destination has.
    fileprivate var accountedRevision: Int64? {
        guard !status.hasFailedOver else { return status.applied }
        let copied: Int64? = status.lateWrites.flatMap { $0.conflictCount == 0 ? $0.revision : nil }
        return commonRevision.map { max($0, copied ?? 0) }
    }

    /// Whether the old source follows the destination or is about to serve, given the state of its retirement.
    fileprivate func needsOldSource(in state: RetirementState?) -> Bool {
        guard status.phase == .completed else { return true }
        if let wayBack = status.wayBack, wayBack.isActive { return wayBack.state != .recording }
        return isClosingWayBack && state == .returning || beginsPlainRollback
    }

    /// Whether a rollback without a way back is wanted, and loses nothing that the spec does not accept.
    var beginsPlainRollback: Bool {
        wantsPlainRollback && (acceptsLostWrites || status.rollbackLoss?.writes == 0)
    }

    /// Whether a rollback without a way back is under way, so that gateways and leases belong to it.
    var makesPlainRollback: Bool {
        beginsPlainRollback || status.phase == .completed && status.rollback != nil
    }

    /// Whether a rollback is wanted that no way back performs; a way back moves the gateways itself.
    var wantsPlainRollback: Bool {
        status.phase == .completed && spec.goal == .rolledBack
            && status.wayBack.map { !$0.isActive && $0.state != .returned } ?? true
    }
}
