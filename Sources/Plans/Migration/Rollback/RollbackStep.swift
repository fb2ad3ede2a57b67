package import Model

/// Turns the decisions of ``RollbackPlan`` into the status and the effects of a migration.
enum RollbackStep {
    /// How soon a freeze or a count that was not possible is tried again after the rollback.
    private static let retryInterval: Duration = .seconds(5)

    static func take(_ decision: RollbackPlan.Decision, _ draft: inout MigrationStep) -> Outcome {
        switch decision {
        case .begin(let reason): begin(sparing: reason, &draft)
        case .countLoss: countLoss(&draft)
        case .look: draft.step.record.hasRetiredDestination ? lookAtRetired(&draft) : look(&draft)
        case .refuse(let cause): refuse(cause, &draft)
        case .decide: decide(&draft)
        case .abandon: abandon(&draft)
        case .count: count(&draft)
        case .lift: lift(&draft)
        }
    }

    private static func begin(sparing reason: String?, _ draft: inout MigrationStep) -> Outcome {
        let migration: EtcdMigration = draft.step.record
        var rollback: MigrationRollback = MigrationRollback()
        rollback.startTime = draft.now.wholeSeconds
        rollback.commonRevision = migration.destinationRevisionAtMove
        if let reason {
            (rollback.freezeState, rollback.message) = (.notFrozen, reason)
        } else {
            rollback.freezeTime = draft.now
            draft.step.effects.append(.holdDestination)
        }
        // Late writes must not be copied to the destination any more.
        draft.forget([.lateWrites, .countLoss])
        // The pass of a retired source may have frozen it just before it stopped doing so.
        if migration.hasRetiredSource, draft.facts.hasSource, migration.spec.cutover.freeze == .alarm,
            migration.status.freezeTime == nil
        {
            draft.noteFreeze()
        }
        (draft.status.rollback, draft.status.nextCutoverTime) = (rollback, nil)
        return .again(after: .zero, because: "the freeze of the destination is stored before it is made")
    }

    /// Stores the count; a refused rollback repeats it, because the destination keeps serving.
    private static func countLoss(_ draft: inout MigrationStep) -> Outcome {
        let former: MigrationRollbackLoss? = draft.status.rollbackLoss
        var loss: MigrationRollbackLoss = MigrationRollbackLoss()
        loss.time = draft.now.wholeSeconds
        switch draft.facts.lossCount {
        case .underway:
            return .again(after: MigrationStep.watchInterval, because: "the end of the job wakes the record")
        case .done(.loss(let count)): loss.writes = count
        case .failed(let failure): loss.cause = failure.description
        case .none, .done:
            let due: Timestamp? = former?.writes == 0 ? nil : former?.time.map { $0 + MigrationStep.watchInterval }
            guard let due, due > draft.now else { return draft.start(.countLoss) }
            return .again(after: due - draft.now, because: "the rollback is refused")
        }
        draft.forget([.countLoss])
        let wasRefused: Bool = draft.step.record.isRollbackRefused
        draft.status.rollbackLoss = loss
        if draft.step.record.isRollbackRefused, WayBackPlan.mayRestart(draft.step.record, draft.facts, at: draft.now) {
            return WayBackStep.take(.restart, &draft)
        }
        if draft.step.record.isRollbackRefused, !wasRefused {
            draft.step.warning("RollbackRefused", MigrationMessage.ofRefusal(draft.step.record))
        }
        return .again(after: .zero, because: "the loss is counted")
    }

    private static func refuse(_ cause: String, _ draft: inout MigrationStep) -> Outcome {
        var loss: MigrationRollbackLoss = MigrationRollbackLoss()
        loss.cause = cause
        loss.time = draft.now.wholeSeconds
        draft.status.rollbackLoss = loss
        draft.step.warning("RollbackRefused", MigrationMessage.ofRefusal(draft.step.record))
        return .again(after: .zero, because: "the refusal is stored before the attempt is undone")
    }

