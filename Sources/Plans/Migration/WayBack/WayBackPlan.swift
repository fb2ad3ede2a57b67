import Model

/// What the way back has seen of the clients of a frozen old source.
package enum OldSourceState: Sendable, Equatable {
    /// No write was rejected so far, but it is too early to say that the clients have left.
    case observed
    case hasWriters
    /// No client writes there, and its leases are alive, so the freeze can be lifted.
    case quiet
    /// It does not answer, or its leases have expired; with the cause and the remedy.
    case blocked(String)
}

/// Decides the steps of the way back, on which the old source follows the destination after the cut-over.
///
/// The way back is a second migration in the opposite direction, and a rollback is its cut-over. It needs no snapshot,
/// because both clusters are equal at the first cut-over. For the same reason it cannot be refilled: it ends when the
/// old source gets a revision of its own.
///
/// The old source can follow only without its freeze. So by default the changes are only recorded, until a rollback
/// needs them. The old source then stays frozen until its clients have left, and is frozen again and checked for their
/// writes if it stops following. Each record is written by its own passes and read by the other.
enum WayBackPlan {
    /// What the first migration does next.
    indirect enum Decision: Equatable {
        /// Create the second migration, or change its spec.
        case store(EtcdMigration)
        case delete(EtcdMigration)
        case wait
        /// Store that the old source serves again.
        case returned(EtcdMigrationStatus)
        /// Store that the old source does not follow any more.
        case end(MigrationWayBackState, String)
        /// Store that the old source is about to be frozen again.
        case freeze
        /// Repeat a job after a delay, because the old source did not answer.
        case repeatJob(MigrationJobID.Kind)
        /// Store the result of the check.
        case closed(revision: Int64, common: Int64, isFrozen: Bool)
        /// Store that the old source needs no check.
        case skipCheck
        /// Store that the changes are recorded again, from the revision that the old source has.
        case restart
        /// The second migration only records.
        case record
    }

    // MARK: The first migration

