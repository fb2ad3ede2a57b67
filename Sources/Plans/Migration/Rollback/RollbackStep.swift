import Model

/// Turns the decisions of ``RollbackPlan`` into the status and the effects of a migration.
enum RollbackStep {
    /// How soon a freeze or a count that was not possible is tried again after the rollback.
    private static let retryInterval: Duration = .seconds(5)

    static func take(_ decision: RollbackPlan.Decision, _ draft: inout MigrationStep) -> Outcome {
        switch decision {
        case .begin(let reason): begin(sparing: reason, &draft)
        case .look: look(&draft)
        case .count: count(&draft)
        case .lift: lift(&draft)
        }
    }

    private static func begin(sparing reason: String?, _ draft: inout MigrationStep) -> Outcome {
        let migration: EtcdMigration = draft.step.record
        var rollback: MigrationRollback = MigrationRollback()
        rollback.startTime = draft.now.wholeSeconds
        rollback.commonRevision =
            migration.spec.method.restoresDestination
            ? migration.commonRevision ?? migration.status.applied : migration.status.proof?.destinationRevision
        if let reason {
            (rollback.freezeState, rollback.message) = (.notFrozen, reason)
        } else {
            rollback.freezeTime = draft.now
            draft.step.effects.append(.holdDestination)
        }
        // Late writes must not be copied to the destination any more.
        draft.forget([.lateWrites])
        (draft.status.rollback, draft.status.nextCutoverTime) = (rollback, nil)
        return .again(after: .zero, because: "the freeze of the destination is stored before it is made")
    }

    // MARK: The freeze

    private static func look(_ draft: inout MigrationStep) -> Outcome {
        guard var rollback = draft.status.rollback else { return .settled }
        var revision: Int64?
        switch draft.facts.destinationLook {
        case .underway:
            return .again(after: MigrationStep.watchInterval, because: "the end of the job wakes the record")
        case .done(.destination(let look)):
            revision = note(look, in: &rollback, isFinal: draft.facts.destinationState == .serving)
        case .failed where rollback.freezeTime != nil: rollback.freezeState = .unknown
        case .failed: break
        case .none, .done: return draft.start(.lookAtDestination)
        }
        draft.forget([.lookAtDestination])
        store(rollback, &draft)
        guard draft.status.phase == .rolledBack else {
            let isDecided: Bool = ![.pending, .unknown].contains(rollback.freezeState)
            return .again(after: isDecided ? .zero : .seconds(1), because: "the destination was checked")
        }
        let hasChanged: Bool = revision != nil && revision != rollback.newerKeys?.revision
        // A way back that is ending can still copy some of the keys.
        guard draft.step.record.wayBack(among: draft.facts.partner) == nil else {
            return draft.rest(for: retryInterval)
        }
        if hasChanged, rollback.nextCountTime ?? draft.now <= draft.now { return draft.start(.countNewerKeys) }
        return draft.rest(for: draft.step.record.awaitsDestinationFreeze ? retryInterval : MigrationStep.watchInterval)
    }

    /// Returns the revision of the destination.
    ///
    /// Before `isFinal`, a rebuild of the destination can lift the freeze.
    private static func note(_ look: DestinationLook, in rollback: inout MigrationRollback, isFinal: Bool) -> Int64? {
        switch look {
        case .frozen(let revision):
            (rollback.freezeState, rollback.message) = (.frozen, "")
            if isFinal, rollback.frozenRevision == nil { rollback.frozenRevision = revision }
            return revision
        case .writable(let revision):
            if rollback.freezeTime != nil { rollback.freezeState = .lifted }
            return revision
        case .refused(let revision, let cause, let isFinal):
            (rollback.freezeState, rollback.message) = (.notFrozen, cause)
            if isFinal { rollback.freezeTime = nil }
            return revision
        case .sourceSilent:
            (rollback.freezeState, rollback.message) = (.pending, "the source does not serve")
            return nil
        }
    }