    /// From here on the rollback is completed, also if the migration is deleted.
    private static func decide(_ draft: inout MigrationStep) -> Outcome {
        let migration: EtcdMigration = draft.step.record
        let now: Timestamp = draft.now.wholeSeconds
        draft.forget([.countLoss])
        draft.status.rollback?.decisionTime = now
        if migration.acceptsLostWrites { draft.status.rollbackLoss = nil }
        draft.status.retiredCluster = ""
        guard draft.facts.hasSource else { return .again(after: .zero, because: "the rollback has no source") }
        if migration.spec.movesGateways, migration.spec.conflictPolicy == .refuse, draft.facts.hasDestination {
            draft.status.retiredCluster = migration.spec.destinationRef.name
        }
        return .again(after: .zero, because: "the decision is stored before the source is released")
    }

    /// The revision that the source must pass after a rollback; nil if no client can have seen a later one than it has.
    static func revisionToPass(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Int64? {
        guard let rollback = migration.status.rollback, migration.status.rollbackLoss?.writes != 0, facts.hasSource,
            migration.spec.movesGateways
        else { return nil }
        if let frozen = rollback.frozenRevision { return frozen == rollback.commonRevision ? nil : frozen }
        let seen: [Int64?] = [facts.destinationRevision, rollback.commonRevision]
        return (seen.compactMap(\.self).max() ?? 0) + AftermathStep.unseenRevisions
    }

    /// Ends an attempt, so that its gateways are released and the next one has another hold.
    private static func abandon(_ draft: inout MigrationStep) -> Outcome {
        let migration: EtcdMigration = draft.step.record
        draft.forget([.sealGateways, .releaseGateways, .countLoss, .lookAtDestination])
        draft.status.rollback = nil
        draft.status.cutoverFailures += 1
        draft.status.conditions.removeAll { $0.type == .destinationFrozen }
        let hasGateways: Bool = !GatewayHandover.moving(migration, among: draft.facts.gateways).isEmpty
        draft.status.nextCutoverTime = migration.wantsPlainRollback && hasGateways ? draft.now.wholeSeconds : nil
        if !migration.wantsPlainRollback { draft.status.rollbackLoss = nil }
        return .again(after: .zero, because: "the destination keeps serving")
    }

    // MARK: The freeze

    /// Counts the newer keys of a retired destination whenever its own pass has seen another revision.
    private static func lookAtRetired(_ draft: inout MigrationStep) -> Outcome {
        // Its freeze stays when its record is deleted.
        draft.step.effects.append(.releaseDestination)
        guard let rollback = draft.status.rollback, let retirement = draft.facts.destinationRetirement,
            retirement.state == .answering, let revision = retirement.seenRevision,
            revision != rollback.newerKeys?.revision
        else { return draft.rest() }
        // A way back that is ending can still copy some of the keys.
        guard draft.step.record.wayBack(among: draft.facts.partner) == nil,
            rollback.nextCountTime ?? draft.now <= draft.now
        else { return draft.rest(for: retryInterval) }
        return draft.start(.countNewerKeys)
    }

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
        return draft.rest()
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
    /// A deletion waits for a destination that does not answer only if it is known to be frozen.
    static func lift(_ draft: inout MigrationStep) -> Outcome {
        guard draft.facts.destinationLook == .none else {
            return draft.stop([.lookAtDestination], because: "the freeze of the destination is stopping")
        }
        let (metadata, name): (ObjectMeta, String) = (draft.step.record.metadata, draft.spec.destinationRef.name)
        let mayBeFrozen: Bool =
            draft.status.rollback?.frozenRevision != nil
            || metadata.deletionTimestamp == nil && draft.facts.hasDestination
        switch draft.facts.destinationThaw {
        case .none: return draft.start(.thawDestination)
        case .underway: return .again(after: MigrationStep.pollInterval, because: "the destination is being released")
        case .failed(let failure) where mayBeFrozen && !draft.step.record.isAbandoned:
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

extension EtcdMigration {
    /// The revision of the destination after which its writes are newer than those of the source.
    package var destinationRevisionAtMove: Int64? {
        spec.method.restoresDestination ? commonRevision ?? status.applied : status.proof?.destinationRevision
    }
}