    /// The next step of a completed migration; nil if it has no way back, or if that is over.
    static func next(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> MigrationPlan.Decision?
    {
        guard migration.status.phase == .completed, let wayBack = migration.status.wayBack else { return nil }
        // The two replications would write to each other's source.
        guard facts.following == .none, !facts.isFormerFollowing else { return .endFormer }
        guard wayBack.isActive else { return closing(migration, facts, at: now) }
        let end: End? = reasonToEnd(migration, facts, at: now)
        guard let back = migration.wayBack(among: facts.partner) else {
            if let end { return .wayBack(.end(end.state, end.why)) }
            let title = "EtcdMigration \"\(migration.wayBackName)\""
            guard wayBack.migration.isEmpty else { return .wayBack(.end(.ended, "\(title) was deleted")) }
            guard facts.partner == nil else { return .wayBack(.end(.broken, "another \(title) has its name")) }
            var record = EtcdMigration()
            record.metadata = ObjectMeta(name: migration.wayBackName, namespace: migration.metadata.namespace)
            record.metadata.labels = migration.metadata.labels
            record.spec = spec(reversing: migration)
            return .wayBack(.store(record))
        }
        switch back.status.phase {
        case .completed, .rolledBack:
            let isServing: Bool = !back.status.isSwitchingGateways && back.status.raiseTo == nil
            return .wayBack(isServing ? .returned(back.status) : .wait)
        case .cancelled:
            return .wayBack(
                .end(end?.state ?? .ended, end?.why ?? "\(migration.spec.sourceRef.name) has stopped following"))
        case .failed: return .wayBack(.end(end?.state ?? .broken, end?.why ?? back.status.message))
        case .preflight, .seeding, .replaying, .ready, .opening, .cutOver: break
        }
        let follows: Bool = ![.preflight, .seeding].contains(back.status.phase)
        var wanted = back
        wanted.spec = spec(reversing: migration)
        wanted.spec.goal = back.spec.goal
        wanted.spec.failoverLosesWrites = back.spec.failoverLosesWrites
        if back.spec.goal == .migrated, salvagesRecording(migration, facts) { wanted.spec.goal = .failedOver }
        // A cut-over that is under way may still complete, so the second migration reports its own end.
        if end != nil || follows && !migration.wantsSourceToFollow && back.spec.goal == .migrated {
            wanted.spec.goal = .cancelled
        }
        if back.status.freezeTime != nil { wanted.spec.cutover.freeze = back.spec.cutover.freeze }
        guard wanted.spec == back.spec else { return .wayBack(.store(wanted)) }
        let mayThaw: Bool = follows && back.spec.goal != .cancelled && !facts.isSourceKept
        return mayThaw && migration.status.freezeTime != nil ? thaw(facts) : .wayBack(.wait)
    }

    /// Whether a rollback that accepts a loss still applies the recorded changes, because the destination is lost.
    private static func salvagesRecording(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Bool {
        guard migration.givesUpWayBack, let back = migration.wayBack(among: facts.partner) else { return false }
        return back.spec.goal == .failedOver || facts.isDestinationDown && back.unappliedChanges > 0
    }

    /// The next step to lift the freeze; the message of the completed migration stays.
    private static func thaw(_ facts: MigrationFacts) -> MigrationPlan.Decision {
        switch MigrationPlan.thaw(facts) {
        case .wait: .wayBack(.wait)
        case .retry: .wayBack(.repeatJob(.thaw))
        case let step: step
        }
    }

    private typealias End = (state: MigrationWayBackState, why: String)

    /// Why the way back is not wanted or not possible any more; nil if it is.
    ///
    /// A rollback that began in time may finish.
    private static func reasonToEnd(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> End? {
        let source: String = migration.spec.sourceRef.name
        guard migration.spec.retiresSource else { return (.ended, "\(source) was released") }
        guard facts.hasSource else { return (.ended, "EtcdCluster \"\(source)\" was deleted") }
        if migration.givesUpWayBack, !salvagesRecording(migration, facts) {
            return (.ended, "the rollback accepts the loss of writes")
        }
        if facts.isSourceKept, facts.sourceRetirement?.hasOwnWrites == true {
            return (.broken, "\(source) has a revision of its own: a client wrote to it, or a lease expired there")
        }
        guard migration.spec.goal != .rolledBack, let end = migration.wayBackEnds, now > end else { return nil }
        return (.ended, "the rollback window ended at \(end)")
    }

    /// The spec of the second migration.
    static func spec(reversing migration: EtcdMigration) -> EtcdMigrationSpec {
        var spec = EtcdMigrationSpec()
        (spec.sourceRef, spec.destinationRef) = (migration.spec.destinationRef, migration.spec.sourceRef)
        spec.reverses = LocalReference(name: migration.metadata.name)
        (spec.cutover, spec.verification) = (migration.spec.cutover, migration.spec.verification)
        (spec.cutover.mode, spec.cutover.source) = (.manual, .frozen)
        spec.cutover.approved = migration.spec.goal == .rolledBack
        spec.acceptedRisks = migration.spec.acceptedRisks
        (spec.rollbackWindow, spec.paused) = (migration.spec.rollbackWindow, migration.spec.paused)
        return spec
    }

    /// The steps after the old source has stopped following; nil when they are done.
    private static func closing(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> MigrationPlan
        .Decision?
    {
        let (spec, status) = (migration.spec, migration.status)
        // A thaw that was started for the way back must not lift the next freeze.
        if facts.thaw != .none, status.wayBack?.closeTime == nil { return thaw(facts) }
        if status.wayBack?.closeTime == nil {
            // A source that its own pass has kept has never followed.
            let wasKept: Bool = facts.sourceRetirement.map { [.answering, .stopped].contains($0.state) } ?? false
            guard migration.isClosingWayBack, facts.hasSource, !wasKept else {
                return .wayBack(.skipCheck)
            }
            if spec.cutover.freeze == .alarm, spec.cutover.source == .frozen, status.freezeTime == nil {
                return .wayBack(.freeze)
            }
            return switch facts.freeze {
            case .none: .freezeSource
            case .underway: .wayBack(.wait)
            case .done(.closed(let revision, let common, let isFrozen)):
                .wayBack(.closed(revision: revision, common: common, isFrozen: isFrozen))
            case .done, .failed: .wayBack(.repeatJob(.freeze))
            }
        }
        if let back = migration.wayBack(among: facts.partner), back.metadata.deletionTimestamp == nil {
            return .wayBack(.delete(back))
        }
        // A way back that is being deleted may still write to the old source.
        guard migration.wayBack(among: facts.partner) == nil else { return .wayBack(.wait) }
        let isWanted: Bool = spec.goal != .rolledBack || migration.isRollbackRefused
        return isWanted && mayRestart(migration, facts, at: now) ? .wayBack(.restart) : nil
    }

    /// Whether a way back can begin again: after a withdrawn rollback or with a longer window, the destination's history
    /// may still have all changes.
    static func mayRestart(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> Bool {
        let status: EtcdMigrationStatus = migration.status
        return status.wayBack?.state == .ended && migration.hasRetiredSource && migration.spec.keepsWayBack
            && facts.hasDestination && status.rollback == nil && status.nextCutoverTime == nil
            && status.sourceRevision ?? 0 <= migration.commonRevision ?? 0
            && reasonToEnd(migration, facts, at: now) == nil
    }

    // MARK: The second migration

    /// The next step of the second migration until the old source accepts its writes; nil for any other state.
    static func beginning(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision? {
        guard let name = migration.spec.reverses?.name else { return nil }
        let (spec, status) = (migration.spec, migration.status)
        guard let forward = facts.partner else { return .end(.failed, "EtcdMigration \"\(name)\" was deleted") }
        switch status.phase {
        case .preflight:
            guard !facts.sourceClusterID.isEmpty else { return .wait("\(spec.sourceRef.name) has not started yet") }
            return .begin(source: facts.sourceClusterID, destination: forward.status.sourceClusterID)
        case .seeding:
            if let step = MigrationPlan.lostDestination(spec, facts) { return step }
            return recording(migration, for: forward, facts)
        case .replaying where forward.isSourceFrozen, .ready where forward.isSourceFrozen:
            return .wait("lifting the freeze of \(spec.destinationRef.name)")
        default: return nil
        }
    }

    /// The next step of the second migration while the old source does not follow.
    private static func recording(
        _ migration: EtcdMigration, for forward: EtcdMigration, _ facts: MigrationFacts
    ) -> MigrationPlan.Decision {
        let spec: EtcdMigrationSpec = migration.spec
        let old: String = spec.destinationRef.name
        let starting: MigrationPlan.Decision = .wait("starting \(old)")
        if spec.goal == .failedOver { return facts.isDestinationKept ? starting : .advance(.replaying) }
        switch facts.recording {
        case .none, .done: return .record
        case .failed(let failure):
            return failure.course == .again ? .retry(failure) : .end(.failed, failure.description)
        case .underway: break
        }
        guard forward.wantsSourceToFollow else { return .wayBack(.record) }
        let isRollback: Bool = spec.cutover.mode == .automatic || spec.cutover.approved
        if isRollback, let step = RiskStep.obstacle(migration, facts) { return step }
        guard !facts.isDestinationKept else { return starting }
        guard forward.isSourceFrozen else { return .advance(.replaying) }
        switch facts.oldSource {
        case .blocked(let why): return .wait(why)
        // A client that renews a lease there will write again. A rollback does not wait for it to leave.
        case .quiet where isRollback || forward.status.leases.map { $0.renewedAtSource == 0 } ?? true:
            return .advance(.replaying)
        case .hasWriters where isRollback:
            // Clients that have never moved wait for their cluster, and a rollback without a way back opens it at once.
            if let progress = facts.progress, progress.hearsSource, progress.sourceRevision == migration.status.applied
            {
                return .end(.cancelled, "\(spec.sourceRef.name) has no newer write")
            }
            return .wait(
                "clients still send writes to \(old), which must get \(migration.unappliedChanges.counted("write")) of "
                    + "\(spec.sourceRef.name) first; stop these clients until the rollback has ended. To lose those writes "
                    + "instead, \(migration.acceptance(of: [.lostWrites]))")
        case _ where isRollback: return .wait("checking that no client writes to \(old)")
        case nil, .observed, .hasWriters, .quiet:
            return .wait(
                "\(old) stays frozen until no client writes or renews a lease there; connect all clients to "
                    + spec.sourceRef.name)
        }
    }
}

extension MigrationWayBack {
    /// A way back that begins at the last revision which both clusters have.
    init(of migration: EtcdMigration) {
        self.init()
        state = migration.wantsSourceToFollow ? .waiting : .recording
        message = "the recording of \(migration.spec.destinationRef.name) is starting"
        applied = migration.status.wayBack?.applied
    }
}

extension EtcdMigration {
    /// The record if it is the way back of this migration.
    func wayBack(among record: EtcdMigration?) -> EtcdMigration? {
        record?.spec.reverses?.name == metadata.name ? record : nil
    }
}
