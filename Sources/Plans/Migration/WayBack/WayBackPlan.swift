import Model

/// Decides the steps of the way back, on which the old source follows the destination after the cut-over.
///
/// The way back is a second migration in the opposite direction, and a rollback is its cut-over. It needs no snapshot,
/// because both clusters are equal at the first cut-over. For the same reason it cannot be refilled: it ends when the
/// old source gets a revision of its own.
///
/// The old source can follow only without its freeze. It stays frozen until its clients have left, and is frozen again
/// and checked for their writes when the way back ends. Each record is written by its own passes and read by the other.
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
    }

    // MARK: The first migration

    /// The next step of a completed migration; nil if it has no way back, or if that is over.
    static func next(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> MigrationPlan.Decision?
    {
        guard migration.status.phase == .completed, let wayBack = migration.status.wayBack else { return nil }
        // The two replications would write to each other's source.
        guard facts.following == .none, !facts.isFormerFollowing else { return .endFormer }
        guard wayBack.isActive else { return closing(migration, facts) }
        let end = reasonToEnd(migration, facts, at: now)
        guard let back = migration.wayBack(among: facts.partner) else {
            if let end { return .wayBack(.end(.ended, end)) }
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
        case .completed, .rolledBack: return .wayBack(back.status.isSwitchingGateways ? .wait : .returned(back.status))
        case .cancelled: return .wayBack(.end(.ended, end ?? "\(back.metadata.name) was cancelled"))
        case .failed: return .wayBack(end.map { .end(.ended, $0) } ?? .end(.broken, back.status.message))
        case .preflight, .seeding, .replaying, .ready, .opening, .cutOver: break
        }
        var wanted = back
        wanted.spec = spec(reversing: migration)
        // A cut-over that is under way may still complete, so the second migration reports its own end.
        wanted.spec.goal = end == nil ? back.spec.goal : .cancelled
        wanted.spec.failoverLosesWrites = back.spec.failoverLosesWrites
        if back.status.freezeTime != nil { wanted.spec.cutover.freeze = back.spec.cutover.freeze }
        guard wanted.spec == back.spec else { return .wayBack(.store(wanted)) }
        let follows = ![.preflight, .seeding].contains(back.status.phase) && back.spec.goal != .cancelled
        return follows && migration.status.freezeTime != nil ? thaw(facts) : .wayBack(.wait)
    }

    /// The next step to lift the freeze; the message of the completed migration stays.
    private static func thaw(_ facts: MigrationFacts) -> MigrationPlan.Decision {
        switch MigrationPlan.thaw(facts) {
        case .wait: .wayBack(.wait)
        case .retry: .wayBack(.repeatJob(.thaw))
        case let step: step
        }
    }

    /// Why the way back is not wanted any more; nil if it is.
    ///
    /// A rollback that began in time may finish.
    private static func reasonToEnd(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> String? {
        guard migration.spec.wayBack else { return "spec.wayBack was set to false" }
        if facts.isSourceLeaving || facts.isSourceGone {
            return "EtcdCluster \"\(migration.spec.sourceRef.name)\" was deleted"
        }
        guard migration.spec.goal != .rolledBack, let end = migration.wayBackEnds, now > end else { return nil }
        return "the rollback window ended at \(end)"
    }

    /// The spec of the second migration.
    static func spec(reversing migration: EtcdMigration) -> EtcdMigrationSpec {
        var spec = EtcdMigrationSpec()
        (spec.sourceRef, spec.destinationRef) = (migration.spec.destinationRef, migration.spec.sourceRef)
        spec.reverses = LocalReference(name: migration.metadata.name)
        (spec.cutover, spec.verification) = (migration.spec.cutover, migration.spec.verification)
        (spec.cutover.mode, spec.cutover.source) = (.manual, .frozen)
        spec.cutover.approved = migration.spec.goal == .rolledBack
        (spec.rollbackWindow, spec.paused) = (migration.spec.rollbackWindow, migration.spec.paused)
        return spec
    }

    /// The steps after the old source has stopped following; nil when they are done.
    private static func closing(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision? {
        let (spec, status) = (migration.spec, migration.status)
        // A thaw that was started for the way back must not lift the next freeze.
        if facts.thaw != .none, status.wayBack?.closeTime == nil { return thaw(facts) }
        if status.wayBack?.closeTime == nil {
            guard migration.isClosingWayBack, !facts.isSourceLeaving, !facts.isSourceGone else {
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
        // A rollback that was to keep all writes loses none without a confirmation.
        guard spec.goal == .rolledBack, spec.wayBack else { return nil }
        return facts.isSourceLeaving && status.freezeTime != nil ? thaw(facts) : .wayBack(.wait)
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
            if spec.goal == .failedOver || !forward.isSourceFrozen { return .advance(.replaying) }
            switch facts.recording {
            case .none, .done: return .record
            case .failed(let failure):
                return failure.course == .again ? .retry(failure) : .end(.failed, failure.description)
            case .underway:
                // A client that renews a lease there will write again. A rollback does not wait for it to leave.
                let hasHolders: Bool =
                    forward.status.leases.map { $0.renewedAtSource != 0 } ?? false && spec.cutover.mode == .manual
                    && !spec.cutover.approved
                guard facts.progress?.isDestinationQuiet != true || hasHolders else { return .advance(.replaying) }
                return .wait(
                    "\(spec.destinationRef.name) stays frozen until no client writes or renews a lease there; "
                        + "connect all clients to \(spec.sourceRef.name)")
            }
        case .replaying where forward.isSourceFrozen, .ready where forward.isSourceFrozen:
            return .wait("lifting the freeze of \(spec.destinationRef.name)")
        default: return nil
        }
    }
}

extension EtcdMigration {
    /// The record if it is the way back of this migration.
    func wayBack(among record: EtcdMigration?) -> EtcdMigration? {
        record?.spec.reverses?.name == metadata.name ? record : nil
    }
}
