package import Model

/// Takes a migration one step further: every change of its record, and the effects that belong to it.
///
/// An EtcdMigration and the EtcdCluster that it fills are two records with two reconcilers, which read each other's
/// status. The migration asks for an action by its phase and the number of the filling, and the cluster reports its
/// progress in `status.restore`. ``MigrationPlan`` decides what happens next.
///
/// The new record and the events state what the effects have achieved, so they count only if all effects succeed.
package struct MigrationStep: TimedStage {
    package typealias Record = EtcdMigration
    package typealias Facts = MigrationFacts
    package typealias Effect = MigrationEffect

    static let pollInterval: Duration = .milliseconds(500)
    /// How often a source is checked that should not change, and one that does not answer.
    static let watchInterval: Duration = .seconds(30)

    /// The status before this step, by which the jobs are identified.
    private let stored: EtcdMigrationStatus
    let facts: MigrationFacts
    let now: Timestamp
    var step: Step<EtcdMigration, MigrationEffect>
    /// The reading that this step needs, and that the facts lack; the step then does not count.
    private var awaited: Awaited<MigrationEffect>?

    var spec: EtcdMigrationSpec { step.record.spec }
    var status: EtcdMigrationStatus {
        get { step.record.status }
        set { step.record.status = newValue }
    }

    /// The next step; it ends the pass, unless it needs a reading first.
    package static func step(
        _ migration: EtcdMigration, _ facts: MigrationFacts, now: Timestamp
    ) -> Step<EtcdMigration, MigrationEffect> {
        let draft: MigrationStep = MigrationStep(migration, facts, now)
        return draft.awaited?.step(migration) ?? draft.step
    }

    private init(_ migration: EtcdMigration, _ facts: MigrationFacts, _ now: Timestamp) {
        (stored, self.facts, self.now, step) = (migration.status, facts, now, Step(migration))
        // The record must not lose its finalizer, or mention a freeze without holding the source.
        step.countsIfEffectFails = false
        // A job that was cancelled is seen once.
        step.effects = facts.jobs.filter { $0.value == .none }.keys.sorted().map(MigrationEffect.forget)
        let outcome: Outcome?
        switch (migration.metadata.deletionTimestamp, migration.metadata.finalizers.contains(EtcdMigration.finalizer)) {
        case (nil, false):
            step.record.metadata.finalizers.append(EtcdMigration.finalizer)
            status.startTime = now.wholeSeconds
            outcome = .again(after: .zero, because: "the finalizer is stored first")
        case (nil, true): outcome = proceed()
        case (_, true): outcome = finalize()
        case (_, false): outcome = .settled
        }
        step.next = outcome
    }

    private mutating func need(_ reading: MigrationFacts.Reading) {
        if !facts.done.contains(.read(reading)) { awaited = Awaited(effect: .read(reading)) }
    }

    private mutating func finalize() -> Outcome {
        RetirementFigures.update(&step, by: facts, at: now)
        guard let urgent = MigrationDeletion.unfinishedWork(step.record, facts, at: now).flatMap({ take($0) }) else {
            return LeaseStep.beforeDeletion(&self) ?? MigrationDeletion.finalize(&self)
        }
        return LeaseStep.follow(&self, after: urgent)
    }

    /// The order of a pass: what was seen is stored, one decision is taken, and the record shows the result.
    private mutating func proceed() -> Outcome? {
        observe()
        // A message belongs to the decision of one pass, so none is ever edited.
        status.message = ""
        if let preparing = FailoverStep.prepare(&self) {
            setConditions()
            return preparing
        }
        let decision: MigrationPlan.Decision = decide()
        guard let outcome = take(decision) else {
            status.message = stored.message
            return nil
        }
        RiskStep.keepSurvey(&self)
        WayBackStep.keepJobs(&self)
        show(decision)
        return LeaseStep.follow(&self, after: outcome)
    }

    private mutating func observe() {
        step.record.observeSpec()
        if status.phase == .preflight {
            // A person may still delete and create the destination.
            status.destinationUID = ""
        } else if status.destinationUID.isEmpty {
            status.destinationUID = facts.destinationUID ?? ""
        }
        MigrationFigures.update(&step.record.status, by: facts, at: now)
        if MigrationRefill.isStable(status, at: now) { status.refills = 0 }
        RiskStep.update(&step.record, by: facts)
        WayBackFigures.update(&step.record, by: facts.partner)
        RetirementFigures.update(&step, by: facts, at: now)
    }

    private mutating func decide() -> MigrationPlan.Decision {
        let planned: MigrationPlan.Decision = MigrationPlan.next(step.record.pursued, facts, at: now)
        let doubt: SourceDoubt = SourceDoubt(of: step.record.pursued, facts)
        let decision: MigrationPlan.Decision =
            doubt.overruling(planned) ?? facts.startFailure?.explaining(planned) ?? planned
        doubt.note(decision, in: &step)
        return decision
    }

    private mutating func show(_ decision: MigrationPlan.Decision) {
        let isWaiting: Bool = if case .wait = decision { true } else { false }
        CatchUpFigures.show(facts.catchUp, in: &step, isWaiting: isWaiting, at: now)
        status.rollbackUntil = status.lacksMovedKeys ? nil : step.record.wayBackEnds
        MigrationFigures.withdrawOutdated(in: &step.record, by: facts)
        setConditions()
        facts.startFailure?.show(decision, in: &self, after: stored)
        if decision == .awaitAcceptance { set(RiskStep.condition(of: step.record)) }
    }

    private mutating func setConditions() {
        status.message = MigrationMessage.text(of: step.record, saying: status.message, after: stored.message)
        let failure: String? = facts.progress?.lastingFailure
        MigrationConditions.set(in: &step.record, failure: failure, destination: facts.destinationState, at: now)
    }

    /// Returns nil if the pass fails.
    private mutating func take(_ decision: MigrationPlan.Decision) -> Outcome? {
        switch decision {
        case .check: start(.check)
        case .record: start(.record)
        case .follow: start(.follow)
        case .applyRecorded: start(.applyRecorded)
        case .prove: start(.prove)
        case .verify: start(.verify)
        case .wayBack(let decision): WayBackStep.take(decision, &self)
        case .rollback(let decision): RollbackStep.take(decision, &self)
        case .freezeSource: start(.freeze)
        case .cutOver: start(.cutOver)
        case .aftermath(let decision): AftermathStep.take(decision, &self)
        case .awaitAcceptance: wait(RiskStep.condition(of: step.record).message)
        case .thaw: start(.thaw)
        case .endCutOver: stop([.cutOver, .freeze], because: "the cut-over is stopping")
        case .endFormer: endFormer()
        case .begin(let source, let destination): begin(source: source, destination: destination)
        case .makeDestination: makeDestination()
        case .useCopy(let seeding): useCopy(seeding)
        // The destination of a way back is the old source, whose data is never replaced.
        case .refill(let why): spec.reverses == nil ? refill(why) : giveUp(.failed, why)
        case .take(let proof): take(proof)
        case .advance(let phase): advance(to: phase)
        case .freeze: freeze()
        case .frozen(let revision): frozen(at: revision)
        case .complete(let revision, let pause, let proof): complete(at: revision, pause: pause, proof)
        case .revertCutOver(let failure): revertCutOver(failure)
        case .failOver: failOver()
        case .thawed: thawed()
        case .checkFreeze: checkFreeze()
        case .adoptFreeze: adoptFreeze()
        case .forgetFreeze: forgetFreeze()
        case .gateways(let decision): GatewayHandover.take(decision, &step, at: now)
        case .retry(let failure): retry(failure)
        case .wait(let why): wait(why)
        case .end(let phase, let message): giveUp(phase, message)
        case .rest: AftermathStep.restAfterWarning(&self)
        }
    }

    // MARK: Jobs

    func job(_ kind: MigrationJobID.Kind) -> MigrationJobID {
        MigrationJobID(kind, stored, isOpen: facts.restore?.isOpen ?? false)
    }

    func state(of kind: MigrationJobID.Kind) -> MigrationJobState { facts.jobs[job(kind)] ?? .none }

    /// Starts or stops a job that runs beside the decisions.
    mutating func keep(_ kind: MigrationJobID.Kind, running isNeeded: Bool) {
        if isNeeded, !state(of: kind).isUnderway { step.effects.append(.start(job(kind))) }
        if !isNeeded, state(of: kind) != .none { forget([kind]) }
    }

    mutating func start(_ kind: MigrationJobID.Kind) -> Outcome {
        // A thaw that was not stored has released the source's record, although the freeze is still stored.
        if kind.raisesAlarm, step.record.isSourceFrozen, facts.canHoldSource {
            step.effects.append(.holdSource)
        }
        step.effects.append(.start(job(kind)))
        return .again(after: .milliseconds(kind == .cutOver ? 50 : 200), because: "the job has started")
    }

    mutating func forget(_ kinds: [MigrationJobID.Kind]) {
        let ids: [MigrationJobID] = kinds.map(job)
        step.effects += ids.map(MigrationEffect.forget)
    }

    mutating func stop(_ kinds: [MigrationJobID.Kind], because reason: String) -> Outcome {
        forget(kinds)
        return .again(after: .milliseconds(100), because: reason)
    }

    /// Stops the replication, whichever addresses it uses.
    mutating func endFollowing() {
        step.effects += facts.jobs.keys.filter { $0.kind == .follow }.sorted().map(MigrationEffect.forget)
        step.effects.append(.forgetProgress)
    }

    private mutating func endFormer() -> Outcome {
        forget([.record])
        endFollowing()
        return .again(after: .milliseconds(100), because: "the replication to former addresses is stopping")
    }

    /// Stops all jobs but the one for the leases; returns how long to wait for them, or nil if none was running.
    mutating func stopJobs() -> Outcome? {
        let others: [MigrationJobID: MigrationJobState] = facts.jobs.filter {
            status.leases == nil || $0.key.kind != .bridgeLeases
        }
        step.effects +=
            others.count == facts.jobs.count ? [.forgetJobs] : others.keys.sorted().map(MigrationEffect.forget)
        guard !others.values.contains(.underway) else {
            return .again(after: Self.pollInterval, because: "its jobs are stopping")
        }
        step.effects.append(.forgetProgress)
        return nil
    }

    // MARK: Phases

    private mutating func wait(_ why: String) -> Outcome {
        status.message = why
        return .again(after: Self.pollInterval, because: why)
    }

    private mutating func advance(to phase: MigrationPhase) -> Outcome {
        // The members restart before the next attempt, and are verified again.
        if status.phase == .opening, phase != .cutOver { forget([.verify]) }
        status.phase = phase
        status.failures = 0
        status.message =
            switch phase {
            case .seeding where spec.reverses != nil: "recording the changes of \(spec.sourceRef.name)"
            case .seeding: "filling the destination"
            case .replaying where spec.reverses != nil: "copying the changes since the cut-over"
            case .replaying: "copying the changes since the snapshot"
            case .ready where spec.method == .snapshot: "ready; the destination is filled after the source is frozen"
            case .ready: "ready; source and destination are equal"
            case .opening: "restarting the destination at its final addresses"
            case .cutOver: "copying the last changes"
            default: status.message
            }
        step.normal("Phase", phase.rawValue)
        return .again(after: .zero, because: "the phase is stored before its work starts")
    }

    private mutating func retry(_ failure: MigrationFailure) -> Outcome {
        // Every failure is discarded, so that the jobs start again.
        let repeated: [MigrationJobID.Kind] = [
            .check, .record, .follow, .applyRecorded, .prove, .freeze, .cutOver, .remove, .thaw,
        ]
        forget(repeated.filter { if case .failed = state(of: $0) { true } else { false } })
        step.record.count(failure)
        // A standby that cannot follow is not ready.
        if spec.cutover.mode == .never, status.phase == .ready, spec.method != .snapshot { status.phase = .replaying }
        if status.conditions[.ready]?.reason != failure.reason { step.warning(failure.reason, failure.description) }
        status.message = failure.description
        set(Condition(.ready, .false, reason: failure.reason, message: failure.description))
        if step.record.needsLeaseKeeper, !facts.leaseKeeping.isUnderway {
            step.effects.append(.start(job(.keepLeases)))
        }
        let pause = Backoff(first: .seconds(1), cap: .seconds(30)).delay(afterFailures: status.failures + 1)
        return .again(after: pause, because: failure.description)
    }

    mutating func set(_ condition: Condition) {
        let generation = step.record.metadata.generation
        step.record.status.conditions.set(condition, at: now, generation: generation)
    }

    mutating func end(_ phase: MigrationPhase, _ message: String) -> Outcome {
        GatewayHandover.note(end: phase, in: &step.record, facts)
        LeaseStep.note(end: phase, in: &step.record)
        if phase == .rolledBack { status.raiseTo = RollbackStep.revisionToPass(step.record, facts) }
        status.risks = []
        (status.phase, status.message, status.completionTime) = (phase, message, now.wholeSeconds)
        if phase == .failed { step.warning("MigrationFailed", message) } else { step.normal(phase.rawValue, message) }
        return .again(after: .zero, because: "the end is stored before anything is removed")
    }

    /// Ends a migration whose destination is not used.
    private mutating func giveUp(_ phase: MigrationPhase, _ message: String) -> Outcome {
        endFollowing()
        step.effects.append(.forgetJobs)
        if facts.isSourceServing || step.record.unappliedChanges > 0 && sourceHasChanges() {
            (status.recorded, status.recordedElsewhere) = (nil, nil)
        }
        return end(phase, message + MigrationMessage.keptChanges(of: step.record))
    }

    // MARK: Filling and following

    private mutating func begin(source: String, destination: String) -> Outcome {
        (status.sourceClusterID, status.destinationClusterID) = (source, destination)
        guard spec.method != .snapshot else { return advance(to: .ready) }
        if spec.reverses != nil, let forward = facts.partner?.status {
            // The cut-over has just proven that both clusters are equal.
            (status.applied, status.proof) = (forward.wayBack?.applied ?? forward.frozenRevision, forward.proof)
            status.users = forward.users?.reversed ?? MigrationUsers()
        }
        // An earlier migration of the same name may have filled it partly.
        status.seeding = (facts.restore?.seeding ?? 0) + 1
        return advance(to: .seeding)
    }

    /// The next step stores the uid of the new record.
    private mutating func makeDestination() -> Outcome? {
        need(.destination)
        switch facts.newDestination {
        case nil: return wait("the destination has not started yet")
        case .failure(let failure as MigrationFailure): return retry(failure)
        case .failure(let error):
            step.failure = error
            return nil
        case .success(let cluster):
            step.effects.append(.create(cluster))
            let members = cluster.spec.size == 1 ? "1 member" : "\(cluster.spec.size ?? 0) members"
            step.normal(
                "DestinationMade",
                "created EtcdCluster \(cluster.metadata.name) with \(members) of etcd \(cluster.spec.version ?? "")")
            return .again(after: .zero, because: "the destination is being filled")
        }
    }

    private mutating func useCopy(_ seeding: Int64) -> Outcome {
        (status.seeding, status.nextFillTime) = (seeding, nil)
        return advance(to: .replaying)
    }

    private mutating func refill(_ why: String) -> Outcome {
        endFollowing()
        forget([.record, .prove, .verify, .cutOver])
        status.seeding += 1
        status.refills += 1
        // The count releases the hold of this attempt, and gives the next one another name.
        if status.phase == .cutOver { status.cutoverFailures += 1 }
        let pause = MigrationRefill.pause(before: status.refills)
        status.nextFillTime = pause > .zero ? (now + pause).wholeSeconds : nil
        (status.reseedReason, status.recordedAfter, status.proof, status.users) = (why, nil, nil, nil)
        step.warning("FilledAnew", "refilling the destination: \(why)")
        return advance(to: .seeding)
    }

    private mutating func take(_ proof: MigrationProof) -> Outcome {
        forget([.prove])
        switch proof.verdict {
        case .equal where status.proof?.verdict != .equal: step.normal("Proven", proof.message)
        case .different: step.warning("EndsDiffer", proof.message)
        case .equal, .unknown: break
        }
        status.proof = proof
        return .again(after: .zero, because: "source and destination were compared")
    }

    // MARK: Cut-over and failover

    private mutating func freeze() -> Outcome {
        need(.otherFreeze)
        if let failure = facts.otherFreeze { return retry(failure) }
        if spec.cutover.freeze == .alarm {
            guard facts.canHoldSource else {
                return .again(after: Self.pollInterval, because: "the source is being deleted")
            }
            noteFreeze()
        } else {
            status.freezeTime = now
        }
        status.frozenRevision = nil
        return advance(to: .cutOver)
    }

    private mutating func frozen(at revision: Int64) -> Outcome {
        forget([.freeze])
        (status.frozenRevision, status.recordedAfter) = (revision, revision)
        status.seeding = max(status.seeding, facts.restore?.seeding ?? 0) + 1
        return .again(after: .zero, because: "the source is frozen")
    }

    private mutating func complete(at revision: Int64, pause: Duration, _ proof: MigrationProof) -> Outcome {
        endFollowing()
        forget([.cutOver, .verify] + (facts.leaseKeeping == .none ? [] : [.keepLeases]))
        if spec.keepsWayBack { status.wayBack = MigrationWayBack(of: step.record) }
        (status.frozenRevision, status.pause, status.proof) = (revision, pause.wholeMilliseconds, proof)
        (status.applied, status.sourceRevision) = (revision, revision)
        (status.lagRevisions, status.lag) = (0, .zero)
        if spec.cutover.freeze == .alarm {
            status.freezeTag = step.record.freezeTag.text
        } else {
            step.record.noteThaw()
        }
        status.apiServerFlag =
            spec.selection.isEmpty ? "" : KubernetesOverride.flag(for: spec.selection, at: facts.destinationEndpoints)
        if spec.retiresSource { status.retiredCluster = spec.sourceRef.name }
        return end(.completed, MigrationMessage.ofCutOver(step.record))
    }

    /// Leaves a failed cut-over, so that its freeze is lifted; it is retried later.
    private mutating func revertCutOver(_ failure: MigrationFailure) -> Outcome {
        forget([.cutOver, .freeze, .verify])
        status.cutoverFailures += 1
        let pause = Backoff(first: .seconds(5), cap: .seconds(300)).delay(afterFailures: status.cutoverFailures + 1)
        status.nextCutoverTime = (now + pause).wholeSeconds
        // Earlier comparisons prove nothing about later changes.
        status.proof = failure.proof ?? status.proof
        status.message = "the cut-over failed and is retried: \(failure)"
        step.warning(failure.reason, status.message)
        set(Condition(.cutOver, .false, reason: failure.reason, message: "the last cut-over failed: \(failure)"))
        guard spec.method == .snapshot else { return advance(to: .replaying) }
        (status.frozenRevision, status.recordedAfter) = (nil, nil)
        status.seeding += 1
        status.reseedReason = failure.description
        return advance(to: .ready)
    }

    private mutating func failOver() -> Outcome {
        endFollowing()
        // The leases now belong to the clients of the destination.
        step.effects.append(.forgetJobs)
        if !step.record.isSourceFrozen { step.record.noteThaw() }
        if spec.movesGateways { status.retiredCluster = spec.sourceRef.name }
        // A running cluster cannot skip revisions; a new destination is rebuilt instead (``FailoverRaise``).
        if spec.reverses != nil || spec.padRevisions {
            status.raiseTo = FailoverLoss(status, keeping: status.applied ?? 0).seen + AftermathStep.unseenRevisions
        }
        return end(.completed, MigrationMessage.ofFailover(step.record))
    }

    /// Whether the source answers and has all recorded changes; after a failover they are kept anyway.
    mutating func sourceHasChanges() -> Bool {
        guard status.phase != .completed else { return false }
        need(.sourceRevision)
        return facts.confirmedRevision.map { $0 >= status.lastRecorded } ?? false
    }

    // MARK: Freezes

    /// Stores a freeze, and keeps the source's record for it unless that is already being deleted.
    mutating func noteFreeze() {
        if facts.canHoldSource { step.effects.append(.holdSource) }
        step.record.noteFreeze(at: now)
    }

    private mutating func thawed() -> Outcome {
        forget([.thaw])
        step.effects += [.forgetFreeze, .releaseSource]
        step.record.noteThaw()
        if status.phase == .completed { status.failures = 0 }
        guard status.wayBack?.isActive != true else { return WayBackStep.thawed(&self) }
        step.normal("SourceReleased", "the source accepts writes again")
        return .again(after: .zero, because: "the source accepts writes again")
    }

    private mutating func checkFreeze() -> Outcome {
        if facts.freezeLook == .none { step.effects.append(.start(job(.checkFreeze))) }
        return .again(after: .milliseconds(200), because: "the source is being checked for a freeze")
    }

    private mutating func adoptFreeze() -> Outcome {
        // A thaw that began before this freeze was stored has not lifted it.
        forget(facts.thaw == .none ? [.checkFreeze] : [.checkFreeze, .thaw])
        noteFreeze()
        step.warning(
            "LeftoverFreeze",
            "the migration had frozen the source without a record of it: a delayed request of an earlier cut-over "
                + "attempt took effect")
        return .again(after: .zero, because: "the freeze is stored before it is lifted")
    }

    private mutating func forgetFreeze() -> Outcome {
        forget([.checkFreeze])
        step.effects.append(.forgetFreeze)
        return .again(after: .zero, because: "the source is not frozen, or did not answer")
    }

    // MARK: After the end

    /// Stops all jobs and removes the temporary files; the source is checked again for late writes after `wait`.
    mutating func rest(for wait: Duration = watchInterval) -> Outcome {
        if let stopping = stopJobs() { return stopping }
        if step.record.unappliedChanges == 0 { step.effects.append(.removeChanges) }
        if status.freezeTime == nil || step.record.hasRetiredSource { step.effects.append(.releaseSource) }
        guard AftermathPlan.keepsWatching(step.record, facts) else { return .settled }
        return .again(after: wait, because: "clients may still write to the cluster that they should leave")
    }
}
