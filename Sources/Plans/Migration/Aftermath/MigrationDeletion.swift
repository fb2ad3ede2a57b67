import Model

/// The steps of a migration whose record is being deleted.
enum MigrationDeletion {
    /// The next step of work that would leave clients without a cluster if it ended now; nil if there is none.
    static func unfinishedWork(
        _ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp
    ) -> MigrationPlan.Decision? {
        if migration.status.raiseTo != nil { return .aftermath(.raiseRevision) }
        if let switching = GatewayHandover.switching(migration, facts) { return switching }
        guard migration.status.phase == .completed else { return nil }
        if migration.status.wayBack?.isActive == true, migration.hasReturned(by: facts.partner) {
            return WayBackPlan.next(migration, facts, at: now)
        }
        let isDecided: Bool = migration.status.rollback?.decisionTime != nil
        return isDecided && !migration.isAbandoned ? RollbackPlan.next(migration, facts, at: now) : nil
    }

    /// Lifts each freeze but that of a retired cluster, whose own record keeps the reason.
    static func finalize(_ draft: inout MigrationStep) -> Outcome {
        if draft.facts.isSourceServing { (draft.status.recorded, draft.status.recordedElsewhere) = (nil, nil) }
        // A destination that has not started to serve yet would mistake the deletion for the end of the migration.
        if [.completed, .rolledBack].contains(draft.status.phase), draft.facts.restore?.isOpen ?? false,
            draft.facts.restore?.phase == .opening
        {
            return .again(after: MigrationStep.pollInterval, because: "the destination must serve first")
        }
        if let waiting = WayBackStep.beforeDeletion(&draft) { return waiting }
        let migration: EtcdMigration = draft.step.record
        if migration.isDestinationFrozen, !migration.hasRetiredDestination { return RollbackStep.lift(&draft) }
        if !migration.hasRetiredSource, let waiting = liftLastFreeze(&draft) { return waiting }
        if draft.facts.isOrderPending, !migration.isAbandoned {
            draft.status.message = "the deletion waits until the clusters have stored which of them is retired"
            return .again(after: MigrationStep.pollInterval, because: draft.status.message)
        }
        switch draft.facts.tidying {
        case .none:
            draft.endFollowing()
            draft.step.effects.append(.start(draft.job(.tidy)))
            fallthrough
        case .underway:
            return .again(
                after: MigrationStep.pollInterval, because: "temporary keys are being removed from the destination")
        // A destination that does not answer keeps one checkpoint key, which does no harm.
        case .done, .failed: break
        }
        if let stopping = draft.stopJobs() { return stopping }
        let left = draft.step.record.unappliedChanges
        let reason =
            "EtcdMigration \(draft.step.record.metadata.name) was deleted, but \(draft.spec.destinationRef.name) lacks "
            + "\(left.counted("recorded change")) of \(draft.spec.sourceRef.name)"
        let isLastCopy = left > 0 && !draft.sourceHasChanges()
        draft.step.effects += [
            isLastCopy ? .quarantineChanges(reason: reason) : .removeChanges, .releaseSource, .forgetMigration,
        ]
        if migration.hasRetiredDestination { draft.step.effects.append(.releaseDestination) }
        draft.step.record.metadata.finalizers.removeAll { $0 == EtcdMigration.finalizer }
        return .settled
    }

    /// Returns nil once the deletion need not wait for a freeze.
    private static func liftLastFreeze(_ draft: inout MigrationStep) -> Outcome? {
        guard draft.status.freezeTime != nil else {
            // After the record is deleted, no controller would look for a late freeze.
            guard draft.facts.seesFreeze, !draft.facts.isFreezing else { return nil }
            draft.noteFreeze()
            return .again(after: .zero, because: "the freeze is stored before it is lifted")
        }
        guard !draft.step.record.isAbandoned else {
            draft.step.warning(
                "SourceAbandoned", "the source may still be frozen; the controller does not lift the freeze")
            dropFreeze(&draft)
            return nil
        }
        switch draft.facts.thaw {
        case .none where draft.facts.isFreezing:
            return draft.stop([.cutOver, .freeze], because: "the cut-over is stopping")
        case .none:
            draft.endFollowing()
            draft.step.effects.append(.start(draft.job(.thaw)))
            fallthrough
        case .underway:
            return .again(after: MigrationStep.pollInterval, because: "the freeze of the source is being lifted")
        case .done:
            draft.forget([.thaw])
            draft.step.effects.append(.releaseSource)
            dropFreeze(&draft)
            return nil
        // A deleted source needs no writers.
        case .failed(let failure) where failure.reason == MigrationFailure.clusterMissing:
            draft.forget([.thaw])
            dropFreeze(&draft)
            return .again(after: .zero, because: "the source is deleted")
        case .failed(let failure):
            draft.forget([.thaw])
            let metadata = draft.step.record.metadata
            draft.status.message =
                "the source is still frozen: \(failure); if the source no longer exists, run "
                + "\(metadata.command("annotate em \(metadata.name) \(EtcdMigration.abandonedSource)=true"))"
            draft.step.warning("DeletionBlocked", draft.status.message)
            return .again(after: .seconds(5), because: draft.status.message)
        }
    }

    private static func dropFreeze(_ draft: inout MigrationStep) {
        draft.step.effects.append(.forgetFreeze)
        draft.step.record.noteThaw()
    }
}

extension EtcdMigration {
    /// Whether a user has given up the clusters and the leases for which the deletion would wait.
    var isAbandoned: Bool { metadata.annotations[EtcdMigration.abandonedSource] != nil }
}
