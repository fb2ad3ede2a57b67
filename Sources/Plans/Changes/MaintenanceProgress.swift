import Model

/// What the maintenance of databases needs to know and notes: revisions at earlier times, and other readers of the members.
enum MaintenanceProgress {
    /// How many revisions at earlier times are remembered; they cover twice the time that history is kept.
    private static let rememberedRevisions: Int64 = 24

    /// Remembers the revision of the cluster if it changed, so that old revisions can be removed by their age.
    static func rememberRevision(_ cluster: inout EtcdCluster, at now: Timestamp) {
        guard let revision = cluster.status.revision, !cluster.isDrill else { return }
        cluster.status.maintenance?.forgetOtherHistory(at: revision)
        var samples = cluster.status.maintenance?.revisions ?? []
        let keep = cluster.spec.maintenance?.compaction?.keep ?? CompactionRule().keep
        if let last = samples.last, let time = last.time {
            let isDue = now - time >= keep * 2 / Int(Self.rememberedRevisions)
            // A restored cluster or a clock that was set back starts again.
            if revision < last.revision || time > now + .seconds(60) { samples = [] } else if !isDue { return }
            if revision == last.revision { return }
        }
        samples.append(RevisionSample(revision, at: now))
        samples.removeFirst(max(0, samples.count - Int(Self.rememberedRevisions)))
        var maintenance = cluster.status.maintenance ?? ClusterMaintenanceStatus()
        maintenance.revisions = samples
        cluster.status.maintenance = maintenance
    }

    /// The revisions at earlier times, as the record and the backups of the cluster know them.
    static func history(of cluster: EtcdCluster, _ backups: [EtcdBackup]) -> [RevisionSample] {
        let backups = backups.filter {
            $0.spec.clusterRef.name == cluster.metadata.name && $0.status.incarnation == cluster.acceptedIncarnation
        }
        return (cluster.status.maintenance?.revisions ?? [])
            + backups.compactMap { backup in
                guard let revision = backup.status.revision, let time = backup.status.completionTime else { return nil }
                return RevisionSample(revision, at: time)
            }
    }

    /// The backup or the migration that reads a snapshot of the cluster now; nil if there is none.
    ///
    /// A member that is defragmented waits for the end of its snapshots, and answers nothing meanwhile.
    static func reader(of cluster: EtcdCluster, _ facts: ChangeFacts) -> String? {
        let name = cluster.metadata.name
        let backup = facts.backups.first {
            $0.spec.clusterRef.name == name && $0.status.phase == .running
        }
        if let backup { return "the backup \(backup.metadata.name) must end first" }
        let migration = facts.migrations.first {
            ($0.spec.sourceRef.name == name || $0.spec.destinationRef.name == name)
                && [.seeding, .opening, .cutOver].contains($0.status.phase)
                // A way back can wait for hours in this phase, and takes no snapshot.
                && ($0.status.phase != .seeding || $0.spec.reverses == nil)
        }
        return migration.map { "the migration \($0.metadata.name) must end its present step first" }
    }

    /// Records that maintenance is under way, and in which term of the leader.
    static func begin(_ cluster: inout EtcdCluster, at now: Timestamp) {
        var maintenance = cluster.status.maintenance ?? ClusterMaintenanceStatus()
        if maintenance.startTime == nil || maintenance.completionTime != nil {
            (maintenance.startTime, maintenance.completionTime) = (now.wholeSeconds, nil)
            (maintenance.raftTerm, maintenance.stopReason) = (nil, "")
        }
        maintenance.message = cluster.status.action?.reason ?? ""
        maintenance.raftTerm = maintenance.raftTerm ?? cluster.status.members.compactMap(\.raftTerm).max()
        cluster.status.maintenance = maintenance
    }

    /// Ends the maintenance, if it is under way; early if there is a reason.
    static func end(_ reason: String, _ message: String, _ step: inout ChangeStep.Result, at now: Timestamp) {
        guard let maintenance = step.record.status.maintenance, maintenance.startTime != nil,
            maintenance.completionTime == nil
        else { return }
        step.record.status.maintenance?.completionTime = now.wholeSeconds
        step.record.status.maintenance?.stopReason = reason
        step.record.status.maintenance?.message = message
        if step.record.status.action?.cause == .maintenance { step.record.status.action = nil }
        if !reason.isEmpty {
            step.warning("MaintenanceStopped", "\(message); it continues in the next window")
        }
    }

    /// Records what a change has done to the databases.
    static func note(_ action: ClusterAction, _ cluster: inout EtcdCluster, at now: Timestamp) {
        switch action.type {
        case .defragment:
            guard let index = cluster.status.members.firstIndex(where: { $0.name == action.member }) else { return }
            cluster.status.members[index].defragmentationTime = now.wholeSeconds
            // A leader hands over before it is defragmented, which is no trouble.
            cluster.status.maintenance?.raftTerm = nil
        case .compact:
            var maintenance = cluster.status.maintenance ?? ClusterMaintenanceStatus()
            maintenance.compactedRevision = max(action.revision ?? 0, maintenance.compactedRevision ?? 0)
            maintenance.compactionTime = now.wholeSeconds
            cluster.status.maintenance = maintenance
        case .disarm: cluster.status.maintenance?.sizeAtAlarm = nil
        default: break
        }
    }
}

extension ClusterMaintenanceStatus {
    /// Forgets the last compaction if it removed revisions that the cluster has not reached yet.
    ///
    /// The cluster was then created again from older data, and has old revisions that can be removed.
    mutating func forgetOtherHistory(at revision: Int64) {
        guard let removed = compactedRevision, removed > revision else { return }
        (compactedRevision, compactionTime) = (nil, nil)
    }
}

extension EtcdCluster {
    /// Whether an Imported cluster has maintenance or an operation to carry out, or to report the end of one.
    var isCaredFor: Bool {
        spec.maintenance != nil || status.operation?.state == .running || status.action != nil
            || status.conditions[.progressing]?.status == .true
    }
}
