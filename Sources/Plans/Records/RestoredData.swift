package import Model

extension EtcdCluster {
    /// Whether the cluster is the destination of a migration that has ended with a failover, and its revision is raised.
    package func isRaised(_ restore: ClusterRestoreStatus) -> Bool {
        spec.restore?.migrationRef != nil && restore.revisionBump != nil
    }

    /// The data from which the cluster is being created again; nil if it is not.
    package var recoveredChoice: RecoveryChoice? {
        guard let recovery = status.recovery, recovery.phase == .recovering else { return nil }
        return recovery.choices.first { $0.name == recovery.approved }
    }

    /// Whether that data may have former users and passwords.
    ///
    /// A change of users has no revision, so only the newest raft log is known to contain all of them.
    package var mayRecoverFormerUsers: Bool {
        guard let choice = recoveredChoice else { return false }
        let isOvertaken: Bool = (status.recovery?.choices ?? []).contains { other in
            (other.raftTerm ?? 0, other.raftIndex ?? 0) > (choice.raftTerm ?? 0, choice.raftIndex ?? 0)
        }
        return choice.isBackup || choice.loss != .exact || choice.lostRevisions ?? 0 > 0 || isOvertaken
    }

    /// The last revision in the change log after a backup; nil if the log does not continue from this backup.
    package func loggedRevision(behind backup: EtcdBackup) -> Int64? {
        guard let log = status.backup?.log, log.gapTime == nil, log.storage == backup.status.storage,
            log.incarnation == backup.status.incarnation, let revision = log.revision, let own = backup.status.revision,
            revision > own
        else { return nil }
        let limit: Int64? = restoreMap(of: log.storage, incarnation: log.incarnation)?.limit(behind: own)
        return limit.map { $0 > own ? min($0, revision) : nil } ?? revision
    }
}

extension ClusterRestoreStatus {
    /// The changes added to the backup, for messages.
    package var replayedText: String {
        let bump = revisionBump ?? 0
        let ahead = bump > 0 ? ", \(bump.counted("revision")) ahead" : ""
        guard let backupRevision, let revision, revision - bump > backupRevision else { return ahead }
        let count = revision - bump - backupRevision
        return " and \(count) \(count == 1 ? "revision" : "revisions") of its change log\(ahead)"
    }
}

extension String {
    /// The name of a copy as a part of a message; empty for the first storage, which has no name.
    var asOrigin: String { isEmpty ? "" : " from the copy \(self)" }
}

extension SentSnapshotSpec {
    package var title: String { name.isEmpty ? "the snapshot" : name }
}
