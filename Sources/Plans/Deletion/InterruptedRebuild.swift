package import Model

/// Decides with which data a cluster returns that was deleted while its members were being created from other data.
package enum InterruptedRebuild {
    /// The record that is kept with the former members' data, which has this incarnation.
    ///
    /// No client has reached the new members, so nothing is lost with them.
    ///
    /// - Returns: The cluster before its recovery; nil if the present homes are kept with the present record.
    package static func beforeRecovery(_ cluster: EtcdCluster, incarnation: String) -> EtcdCluster? {
        guard cluster.isRecoveryBegun, incarnation != cluster.status.incarnation,
            let history = cluster.status.history, !history.clusterID.isEmpty
        else { return nil }
        // A user has preferred the backup to the former data, and all members have it.
        let isFilled: Bool = [.starting, .proving].contains(cluster.status.restore?.phase)
        if isFilled, cluster.recoveredChoice?.isBackup == true { return nil }
        var former: EtcdCluster = cluster
        (former.status.incarnation, former.status.clusterID) = (incarnation, history.clusterID)
        former.status.revision = history.highestRevision
        former.status.recovery?.phase = .waiting
        former.status.recovery?.startTime = nil
        return former
    }

    /// Whether a migration may have moved a complete copy to quarantine, and has not completed the next one.
    package static func isBetweenCopies(_ cluster: EtcdCluster) -> Bool {
        guard cluster.spec.restore?.migrationRef != nil, cluster.status.clusterID.isEmpty, !cluster.isRecoveryBegun,
            let restore = cluster.status.restore, !restore.replacesData
        else { return false }
        return [.pending, .fetching, .restoring].contains(restore.phase)
    }

    /// Why a deleted cluster cannot return, with the next step; `holders` names the members that have a database.
    package static func refusal(of former: EtcdCluster, holders: Set<String>) -> String? {
        guard !former.awaitsRestoredData else {
            return "it was deleted before its restore gave all members their data. Create it again with spec.restore, "
                + "and without the annotation \(EtcdCluster.undeletionKey)"
        }
        // With a cluster ID, no member starts empty. A cluster without a source has never had data.
        guard former.status.clusterID.isEmpty, former.hasRestore || former.status.recovery?.startTime != nil
        else { return nil }
        let isMigrated: Bool = former.spec.restore?.migrationRef != nil && former.status.recovery == nil
        // The end of a migration says nothing against its copy.
        let isRejected: Bool = former.status.restore?.phase == .failed && !isMigrated
        guard isRejected || former.plannedMembers.contains(where: { !holders.contains($0.name) }) else { return nil }
        return isMigrated
            ? "not all members have the copy of its migration. Copy the source again; see `lodestone migrate --help`"
            : "not all members have verified data of its \(former.isRecoveryBegun ? "recovery" : "restore"). "
                + "Restore a backup; see `lodestone restore --help`"
    }
}
