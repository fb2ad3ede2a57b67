import Model

/// Decides the next step of a migration: a pure function of its record and of the collected facts.
///
/// Each phase is stored before its work starts, and all work can be repeated at any time: a replication continues from
/// what the destination holds, and a comparison changes nothing. A freeze is stored before it is made, so that a
/// controller that finds it without a running cut-over lifts it.
enum MigrationPlan {
    /// One step.
    enum Step: Equatable {
        /// Check source and destination.
        case check
        /// Store the result of the check, and start filling.
        case begin(source: String, destination: String)
        /// Record the source's changes.
        case record
        /// Create the record of the destination.
        case makeDestination
        /// Run the replication.
        case follow
        /// Apply the recorded changes of a lost source.
        case applyRecorded
        /// Use the copy with this number, which the destination still has, instead of a refill.
        case useCopy(Int64)
        /// Stop the replication to former addresses.
        case endFormer
        /// Compare source and destination.
        case prove
        /// Store the result of a comparison.
        case take(MigrationProof)
        /// Store the next phase.
        case advance(MigrationPhase)
        /// Store that the source is about to be frozen.
        case freeze
        /// Freeze the source before it is copied, or after a failover.
        case freezeSource
        /// Store that the source is about to be frozen, because it answers again after a failover.
        case freezeReturned
        /// Store the revision at which the source is frozen.
        case frozen(Int64)
        /// Cut over.
        case cutOver
        /// Stop a cut-over that is no longer wanted.
        case endCutOver
        /// Store that the destination serves.
        case complete(revision: Int64, pause: Duration, MigrationProof)
        /// Store that the destination serves with the data it has.
        case failOver
        /// Lift the freeze after a failed cut-over.
        case revertCutOver(MigrationFailure)
        /// Look for writes to the source after the cut-over.
        case findLateWrites
        /// Store what was found.
        case takeLateWrites(revision: Int64, MigrationLateWrites?)
        /// Stop looking for them, and stop removing keys.
        case endLateWrites
        /// Wait, and keep the message.
        case idle
        /// Remove the migrated keys from the source.
        case remove
        /// Store that they are removed.
        case removed(Int64)
        /// Lift the freeze.
        case thaw
        /// Store that the freeze is lifted.
        case thawed
        /// Check whether the source is frozen although the record does not say so.
        case checkFreeze
        /// Store that it is frozen.
        case adoptFreeze
        /// Discard the observed freeze.
        case forgetFreeze
        /// Refill the destination.
        case refill(String)
        /// Store a failure, and retry after a delay.
        case retry(MigrationFailure)
        /// Wait and check again.
        case wait(String)
        /// Store the end of the migration.
        case end(MigrationPhase, String)
        /// Do nothing: the migration has ended.
        case rest
    }

