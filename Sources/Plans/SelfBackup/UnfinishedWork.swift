package import Model

/// The work in a backup of the controller that is harmful to continue if it has ended since.
///
/// A cluster that was being created would start empty, although it got data. A hibernated one would stop members
/// that serve again, and a retired one would freeze them. A migration would lift the freeze of its
/// source, and fill a destination again that serves clients. The records cannot show what happened, so a restore holds
/// them (`ObjectMeta.heldKey`), and a person decides. Each function returns the reason, or nil if the work can continue.
package enum UnfinishedWork {
    package static func of(_ cluster: EtcdCluster) -> String? {
        if cluster.status.retirement.map({ $0.state != .releasing }) ?? false, cluster.metadata.deletionTimestamp == nil
        {
            return "it was retired"
        }
        guard cluster.spec.provider == .local, !cluster.isDrill else { return nil }
        return switch ClusterMode(of: cluster) {
        case .deleting, .imported, .retired, .retiredImported: nil
        case .recovering: "it was being recovered"
        case .following: "it was following another cluster"
        case .restoring: cluster.status.restore?.phase == .failed ? nil : "it was being restored"
        case .creating, .serving, .hibernated:
            cluster.status.clusterID.isEmpty
                ? "it was being created" : cluster.spec.hibernated ? "it was hibernated" : nil
        }
    }

    /// Whether the members of a cluster show if they were changed after the backup (``ConfirmationStage``).
    package static func needsCheck(_ cluster: EtcdCluster) -> Bool {
        [.serving, .imported].contains(ClusterMode(of: cluster)) && of(cluster) == nil && !cluster.isUnconfirmed
    }

    /// An Imported cluster without the operation and the step that were under way; nil if there were none.
    ///
    /// They have probably ended since, and a second `disarm` would end an alarm that no user has judged.
    package static func withoutOperation(_ cluster: EtcdCluster, at now: Timestamp) -> EtcdCluster? {
        let isRunning: Bool = cluster.status.operation?.state == .running
        guard ClusterMode(of: cluster) == .imported, isRunning || cluster.status.action != nil else { return nil }
        var ended: EtcdCluster = cluster
        (ended.status.action, ended.status.disruption) = (nil, nil)
        guard isRunning else { return ended }
        ended.status.operation?.state = .failed
        ended.status.operation?.completionTime = now.wholeSeconds
        ended.status.operation?.message =
            "the controller was restored; request the operation again if it is still needed"
        return ended
    }

    package static func of(_ migration: EtcdMigration) -> String? {
        guard migration.metadata.deletionTimestamp == nil else { return nil }
        guard migration.status.phase.isOver else { return "it was not cut over yet" }
        let removes: Bool = migration.status.phase == .completed && migration.spec.cutover.source == .removed
        return removes && migration.status.removedKeys == nil ? "it had yet to remove the keys of its source" : nil
    }

    package static func of(_ gateway: EtcdGateway, among migrations: [EtcdMigration]) -> String? {
        guard gateway.metadata.deletionTimestamp == nil else { return nil }
        return migrations.first {
            of($0) != nil && $0.metadata.namespace == gateway.metadata.namespace
                && $0.spec.sourceRef.name == gateway.clusterName
        }.map { "it served the source of the migration \($0.metadata.name)" }
    }

    package static func of(_ rollout: EtcdRollout) -> String? {
        rollout.status.phase.isFinal || rollout.metadata.deletionTimestamp != nil ? nil : "it was changing clusters"
    }

    /// A record that is held if there is a reason, without the requests that may have been carried out since.
    package static func holding<Object: Resource>(_ stored: Object, for reason: String?) -> Object {
        var record: Object = stored
        record.metadata.annotations[EtcdCluster.operationKey] = nil
        // The newest key of the restored Secret may be one that was given up since.
        record.metadata.annotations[SealingRequest.key] = nil
        if let reason { record.metadata.annotations[ObjectMeta.heldKey] = reason }
        return record
    }

    /// A cluster as a restored controller gets it.
    package static func restored(_ stored: EtcdCluster, at now: Timestamp) -> EtcdCluster {
        var cluster: EtcdCluster = holding(withoutOperation(stored, at: now) ?? stored, for: of(stored))
        if needsCheck(cluster) { cluster.metadata.annotations[EtcdCluster.unconfirmedKey] = EtcdCluster.uncheckedValue }
        return cluster
    }

    /// A migration as a restored controller gets it; its status does not become unknown with age.
    package static func restored(_ stored: EtcdMigration, at now: Timestamp) -> EtcdMigration {
        var migration: EtcdMigration = holding(stored, for: of(stored))
        guard !migration.status.phase.isOver else { return migration }
        migration.status.message = "held since the controller was restored"
        migration.status.lagRevisions = nil
        migration.status.lag = nil
        for type in [ConditionType.ready, .synced] {
            let condition: Condition = Condition(type, .unknown, reason: "Held", message: migration.status.message)
            migration.status.conditions.set(condition, at: now, generation: stored.metadata.generation)
        }
        return migration
    }
}
