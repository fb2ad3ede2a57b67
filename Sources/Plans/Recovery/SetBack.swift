package import Model

/// Sets a Local cluster back to a stored revision, at its own addresses.
///
/// This is a recovery whose only choice is that revision. A recovery gives up no quorum, but this one may: if a recent
/// backup has the present state, and the earlier state was built once while the members still served.
package enum SetBack {
    /// How old the backup of the present state may be when the request is taken.
    static let backupAge: Duration = .seconds(3600)

    /// The choice that a request names; nil if it asks for a recovery with the least loss.
    static func choice(in request: ClusterOperation, of cluster: EtcdCluster) -> RecoveryChoice? {
        guard request.type == .recover, let revision = request.revision else { return nil }
        var choice: RecoveryChoice = RecoveryChoice()
        choice.name = request.members.first ?? ""
        choice.isBackup = true
        choice.isPast = true
        choice.revision = revision
        // Clients write until the members stop.
        choice.loss = .unknown
        choice.seenRevision = [cluster.status.revision, cluster.status.history?.highestRevision].compactMap(\.self)
            .max()
        return choice
    }

    /// Why the record alone rules the request out; nil if it does not.
    static func problem(with choice: RecoveryChoice, of cluster: EtcdCluster) -> String? {
        if choice.name.isEmpty { return "members must name the EtcdBackup from which the revision is built" }
        if [.surveying, .recovering].contains(cluster.status.recovery?.phase) { return "a recovery is running" }
        if cluster.isRecoveryBegun { return nil }
        if cluster.isBeingRestored { return "the members still get their data, and serve no client" }
        return nil
    }

    /// What the controller has read before it stops members that may serve.
    package struct Facts {
        /// The record that the request names as the backup of the present state; nil if it does not exist.
        let present: EtcdBackup?
        let migrations: [EtcdMigration]
        let silentHosts: [String]

        package init(present: EtcdBackup?, migrations: [EtcdMigration], silentHosts: [String]) {
            self.present = present
            self.migrations = migrations
            self.silentHosts = silentHosts
        }
    }

    /// Why the members must keep serving; nil if they may be given up.
    package static func refusal(of cluster: EtcdCluster, _ facts: Facts) -> ChangeRefusal? {
        if let problem = problem(withPresentBackup: facts.present, of: cluster) {
            return ChangeRefusal(reason: "PresentNotBackedUp", description: problem)
        }
        let holders: [String] = cluster.plannedMembers.map(\.hostName)
        if let host = facts.silentHosts.first(where: holders.contains) {
            return ChangeRefusal(
                reason: "HostSilent",
                description: "the machine \(host) does not answer, so its member cannot be stopped; start its agent")
        }
        if cluster.status.action != nil || cluster.status.activeRollout != nil {
            return ChangeRefusal(
                reason: "ChangeRunning", description: "the members are being changed; try again when that has ended")
        }
        // The new members would have no freeze, and both clusters would take writes.
        if let migration = facts.migrations.first(where: { $0.holdsFrozen(cluster) }) {
            return ChangeRefusal(
                reason: "SourceFrozen",
                description:
                    "etcdmigration/\(migration.metadata.name) has frozen the cluster, and its clients belong to "
                    + "\(migration.spec.destinationRef.name); restore the earlier state into a new cluster instead")
        }
        guard let migration = facts.migrations.first(where: { $0.depends(on: cluster) }) else { return nil }
        let deletion: ShellCommand = migration.metadata.command("delete em \(migration.metadata.name)")
        return ChangeRefusal(
            reason: "MigrationRunning",
            description:
                "etcdmigration/\(migration.metadata.name) follows the present history, and could not continue; "
                + "finish it, or end it with \(deletion)")
    }

    private static func problem(withPresentBackup backup: EtcdBackup?, of cluster: EtcdCluster) -> String? {
        let title: String = "etcdbackup/\(cluster.status.operation?.backup ?? "")"
        guard let backup, backup.status.phase == .succeeded else { return "\(title) is no complete backup" }
        guard backup.spec.clusterRef.name == cluster.metadata.name,
            backup.status.incarnation == cluster.backupIncarnation
        else { return "\(title) is no backup of the present members" }
        guard let made = backup.status.completionTime, let asked = cluster.status.operation?.startTime,
            asked - made <= backupAge
        else { return "\(title) is more than an hour old, so it lacks the present state" }
        return nil
    }
}

extension EtcdMigration {
    /// Whether the migration copies changes from or to a cluster, now or for a rollback.
    fileprivate func depends(on cluster: EtcdCluster) -> Bool {
        [spec.sourceRef.name, spec.destinationRef.name].contains(cluster.metadata.name)
            && (!status.phase.isOver || status.phase == .completed && status.wayBack?.isActive == true)
    }
}
