import Model

/// Writes the progress of a migration into its status, so that no figure is smaller than the truth.
///
/// A lag is stated only while the replication reads the source's revision. Otherwise the status has the highest
/// revision that was seen, and the time of that observation.
enum MigrationFigures {
    /// Updates the figures of a migration that has not ended.
    static func update(_ status: inout EtcdMigrationStatus, by facts: MigrationFacts, at now: Timestamp) {
        guard !status.phase.isOver else { return }
        if status.phase != .seeding { status.users = facts.users ?? status.users }
        if case .done(.applied(let revision)) = facts.recovery { status.applied = revision }
        if status.phase == .seeding, let restore = facts.restore { status.progress = restore.progress }
        if let seen = facts.observedSource, seen.revision >= status.sourceRevision ?? 0 {
            status.sourceRevision = seen.revision
            status.sourceTime = [seen.time, status.sourceTime].compactMap(\.self).max()
        }
        (status.lagRevisions, status.lag) = (nil, nil)
        if let progress = facts.progress { take(progress, &status, facts, at: now) }
        if let elsewhere = status.recordedElsewhere, elsewhere <= status.keptRevision { status.recordedElsewhere = nil }
    }

    /// Removes the figures that the end of a migration has made untrue.
    static func withdrawOutdated(in migration: inout EtcdMigration, by facts: MigrationFacts) {
        let status: EtcdMigrationStatus = migration.status
        guard status.phase.isOver else { return }
        migration.status.rate = nil
        // No replication measures the lag, so only a source that cannot change has one.
        let isSourceAtRest: Bool =
            status.phase == .completed && migration.isSourceFrozen && status.freezeState ?? .frozen == .frozen
            && status.frozenRevision != nil && status.sourceRevision == status.frozenRevision
        if !isSourceAtRest || !facts.hasDestination {
            (migration.status.lagRevisions, migration.status.lag) = (nil, nil)
        }
        guard status.phase != .completed else { return }
        if !facts.hasDestination { migration.status.rollback?.newerKeys = nil }
        if let counted = RollbackFigures.proof(of: migration) {
            migration.status.proof = counted
        } else if status.proof?.verdict == .equal || status.phase == .rolledBack {
            migration.status.proof?.verdict = .unknown
            migration.status.proof?.message = "the migration has ended, so the clusters are not compared any more"
        }
    }

    private static func take(
        _ progress: MigrationProgress, _ status: inout EtcdMigrationStatus, _ facts: MigrationFacts, at now: Timestamp
    ) {
        if status.recordedAfter == nil { status.recordedAfter = progress.recordedAfter }
        let known = max(progress.sourceRevision, progress.recorded ?? 0, status.sourceRevision ?? 0)
        status.sourceRevision = known
        if progress.hearsSource { status.sourceTime = now.wholeSeconds }
        if progress.hearsSource, facts.isWayBack, status.phase == .seeding { status.failures = 0 }
        if let recorded = progress.recorded, status.phase != .seeding || facts.isWayBack {
            // A former leader has recorded more than this one.
            if facts.hasOtherControllers, let former = status.recorded, former > recorded {
                status.recordedElsewhere = max(former, status.recordedElsewhere ?? 0)
            }
            status.recorded = recorded
        }
        if progress.isFollowing || progress.keys != nil {
            status.progress = progress.isFollowing ? 100 : Int64(100 * progress.part)
            (status.keys, status.rate) = (progress.keys, progress.rate)
        }
        // Without the source, the recorded changes are still applied. That reports the destination's revision, which on
        // a way back may be the write of a client.
        let isReplayed: Bool = progress.keys == nil && progress.applied > 0 && !facts.isWayBack
        if progress.isFollowing || isReplayed { status.applied = progress.applied }
        guard progress.isFollowing else { return }
        status.failures = 0
        guard progress.hearsSource else { return }
        status.lagRevisions = max(0, known - progress.applied)
        status.lag = progress.lag?.wholeMilliseconds
    }
}