    /// The next step.
    static func next(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> Step {
        let status = migration.status
        let spec = migration.spec
        if let step = leftover(status, facts) { return step }
        if status.phase.isOver { return afterwards(spec, status, facts) }
        if spec.goal == .cancelled || spec.goal == .rolledBack {
            guard status.freezeTime == nil else { return thaw(facts) }
            return .end(.cancelled, "cancelled; the source is unchanged and the destination is not used")
        }
        // A standby and a failover do not need the source.
        guard !facts.isSourceLeaving || spec.goal == .failedOver || spec.cutover.mode == .never else {
            return .end(.failed, "EtcdCluster \"\(spec.sourceRef.name)\" is being deleted")
        }
        // A freeze without a running cut-over is lifted.
        // During a failover the lost source may stay frozen.
        if status.freezeTime != nil, status.phase != .cutOver, spec.goal != .failedOver { return thaw(facts) }
        switch status.phase {
        case .preflight: return preflight(spec, facts)
        case .seeding:
            if spec.goal == .failedOver, let step = failingOverEarly(migration, facts) { return step }
            if let time = status.nextFillTime, time > now {
                return .wait(
                    "refilled \(status.refills) times; the next refill starts at \(time); the last reason: "
                        + status.reseedReason)
            }
            return seeding(spec, status, facts)
        case .replaying, .ready: return following(migration, facts, at: now)
        case .opening: return opening(migration, facts)
        case .cutOver: return cuttingOver(spec, status, facts, at: now)
        case .completed, .failed, .cancelled, .rolledBack: return .rest
        }
    }

    private static func afterwards(
        _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, _ facts: MigrationFacts
    ) -> Step {
        switch status.phase {
        case .completed where spec.goal == .rolledBack:
            status.freezeTime != nil
                ? thaw(facts)
                : .end(
                    .rolledBack,
                    "the source accepts writes again; later writes to the destination exist only there")
        // Without the record, the reason for the freeze would be unknown.
        case .completed where status.freezeTime != nil && (releasesSource(spec, status) || facts.isSourceLeaving):
            thaw(facts)
        case .completed where spec.cutover.source == .removed && status.removedKeys == nil && mayRemove(status):
            removal(status, facts)
        case .failed where status.freezeTime != nil, .cancelled where status.freezeTime != nil,
            .rolledBack where status.freezeTime != nil:
            thaw(facts)
        case .completed: lateWrites(spec, status, facts)
        default: .rest
        }
    }

    private static func preflight(_ spec: EtcdMigrationSpec, _ facts: MigrationFacts) -> Step {
        guard !spec.paused else { return .wait("spec.paused is true") }
        switch facts.check {
        case .none: return .check
        case .underway: return .wait("checking source and destination")
        // The check has not seen the destination of a copy yet: it is missing, or it starts.
        case .done(.fit(_, destination: "")) where spec.createsEmptyDestination:
            return facts.hasDestination ? .check : .makeDestination
        case .done(.fit(let source, let destination)): return .begin(source: source, destination: destination)
        case .done: return .check
        case .failed(let failure): return .retry(failure)
        }
    }

    private static func seeding(
        _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, _ facts: MigrationFacts
    ) -> Step {
        guard spec.method.restoresDestination else {
            if let step = lostDestination(spec, facts) ?? engine(facts) { return step }
            return facts.progress?.isFollowing ?? false
                ? .advance(.replaying) : .wait(facts.progress?.failure ?? "copying \(spec.sourceRef.name)")
        }
        switch facts.recording {
        case .failed(let failure) where failure.course == .refill: return .refill(failure.description)
        case .failed(let failure): return .retry(failure)
        case .none, .done:
            // An existing destination receives the recorded changes; the replication records later ones itself.
            guard facts.restore?.phase == .following, facts.restore?.seeding == status.seeding else { return .record }
        case .underway: break
        }
        guard status.recordedAfter != nil else { return .wait("opening a watch of the source") }
        guard facts.hasDestination else {
            return status.destinationUID.isEmpty
                ? .makeDestination
                : .end(.failed, "EtcdCluster \"\(spec.destinationRef.name)\" was deleted while it was being filled")
        }
        guard let restore = facts.restore else { return .wait("the destination has not started yet") }
        if restore.phase == .failed { return .end(.failed, "the destination could not be filled: \(restore.message)") }
        guard restore.phase == .following, restore.seeding == status.seeding else {
            return .wait("filling the destination, \(restore.progress)%: \(restore.message)")
        }
        return .advance(.replaying)
    }

    /// The next step for the replication; nil while it runs.
    private static func engine(_ facts: MigrationFacts) -> Step? {
        if facts.isFormerFollowing || facts.recording.isUnderway { return .endFormer }
        switch facts.following {
        case .none, .done: return .follow
        case .underway: return nil
        case .failed(let failure) where failure.course == .refill: return .refill(failure.description)
        case .failed(let failure) where failure.course == .over: return .end(.failed, failure.description)
        case .failed(let failure): return .retry(failure)
        }
    }

    private static func following(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> Step {
        let (spec, status) = (migration.spec, migration.status)
        // Method Snapshot copies a frozen source, so no replication runs before.
        guard spec.method != .snapshot else { return cutover(migration, at: now) }
        if let step = lostDestination(spec, facts) { return step }
        if spec.goal == .failedOver { return failingOver(migration, facts) }
        if let step = engine(facts) { return step }
        guard let progress = facts.progress, progress.isFollowing else { return .wait("the replication is starting") }
        if spec.cutover.mode == .never, let step = stuck(status, progress) { return step }
        switch facts.proof {
        case .done(.proof(let proof)): return .take(proof)
        case .failed(let failure): return .retry(failure)
        case .none, .underway, .done: break
        }
        guard progress.lagRevisions <= spec.cutover.maxLag else {
            return status.phase == .ready
                ? .advance(.replaying)
                : .wait(progress.failure ?? "\(progress.lagRevisions) revisions behind the source")
        }
        guard let proof = status.proof, !isDue(proof, spec, status, at: now) else {
            return facts.proof.isUnderway ? .wait("comparing source and destination") : .prove
        }
        guard allows(proof, spec) else {
            return .wait(objection(proof, migration))
        }
        guard status.phase == .ready else { return .advance(.ready) }
        return cutover(migration, at: now)
    }

    /// The step of a standby that cannot follow, which must not look like a healthy one; nil if it follows.
    private static func stuck(_ status: EtcdMigrationStatus, _ progress: MigrationProgress) -> Step? {
        let isLate = progress.lag ?? .zero > MigrationConditions.longestLag
        if status.phase == .ready, isLate || progress.lastingFailure != nil { return .advance(.replaying) }
        return (progress.failure ?? (isLate ? "\(progress.lagRevisions) revisions behind the source" : nil)).map(
            Step.wait)
    }

    private static func cutover(_ migration: EtcdMigration, at now: Timestamp) -> Step {
        let (spec, status) = (migration.spec, migration.status)
        switch spec.cutover.mode {
        case .never: return .wait("following the source as a standby")
        case .manual where !spec.cutover.approved:
            let command = migration.metadata.command("migrate approve \(migration.metadata.name)")
            return .wait("ready; to cut over, run \(command)")
        case .manual, .automatic: break
        }
        guard !spec.paused else { return .wait("spec.paused is true") }
        // Each attempt stops all writers for a long time.
        if spec.method == .snapshot, status.cutoverFailures >= 3 {
            return .end(.failed, "3 cut-over attempts failed; the last reason: \(status.reseedReason)")
        }
        if let time = status.nextCutoverTime, time > now { return .wait("the cut-over is retried at \(time)") }
        return spec.method == .exact ? .advance(.opening) : .freeze
    }

    private static func lostDestination(_ spec: EtcdMigrationSpec, _ facts: MigrationFacts) -> Step? {
        guard facts.hasDestination else {
            return .end(.failed, "EtcdCluster \"\(spec.destinationRef.name)\" was deleted before the cut-over")
        }
        if let restore = facts.restore, restore.phase == .failed {
            return .end(.failed, "the destination failed: \(restore.message)")
        }
        return nil
    }

    private static func opening(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Step {
        let spec = migration.spec
        if let step = lostDestination(spec, facts) { return step }
        guard facts.restore?.isOpen ?? false else {
            return facts.isFormerFollowing || facts.following.isUnderway
                ? .endFormer : .wait("restarting the destination at its final addresses")
        }
        if spec.goal == .failedOver { return afterRecorded(migration, facts, .failOver) }
        if let step = engine(facts) { return step }
        guard let progress = facts.progress, progress.isFollowing, progress.lagRevisions <= spec.cutover.maxLag,
            progress.lag ?? .zero <= longestLag
        else {
            return .wait("catching up after the restart")
        }
        switch spec.cutover.mode {
        case .manual where !spec.cutover.approved: return .advance(.ready)
        case .never: return .advance(.ready)
        case .manual, .automatic: break
        }
        return spec.paused ? .wait("spec.paused is true") : .freeze
    }

    private static func cuttingOver(
        _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, _ facts: MigrationFacts, at now: Timestamp
    ) -> Step {
        if spec.method != .snapshot, case .end(_, let why) = lostDestination(spec, facts) {
            return .revertCutOver(MigrationFailure("DestinationGone", why, .again))
        }
        if spec.method == .snapshot, !(facts.restore?.isOpen ?? false) {
            return copyingAtRest(spec, status, facts, at: now)
        }
        let engine = spec.method == .snapshot ? nil : engine(facts)
        switch facts.cutover {
        case .done(.cutOver(let revision, let pause, let proof)):
            return .complete(revision: revision, pause: pause, proof)
        case .failed(let failure): return .revertCutOver(failure)
        case .underway:
            // The cut-over waits for the replication, which may have to be restarted.
            return overdue(spec, status, at: now) ?? engine ?? .wait("copying the last changes")
        case .none, .done:
            return overdue(spec, status, at: now) ?? engine ?? .cutOver
        }
    }

    private static func overdue(_ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, at now: Timestamp) -> Step? {
        let limit = spec.cutover.maxPause ?? MigrationCutover.usualPause
        guard let time = status.freezeTime, now - time > limit else { return nil }
        return .revertCutOver(
            MigrationFailure(
                "CutOverTooLong",
                "the cut-over did not finish in \((now - time).goText); the limit spec.cutover.maxPause is "
                    + limit.goText, .again))
    }

    /// The steps of method Snapshot: freeze the source, then fill the destination.
    private static func copyingAtRest(
        _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, _ facts: MigrationFacts, at now: Timestamp
    ) -> Step {
        if let step = overdue(spec, status, at: now) { return step }
        guard status.frozenRevision != nil else {
            switch facts.freeze {
            case .none: return .freezeSource
            case .underway: return .wait("freezing the source")
            case .done(.frozen(let revision)): return .frozen(revision)
            case .done: return .freezeSource
            case .failed(let failure): return .revertCutOver(failure)
            }
        }
        guard facts.hasDestination else {
            return status.destinationUID.isEmpty
                ? .makeDestination
                : .end(.failed, "EtcdCluster \"\(spec.destinationRef.name)\" was deleted while it was being filled")
        }
        guard let restore = facts.restore else { return .wait("the destination has not started yet") }
        if restore.phase == .failed { return .end(.failed, "the destination could not be filled: \(restore.message)") }
        return .wait("filling the destination, \(restore.progress)%: \(restore.message)")
    }
}
