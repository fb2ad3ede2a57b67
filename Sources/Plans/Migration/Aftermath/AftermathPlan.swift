import Model

/// Decides the steps of a migration that has ended: its way back, its rollback, and a source that stays in use.
///
/// A retired cluster is frozen and watched by its own pass (``RetirementOrder``).
enum AftermathPlan {
    enum Decision: Equatable {
        /// Look for writes to the source after the cut-over.
        case findLateWrites
        /// Store what was found.
        case takeLateWrites(revision: Int64, MigrationLateWrites?)
        /// Stop looking for them, and stop removing keys.
        case endLateWrites
        /// Wait for the end of a job.
        case idle
        /// Remove the migrated keys from the source.
        case remove
        /// Store that they are removed.
        case removed(Int64)
        /// Take the next step of the job that raises the revision.
        case raiseRevision
    }

    static func next(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> MigrationPlan.Decision {
        let spec: EtcdMigrationSpec = migration.spec
        let status: EtcdMigrationStatus = migration.status
        if let step = WayBackPlan.next(migration, facts, at: now) { return step }
        guard status.phase == .completed else {
            guard status.freezeTime == nil else { return MigrationPlan.thaw(facts) }
            return status.phase == .rolledBack ? RollbackPlan.afterwards(migration, facts) : .rest
        }
        if let step = RollbackPlan.next(migration, facts, at: now) { return step }
        // Without the record of a source that is not retired, the reason for its freeze would be unknown.
        if status.freezeTime != nil,
            releasesSource(spec, status) || facts.isSourceLeaving && !migration.hasRetiredSource
        {
            return MigrationPlan.thaw(facts)
        }
        let removesKeys: Bool = spec.cutover.source == .removed && status.removedKeys == nil && mayRemove(status)
        return removesKeys ? removal(facts) : lateWrites(migration, facts)
    }

    /// Whether a completed migration lifts the freeze of its source.
    ///
    /// After a failover, both clusters may have changes that the other one lacks, so a person decides which one takes
    /// writes. A source with other keys stays in use.
    static func releasesSource(_ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus) -> Bool {
        spec.cutover.source != .frozen && (!status.hasFailedOver || !spec.selection.isEmpty)
    }

    /// Whether the moved keys may be removed from the source: only if the destination was proven equal, never with
    /// accepted differences.
    static func mayRemove(_ status: EtcdMigrationStatus) -> Bool {
        status.proof?.verdict == .equal && status.frozenRevision != nil
    }

    /// Whether the migration has further passes, because clients may still write to the cluster that they should leave.
    static func keepsWatching(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Bool {
        let status: EtcdMigrationStatus = migration.status
        let isRemoving: Bool = migration.spec.cutover.source == .removed && status.lateWrites?.conflictCount ?? 0 > 0
        return watchesSource(migration, facts) || isRemoving || status.rollback != nil && facts.hasDestination
    }

    /// Whether the migration reads the writes to a source that is not frozen: until its moved keys are removed.
    ///
    /// Those to a retired one are copied only after its own pass has seen some, and never after a failover.
    private static func watchesSource(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Bool {
        let spec: EtcdMigrationSpec = migration.spec
        let status: EtcdMigrationStatus = migration.status
        guard status.phase == .completed, spec.method != .v2ToV3, spec.goal != .rolledBack, !migration.isSourceFrozen
        else { return false }
        guard migration.hasRetiredSource else {
            return status.removedKeys == nil && (spec.cutover.source != .removed || !mayRemove(status))
        }
        return !status.hasFailedOver
            && facts.sourceRetirement.map { $0.hasOwnWrites && $0.state == .answering } ?? false
    }

    private static func lateWrites(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision {
        // A result is stored although the watch is over, or its copies would not be counted.
        if case .done(.late(let revision, let writes)) = facts.lateWrites {
            return .aftermath(.takeLateWrites(revision: revision, writes))
        }
        guard watchesSource(migration, facts), facts.hasSource else { return .rest }
        // The replication would copy late writes over newer ones.
        guard facts.following == .none, !facts.isFormerFollowing else { return .endFormer }
        switch facts.removal {
        case .none: break
        case .done(.removed(let count)): return .aftermath(.removed(count))
        // The spec no longer asks for the removal.
        case .underway, .done, .failed: return .aftermath(.endLateWrites)
        }
        return switch facts.lateWrites {
        case .none: .aftermath(.findLateWrites)
        case .underway: .aftermath(.idle)
        // A source that does not answer takes no writes. Any other failure is reported, and the next search continues.
        case .done, .failed: .rest
        }
    }

    /// The next step to remove the moved keys from the source.
    private static func removal(_ facts: MigrationFacts) -> MigrationPlan.Decision {
        // The removed keys must not count as late changes.
        guard facts.lateWrites == .none else { return .aftermath(.endLateWrites) }
        return switch facts.removal {
        case .underway: .wait("removing the migrated keys from the source")
        case .done(.removed(let count)): .aftermath(.removed(count))
        // Clients changed a key at both clusters.
        case .done(.late(let revision, let writes)): .aftermath(.takeLateWrites(revision: revision, writes))
        case .none, .done: .aftermath(.remove)
        case .failed(let failure): .retry(failure)
        }
    }
}
