import Model

/// Keeps which cluster a migration has left, and shows what that cluster's own pass has seen there.
enum RetirementFigures {
    static func update(_ step: inout Step<EtcdMigration, MigrationEffect>, by facts: MigrationFacts, at now: Timestamp)
    {
        if let name = formerlyLeft(by: step.record, facts) { step.record.status.retiredCluster = name }
        if step.record.hasRetiredSource {
            noteSource(in: &step, by: facts, at: now)
        } else if step.record.status.phase == .rolledBack, let retirement = facts.destinationRetirement {
            noteDestination(retirement, in: &step)
        }
    }

    /// Notes a change of a source that should not change any more.
    static func noteChange(to revision: Int64, in step: inout Step<EtcdMigration, MigrationEffect>) {
        let status: EtcdMigrationStatus = step.record.status
        // After a failover, the destination may lack changes that the source had before.
        let known: Int64 =
            status.hasFailedOver ? status.lateWrites?.revision ?? status.applied ?? 0 : status.sourceRevision ?? 0
        guard revision != known else { return }
        if status.hasFailedOver {
            var writes: MigrationLateWrites = MigrationLateWrites()
            writes.revision = revision
            step.record.status.lateWrites = writes
        } else {
            step.record.status.sourceRevision = revision
        }
        step.warning("WritesAfterCutover", "the source changed from revision \(known) to \(revision)")
    }

    /// The cluster that a record without `status.retiredCluster` has left; nil if it may be in use again.
    private static func formerlyLeft(by migration: EtcdMigration, _ facts: MigrationFacts) -> String? {
        let spec: EtcdMigrationSpec = migration.spec
        let status: EtcdMigrationStatus = migration.status
        guard status.retiredCluster.isEmpty, facts.hasSource, spec.movesGateways else { return nil }
        if status.phase == .rolledBack {
            return migration.isDestinationFrozen && status.rollback?.freezeState != .lifted
                ? spec.destinationRef.name : nil
        }
        guard status.phase == .completed, status.rollback == nil, !AftermathPlan.releasesSource(spec, status) else {
            return nil
        }
        let isAwaited: Bool =
            status.hasFailedOver && !status.freezeTag.isEmpty && status.lateWrites == nil
            && spec.cutover.freeze == .alarm
        let isLeft: Bool =
            migration.isSourceFrozen && status.freezeState != .lifted || isAwaited || status.wayBack?.isActive == true
        return isLeft ? spec.sourceRef.name : nil
    }

    private static func noteSource(
        in step: inout Step<EtcdMigration, MigrationEffect>, by facts: MigrationFacts, at now: Timestamp
    ) {
        let spec: EtcdMigrationSpec = step.record.spec
        guard !AftermathPlan.releasesSource(spec, step.record.status) else {
            step.record.status.retiredCluster = ""
            return
        }
        // The freeze of an Imported cluster stays without its record, but nothing is known about it any more.
        guard facts.hasSource else { return step.record.noteThaw() }
        guard let retirement = facts.sourceRetirement, [.answering, .stopped].contains(retirement.state) else { return }
        if retirement.freezeState == .frozen, step.record.status.freezeTime == nil, step.record.status.hasFailedOver {
            step.record.noteFreeze(at: now)
            step.warning(
                "SourceReturned",
                "\(spec.sourceRef.name) answers after the failover; it is frozen, so that only "
                    + "\(spec.destinationRef.name) takes writes")
        }
        if step.record.isSourceFrozen, retirement.freezeState != .pending {
            let isOpen: Bool = retirement.state == .answering && [.lifted, .notFrozen].contains(retirement.freezeState)
            if isOpen, step.record.status.freezeState != .lifted {
                step.warning("FreezeLifted", "\(spec.sourceRef.name) has lost its freeze, and accepts writes")
            }
            step.record.status.freezeState =
                isOpen ? .lifted : retirement.freezeState == .frozen ? .frozen : .unknown
        }
        // The writes to a source that is not frozen are copied instead.
        guard step.record.isSourceFrozen || step.record.status.hasFailedOver, retirement.hasOwnWrites,
            let revision = retirement.seenRevision
        else { return }
        noteChange(to: revision, in: &step)
    }

    private static func noteDestination(
        _ retirement: ClusterRetirement, in step: inout Step<EtcdMigration, MigrationEffect>
    ) {
        guard var rollback = step.record.status.rollback, rollback.freezeTime != nil, retirement.freezeState != .pending
        else { return }
        rollback.freezeState = retirement.freezeState
        rollback.message = retirement.freezeState == .notFrozen ? retirement.message : ""
        if retirement.freezeState == .frozen, rollback.frozenRevision == nil {
            rollback.frozenRevision = retirement.revision
        }
        step.record.status.rollback = rollback
    }
}
