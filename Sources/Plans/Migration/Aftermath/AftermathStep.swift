import Model

/// Turns the decisions of ``AftermathPlan`` into the status and the effects of a migration.
enum AftermathStep {
    /// How many revisions a lost cluster may have made after it was last seen: a second at etcd's highest rate.
    static let unseenRevisions: Int64 = 10_000

    static func take(_ decision: AftermathPlan.Decision, _ draft: inout MigrationStep) -> Outcome {
        switch decision {
        case .findLateWrites: draft.start(.lateWrites)
        case .takeLateWrites(let revision, let writes): take(writes, at: revision, &draft)
        case .endLateWrites: draft.stop([.lateWrites, .remove], because: "the former work on the source is stopping")
        // The end of the job wakes the record.
        case .idle: .again(after: MigrationStep.watchInterval, because: "the source is watched for late writes")
        case .remove: draft.status.lacksMovedKeys ? draft.start(.remove) : noteRemoval(&draft)
        case .removed(let count): removed(count, &draft)
        case .raiseRevision: raiseRevision(&draft)
        }
    }

    /// Warns if the source cannot be checked for late writes although it answers.
    static func restAfterWarning(_ draft: inout MigrationStep) -> Outcome {
        // Without these clusters there are no late writes.
        let missing: [String] = [
            MigrationFailure.clusterUnavailable, MigrationFailure.clusterMissing, MigrationFailure.sourceReplaced,
        ]
        if case .failed(let failure) = draft.facts.lateWrites, !missing.contains(failure.reason) {
            draft.step.warning(failure.reason, "late writes to the source are not found and not copied now: \(failure)")
        }
        return draft.rest()
    }

    /// Stores the writes that were found at the source, and watches it again.
    private static func take(
        _ writes: MigrationLateWrites?, at revision: Int64, _ draft: inout MigrationStep
    ) -> Outcome {
        draft.forget([.lateWrites, .remove])
        guard !draft.status.hasFailedOver else {
            RetirementFigures.noteChange(to: revision, in: &draft.step)
            return draft.rest()
        }
        let former: MigrationLateWrites? = draft.status.lateWrites
        draft.status.lateWrites = writes
        guard let writes, writes != former else { return draft.rest(for: .zero) }
        if writes.carried > former?.carried ?? 0 {
            draft.step.warning(
                "LateWrites",
                "clients still write to the source: \(writes.carried - (former?.carried ?? 0)) writes were copied")
        }
        if writes.conflictCount > former?.conflictCount ?? 0 {
            draft.step.warning(
                "LateWritesConflict",
                "\(writes.conflictCount.counted("key differs", "keys differ")) after late writes, the first is "
                    + (writes.conflicts.first ?? ""))
        }
        // Before a removal, a person solves the conflicts.
        return draft.spec.cutover.source == .removed ? draft.rest() : draft.rest(for: .zero)
    }

    private static func noteRemoval(_ draft: inout MigrationStep) -> Outcome {
        draft.set(
            Condition(
                .keysRemoved, .true, reason: "RemovalBegun",
                message: "moved keys are removed from the source, so a rollback is not possible any more"))
        return .again(after: .zero, because: "the removal is stored before it begins")
    }

    private static func removed(_ count: Int64, _ draft: inout MigrationStep) -> Outcome {
        draft.forget([.remove])
        draft.status.removedKeys = count
        draft.status.failures = 0
        draft.step.normal("Removed", "removed \(count.counted("migrated key")) from the source")
        return .again(after: .zero, because: "the migrated keys are removed")
    }

    /// The raise is given up after three failures, because the clients of gateways wait for it.
    private static func raiseRevision(_ draft: inout MigrationStep) -> Outcome {
        switch draft.facts.raise {
        case .underway: return .again(after: MigrationStep.pollInterval, because: "the revision is being raised")
        case .done(.raised(let revision)):
            draft.step.normal("RevisionRaised", "the revision is \(revision), and earlier watches end as compacted")
        case .failed(let failure) where failure.course == .over || draft.status.failures >= 2:
            let message: String = RevisionRaise.omission(because: failure.description)
            draft.step.warning("RevisionNotRaised", message)
            draft.set(Condition(.revisionRaised, .false, reason: "RevisionNotRaised", message: message))
        case .failed:
            draft.status.failures += 1
            return draft.stop([.raiseRevision], because: "the raise is repeated")
        case .none, .done: return draft.start(.raiseRevision)
        }
        draft.forget([.raiseRevision])
        draft.status.raiseTo = nil
        draft.status.failures = 0
        return .again(after: .zero, because: "the raise is over")
    }
}
