import Model

/// The steps of a migration whose record is being deleted.
enum MigrationDeletion {
    /// Lifts the freeze in every phase; without the record, its reason would be unknown.
    static func finalize(_ draft: inout MigrationStep) -> Outcome {
        if draft.facts.isSourceServing { (draft.status.recorded, draft.status.recordedElsewhere) = (nil, nil) }
        // A destination that has not started to serve yet would mistake the deletion for the end of the migration.
        if [.completed, .rolledBack].contains(draft.status.phase), draft.facts.restore?.isOpen ?? false,
            draft.facts.restore?.phase == .opening
        {
            return .again(after: MigrationStep.pollInterval, because: "the destination must serve first")
        }
        if let waiting = WayBackStep.beforeDeletion(&draft) { return waiting }
        if draft.step.record.isDestinationFrozen { return RollbackStep.lift(&draft) }
        if let waiting = liftLastFreeze(&draft) { return waiting }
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
        guard draft.step.record.metadata.annotations[EtcdMigration.abandonedSource] == nil else {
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