    private static func store(_ rollback: MigrationRollback, _ draft: inout MigrationStep) {
        let former: MigrationRollback? = draft.status.rollback
        draft.status.rollback = rollback
        if former?.freezeTime != nil, rollback.freezeTime == nil { draft.step.effects.append(.releaseDestination) }
        guard rollback.freezeState != former?.freezeState,
            let condition = RollbackFigures.condition(of: draft.step.record, draft.facts.destinationState)
        else { return }
        switch rollback.freezeState {
        case .frozen: draft.step.normal("DestinationFrozen", condition.message)
        case .lifted, .notFrozen, .unknown: draft.step.warning(condition.reason, condition.message)
        case .pending: break
        }
    }

    /// Takes the next step to lift the freeze of the destination.
    ///
    /// A destination that does not answer is waited for only if it is known to be frozen.
    static func lift(_ draft: inout MigrationStep) -> Outcome {
        guard draft.facts.destinationLook == .none else {
            return draft.stop([.lookAtDestination], because: "the freeze of the destination is stopping")
        }
        let (metadata, name): (ObjectMeta, String) = (draft.step.record.metadata, draft.spec.destinationRef.name)
        let isAbandoned: Bool = metadata.annotations[EtcdMigration.abandonedSource] != nil
        switch draft.facts.destinationThaw {
        case .none: return draft.start(.thawDestination)
        case .underway: return .again(after: MigrationStep.pollInterval, because: "the destination is being released")
        case .failed(let failure) where draft.status.rollback?.frozenRevision != nil && !isAbandoned:
            draft.forget([.thawDestination])
            draft.status.message =
                "\(name) is still frozen: \(failure); if it no longer exists, run "
                + "\(metadata.command("annotate em \(metadata.name) \(EtcdMigration.abandonedSource)=true"))"
            draft.step.warning("DeletionBlocked", draft.status.message)
            return .again(after: retryInterval, because: draft.status.message)
        case .failed: draft.step.warning("DestinationAbandoned", "\(name) does not answer, and may still be frozen")
        case .done: draft.step.normal("DestinationReleased", "the migration does not freeze \(name) any more")
        }
        draft.forget([.thawDestination])
        draft.step.effects.append(.releaseDestination)
        let reason: String = draft.facts.hasSource ? "its freeze has ended" : RollbackPlan.withoutSource
        draft.status.rollback?.freezeTime = nil
        draft.status.rollback?.freezeState = .notFrozen
        draft.status.rollback?.message = reason
        return .again(after: .zero, because: "the destination is released")
    }

    // MARK: The newer keys

    private static func count(_ draft: inout MigrationStep) -> Outcome {
        guard var rollback = draft.status.rollback else { return .settled }
        var pause: Duration = MigrationStep.watchInterval
        switch draft.facts.newerKeys {
        case .done(.newerKeys(var keys, let duration)):
            keys.time = draft.now.wholeSeconds
            if keys.count > 0, rollback.newerKeys?.count ?? 0 == 0 {
                draft.step.warning("NewerAtDestination", RollbackFigures.summary(keys, of: draft.spec))
            }
            (rollback.newerKeys, rollback.countFailure) = (keys, "")
            // A destination that stays in use is read for at most a hundredth of the time.
            pause = min(duration * 100, .seconds(3600))
        case .failed(let failure):
            rollback.countFailure = failure.description
            if failure.reason != MigrationFailure.clusterUnavailable { pause = .seconds(600) }
        case .none, .underway, .done:
            return .again(after: MigrationStep.watchInterval, because: "the end of the job wakes the record")
        }
        rollback.nextCountTime = (draft.now + max(pause, .seconds(10))).wholeSeconds
        draft.status.rollback = rollback
        draft.forget([.countNewerKeys])
        return draft.rest(for: MigrationStep.watchInterval)
    }
}
