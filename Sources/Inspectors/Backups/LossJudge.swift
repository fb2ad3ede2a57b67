import Model

/// Decides what a cluster would lose if all its members failed now.
///
/// Only what is known to be restorable counts: the first storage, a copy, or a standby with all keys.
struct LossJudge {
    /// The writes that one place keeps.
    private struct Kept {
        let source: PossibleLoss.Source
        /// All writes up to this time are kept.
        let time: Timestamp
        let revision: Int64?
    }

    let cluster: EtcdCluster
    let backup: BackupFindings
    let migrations: [EtcdMigration]
    let now: Timestamp

    var loss: PossibleLoss {
        let status: EtcdClusterStatus = cluster.status
        if status.isFollowing || status.retirement?.isAtRest == true { return PossibleLoss(.notServing) }
        let stored: [Kept] = firstStorage
        let isTrusted: Bool = !backup.isUnchecked && UnsharedBackups(of: cluster) == nil
        let isHibernated: Bool = status.phase == .hibernated
        let kept: [Kept] = (isTrusted ? stored : []) + copies + standbys
        // A cluster that is being restored has its data in backups of another one.
        let hasNone: Bool = stored.isEmpty && kept.isEmpty && status.restore?.phase ?? .succeeded == .succeeded
        // The stored history does not contain the writes since a cluster went back.
        var loss: PossibleLoss =
            kept.isEmpty || status.history?.wentBack == true
            ? PossibleLoss(hasNone ? .everything : .unknown) : bound(by: kept)
        if isHibernated, loss.keptUntil != nil { loss.stoppedTime = status.hibernation?.time ?? status.observedTime }
        loss.isAtRisk =
            stored.isEmpty || !isTrusted || loss.extent == .unknown || !isHibernated && !backup.isKeepingUp
        return loss
    }

    private func bound(by kept: [Kept]) -> PossibleLoss {
        var loss: PossibleLoss = PossibleLoss(.recent)
        // Of two places that are equally new, the first one counts.
        let newest: Kept? = kept.max { $0.time < $1.time }
        (loss.keptUntil, loss.source) = (newest?.time, newest?.source)
        guard let seen = cluster.status.revision, let highest = kept.compactMap(\.revision).max() else { return loss }
        if seen > highest { loss.revisions = seen - highest }
        guard seen == highest, let time = revisionTime else { return loss }
        loss.keptUntil = max(time, loss.keptUntil ?? time)
        loss.source = kept.first { $0.revision == highest }?.source
        if isServing, !cluster.isStale(at: now) { loss.extent = .nothing }
        return loss
    }

    private var isServing: Bool { [.running, .degraded].contains(cluster.status.phase) }

    /// When the cluster was last known to have no revision above that of its status.
    private var revisionTime: Timestamp? {
        let status: EtcdClusterStatus = cluster.status
        guard let observed = status.observedTime else { return nil }
        if isServing { return observed }
        // Members that do not answer may have a quorum, and take writes.
        let voters: [MemberStatus] = status.members.filter(\.isVoter)
        return voters.contains { $0.revision == nil } ? nil : voters.map { $0.figuresTime ?? observed }.min()
    }

    private var firstStorage: [Kept] {
        var kept: [Kept] = []
        let status: ClusterBackupStatus? = cluster.status.backup
        if let status, let time = status.recoverableTo {
            let end: Int64? = cluster.restoreMap?.spans.last?.lastRevision
            let isLogged: Bool = status.log?.revision != nil && time > status.lastSuccessTime ?? time
            kept.append(
                Kept(
                    source: isLogged ? .changeLog : .backup, time: time,
                    revision: cluster.restoreMap?.openGap == nil
                        ? [end, status.revision].compactMap(\.self).max() : end
                ))
        }
        // The cluster's status may be updated a little later than the backup's own.
        if backup.newest.name != status?.lastBackup,
            let newest = backup.backups.first(where: { $0.metadata.name == backup.newest.name })?.status,
            newest.incarnation == cluster.acceptedIncarnation, let time = newest.startTime
        {
            kept.append(Kept(source: .backup, time: time, revision: newest.revision))
        }
        return kept
    }

    private var copies: [Kept] {
        cluster.backupCopies.compactMap { copy in
            let map: RestoreMapStatus? = cluster.status.backup?.maps.first { $0.role == .copy && $0.copy == copy.name }
            // The state Behind would hide that a copy is damaged, or that its last check is too old.
            var content: BackupCopyStatus = copy
            content.behindTime = nil
            guard content.state(at: now) == .copied, copy.incarnation == cluster.acceptedIncarnation,
                map?.failures ?? 0 == 0
            else { return nil }
            if let gap = map?.openGap, gap.cause.isHarm {
                return gap.from.map { Kept(source: .copy, time: $0, revision: map?.spans.last?.lastRevision) }
            }
            return copy.recoverableTo.map { Kept(source: .copy, time: $0, revision: copy.revision) }
        }
    }

    /// A way back is a migration too.
    private var standbys: [Kept] {
        migrations.compactMap { migration in
            let (spec, status): (EtcdMigrationSpec, EtcdMigrationStatus) = (migration.spec, migration.status)
            guard spec.sourceRef.name == cluster.metadata.name, status.phase == .ready,
                migration.metadata.namespace == cluster.metadata.namespace, spec.selection.isEmpty,
                status.sourceClusterID == cluster.status.clusterID, MigrationJudge(migration, at: now).state == .ok,
                let time = status.sourceTime, let lag = status.lagRevisions == 0 ? .zero : status.lag
            else { return nil }
            return Kept(source: .standby, time: (time - lag).wholeSeconds, revision: status.applied)
        }
    }
}
