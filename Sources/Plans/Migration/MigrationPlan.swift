package import Model

/// Decides the next step of a migration: a pure function of its record and of the collected facts.
///
/// Each phase is stored before its work starts, and all work can be repeated at any time: a replication continues from
/// what the destination holds, and a comparison changes nothing. A freeze is stored before it is made, so that a
/// controller that finds it without a running cut-over lifts it.
///
/// With an automatic cut-over, a migration of 128 MiB or more skips the phase Ready. The pauses between failed
/// cut-overs grow to five minutes.
package enum MigrationPlan {
    /// What is to happen next; ``MigrationStep`` turns it into a status and effects.
    indirect enum Decision: Equatable {
        /// Check source and destination.
        case check
        /// Store the result of the check, and start filling.
        case begin(source: String, destination: String)
        /// Record the source's changes.
        case record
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
        /// Verify the bulk of the data before the cut-over, and every later change as it arrives.
        case verify
        /// Take a step of the way back.
        case wayBack(WayBackPlan.Decision)
        case rollback(RollbackPlan.Decision)
        case aftermath(AftermathPlan.Decision)
        /// Wait until the risks of the cut-over are gone or accepted.
        case awaitAcceptance
        /// Store the next phase.
        case advance(MigrationPhase)
        /// Store that the source is about to be frozen.
        case freeze
        /// Freeze the source before it is copied, or when it has stopped following.
        case freezeSource
        /// Store the revision at which the source is frozen.
        case frozen(Int64)
        case cutOver
        /// Stop a cut-over that is no longer wanted.
        case endCutOver
        /// Store that the destination serves.
        case complete(revision: Int64, pause: Duration, MigrationProof)
        /// Store that the destination serves with the data it has.
        case failOver
        /// Lift the freeze after a failed cut-over.
        case revertCutOver(MigrationFailure)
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
        /// Take a step for the gateways.
        case gateways(GatewayHandover.Decision)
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

    /// One question of the plan; the first that has an answer decides.
    private enum Part {
        case raiseRevision, switchGateways, findLeftoverFreeze, aftermath
        case cancel, requireSource, requireDestination, liftFreeze, beginWayBack
        case preflight, seed, follow, open, cutOver
    }

    private static func parts(for phase: MigrationPhase) -> [Part] {
        // A stored switch of gateways comes first, because their clients wait.
        let always: [Part] = [.raiseRevision, .switchGateways, .findLeftoverFreeze]
        let beforeEnd: [Part] = always + [.cancel, .requireSource, .requireDestination, .liftFreeze, .beginWayBack]
        return switch phase {
        case .preflight: beforeEnd + [.preflight]
        case .seeding: beforeEnd + [.seed]
        case .replaying, .ready: beforeEnd + [.follow]
        case .opening: beforeEnd + [.open]
        case .cutOver: always + [.cancel, .requireSource, .cutOver]
        case .completed, .failed, .cancelled, .rolledBack: always + [.aftermath]
        }
    }

    static func next(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> Decision {
        for part in parts(for: migration.status.phase) {
            if let decision = decide(part, migration, facts, at: now) { return decision }
        }
        return .rest
    }

    private static func decide(
        _ part: Part, _ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp
    ) -> Decision? {
        let spec: EtcdMigrationSpec = migration.spec
        let status: EtcdMigrationStatus = migration.status
        switch part {
        case .raiseRevision: return status.raiseTo == nil ? nil : .aftermath(.raiseRevision)
        case .switchGateways: return GatewayHandover.switching(migration, facts)
        case .findLeftoverFreeze:
            // The freeze of a retired source is wanted, unless the migration needs that source again.
            let isWanted: Bool = migration.hasRetiredSource && (facts.isSourceKept || !facts.hasSource)
            return isWanted ? nil : leftover(status, facts)
        case .aftermath: return AftermathPlan.next(migration, facts, at: now)
        case .cancel:
            guard spec.goal == .cancelled || spec.goal == .rolledBack else { return nil }
            guard status.freezeTime == nil else { return thaw(facts) }
            return .end(.cancelled, "cancelled; the source is unchanged and the destination is not used")
        case .requireSource:
            // A standby and a failover do not need the source.
            let isNeeded: Bool =
                spec.goal != .failedOver && status.conditions[.sourceServes] == nil && spec.cutover.mode != .never
            guard facts.isSourceLeaving, isNeeded else { return nil }
            return .end(.failed, "EtcdCluster \"\(spec.sourceRef.name)\" is being deleted")
        // The preflight waits for another destination.
        case .requireDestination:
            guard facts.isDestinationTaken, status.phase != .preflight else { return nil }
            return .end(
                .failed,
                "EtcdCluster \"\(spec.destinationRef.name)\" got data of its own before it was filled, and keeps it; "
                    + "create a migration to another name")
        // During a failover the lost source may stay frozen.
        case .liftFreeze: return status.freezeTime != nil && spec.goal != .failedOver ? thaw(facts) : nil
        case .beginWayBack: return WayBackPlan.beginning(migration, facts)
        case .preflight: return preflight(spec, facts)
        case .seed:
            if spec.goal == .failedOver, let step = failingOverEarly(migration, facts) { return step }
            guard let time = status.nextFillTime, time > now else { return seeding(spec, status, facts) }
            return .wait(
                "refilled \(status.refills.counted("time")); the next refill starts at \(time); the last reason: "
                    + status.reseedReason)
        case .follow: return following(migration, facts, at: now)
        case .open: return opening(migration, facts)
        case .cutOver: return cuttingOver(spec, status, facts, at: now)
        }
    }

    private static func preflight(_ spec: EtcdMigrationSpec, _ facts: MigrationFacts) -> Decision {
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
    ) -> Decision {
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
            return .wait(restore.filling)
        }
        return .advance(.replaying)
    }

    /// The next step for the replication; nil while it runs.
    private static func engine(_ facts: MigrationFacts) -> Decision? {
        if facts.isFormerFollowing || facts.recording.isUnderway { return .endFormer }
        switch facts.following {
        case .none, .done: return .follow
        case .underway: return nil
        case .failed(let failure) where failure.course == .refill: return .refill(failure.description)
        case .failed(let failure) where failure.course == .over: return .end(.failed, failure.description)
        case .failed(let failure): return .retry(failure)
        }
    }

    private static func following(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> Decision {
        let (spec, status) = (migration.spec, migration.status)
        // Method Snapshot copies a frozen source, so no replication runs before.
        guard spec.method != .snapshot else { return cutover(migration, facts, at: now) }
        if let step = lostDestination(spec, facts) { return step }
        if spec.goal == .failedOver { return failingOver(migration, facts) }
        if let loss = facts.lossOfCopy { return .refill(loss) }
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
                : .wait(progress.failure ?? "\(progress.lagRevisions.counted("revision")) behind the source")
        }
        if ProofSchedule.leavesToVerification(migration, facts) { return cutover(migration, facts, at: now) }
        guard let proof = status.proof, !ProofSchedule.isDue(proof, spec, status, at: now) else {
            return facts.proof.isUnderway ? .wait("comparing source and destination") : .prove
        }
        guard allows(proof, spec) else {
            return .wait(objection(proof, migration))
        }
        guard status.phase == .ready else { return .advance(.ready) }
        return cutover(migration, facts, at: now)
    }

    /// The step of a standby that cannot follow, which must not look like a healthy one; nil if it follows.
    private static func stuck(_ status: EtcdMigrationStatus, _ progress: MigrationProgress) -> Decision? {
        let isLate = progress.lag ?? .zero > MigrationConditions.longestLag
        if status.phase == .ready, isLate || progress.lastingFailure != nil { return .advance(.replaying) }
        return (progress.failure ?? (isLate ? "\(progress.lagRevisions.counted("revision")) behind the source" : nil))
            .map(
                Decision.wait)
    }

    private static func cutover(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> Decision {
        let (spec, status) = (migration.spec, migration.status)
        switch spec.cutover.mode {
        case .never: return .wait("following the source as a standby")
        case .manual where !spec.cutover.approved:
            let command = migration.metadata.command(
                spec.reverses.map { "migrate rollback \($0.name)" } ?? "migrate approve \(migration.metadata.name)")
            return .wait("ready; to cut over, run \(command)")
        case .manual, .automatic: break
        }
        guard !spec.paused else { return .wait("spec.paused is true") }
        // Each attempt stops all writers for a long time.
        if spec.method == .snapshot, status.cutoverFailures >= 3 {
            return .end(.failed, "3 cut-over attempts failed; the last reason: \(status.reseedReason)")
        }
        if let step = RiskStep.obstacle(migration, facts) { return step }
        if let delay = facts.comingTLS?.delay(of: migration, among: facts.gateways) { return .wait(delay) }
        if let time = status.nextCutoverTime, time > now {
            let cause: String = status.conditions[.cutOver].map { "; \($0.message)" } ?? ""
            return .wait("the cut-over is retried at \(time)\(cause)")
        }
        return switch spec.method {
        case .exact where spec.reverses == nil: .advance(.opening)
        case .exact, .copy: verifying(facts)
        // These sources do not change during the whole comparison.
        case .snapshot, .v2ToV3: .freeze
        }
    }

    /// The last steps before the freeze: all that takes longer with more data is verified while clients still write.
    private static func verifying(_ facts: MigrationFacts) -> Decision {
        switch facts.verification {
        case .done(.proof(let proof)):
            .revertCutOver(MigrationFailure("EndsDiffer", proof.message, .again, proof: proof))
        case .failed(let failure): .revertCutOver(failure)
        case .underway: facts.isVerified ? .freeze : .wait("verifying source and destination before the cut-over")
        case .none, .done: .verify
        }
    }

    static func lostDestination(_ spec: EtcdMigrationSpec, _ facts: MigrationFacts) -> Decision? {
        guard facts.hasDestination else {
            return .end(.failed, "EtcdCluster \"\(spec.destinationRef.name)\" was deleted before the cut-over")
        }
        if let restore = facts.restore, restore.phase == .failed {
            return .end(.failed, "the destination failed: \(restore.message)")
        }
        return nil
    }

    private static func opening(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Decision {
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
        return spec.paused ? .wait("spec.paused is true") : RiskStep.obstacle(migration, facts) ?? verifying(facts)
    }

    private static func cuttingOver(
        _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, _ facts: MigrationFacts, at now: Timestamp
    ) -> Decision {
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

    private static func overdue(_ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, at now: Timestamp)
        -> Decision?
    {
        let limit = spec.cutover.maxPause ?? MigrationCutover.usualPause
        guard let time = status.freezeTime, now - time > limit else { return nil }
        return .revertCutOver(
            MigrationFailure(
                "CutOverTooLong",
                "the cut-over did not finish in \((now - time).readableText); the limit spec.cutover.maxPause is "
                    + limit.goText, .again))
    }

    /// The steps of method Snapshot: freeze the source, then fill the destination.
    private static func copyingAtRest(
        _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, _ facts: MigrationFacts, at now: Timestamp
    ) -> Decision {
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
        return .wait(restore.filling)
    }

    // MARK: Comparisons

    /// Why a comparison is left out to spare the source; nil if it is made.
    ///
    /// The first comparison and those that a cut-over waits for are always made: people also migrate to leave a slow cluster.
    package static func deferral(ofComparison migration: EtcdMigration, by rule: HoldRule) -> String? {
        let isAwaited: Bool =
            switch migration.spec.cutover.mode {
            case .automatic: true
            case .manual: migration.spec.cutover.approved
            case .never: false
            }
        guard !isAwaited, let last = migration.status.proof, last.verdict != .different else { return nil }
        return rule.objection(to: .snapshot).map { "the comparison waits, because \($0)" }
    }

    /// Whether source and destination are equal or differ only in accepted ways.
    package static func allows(_ proof: MigrationProof, _ spec: EtcdMigrationSpec) -> Bool {
        proof.verdict == .equal || spec.accepts(proof)
    }

    /// Why the last comparison does not allow a cut-over, with the remedy.
    static func objection(_ proof: MigrationProof, _ migration: EtcdMigration) -> String {
        let accepted = migration.spec.verification.accept
        let codes = Set(proof.differences.map(\.code)).filter { !accepted.contains($0) }.sorted()
        // A comparison that was not possible is repeated by itself, and unlisted differences cannot be accepted.
        guard proof.verdict == .different, proof.differenceCount == Int64(proof.differences.count), !codes.isEmpty
        else {
            return proof.message
        }
        let lacksLogin: Bool = migration.spec.reverses != nil && codes.contains("Users")
        let login: String = lacksLogin ? "; if only the source requires users, \(migration.loginRemedy)" : ""
        return "\(proof.message)\(login); to accept such differences, \(migration.acceptance(of: codes))"
    }

    // MARK: Freezes, whether the record mentions them or not

    /// The next step to lift a recorded freeze.
    static func thaw(_ facts: MigrationFacts) -> Decision {
        switch facts.thaw {
        // A cut-over that is still running would freeze the source again.
        case .none where facts.cutover.isUnderway || facts.freeze.isUnderway: .endCutOver
        case .none where facts.isFreezing: .wait("ending the cut-over")
        case .none: .thaw
        case .underway: .wait("lifting the freeze of the source")
        case .done: .thawed
        case .failed(let failure): .retry(failure)
        }
    }

    /// The next step if this migration froze the source but its record does not say so; nil otherwise.
    ///
    /// A delayed request, of a member or of a controller that was suspended, can freeze the source after the freeze was
    /// lifted. Such a freeze is stored first. Then it is lifted like any other, in every phase without a cut-over.
    static func leftover(_ status: EtcdMigrationStatus, _ facts: MigrationFacts) -> Decision? {
        // The end of a running cut-over reports its own freeze.
        guard status.freezeTime == nil, facts.seesFreeze, !facts.isFreezing else { return nil }
        return switch facts.freezeLook {
        case .none, .underway: .checkFreeze
        case .done(.freeze(isActive: true)): .adoptFreeze
        // The next observation of the cluster reports the freeze again if it is still active.
        case .done, .failed: .forgetFreeze
        }
    }

    // MARK: Failover

    // The destination first gets all changes that are recorded on this host. While it is being refilled, its former copy
    // is used, unless the new one no longer needs the source.

    /// The next step of a failover before the destination opens.
    static func failingOver(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Decision {
        guard migration.spec.method.restoresDestination else { return .failOver }
        guard migration.spec.reverses == nil else { return afterRecorded(migration, facts, .failOver) }
        guard let restore = facts.restore else { return .wait("the destination has not started yet") }
        guard restore.seeding == migration.status.seeding else {
            return facts.recording == .none ? .useCopy(restore.seeding) : .endFormer
        }
        // After a failed cut-over, the members may still run at their final addresses.
        guard restore.phase == .following || restore.isOpen else {
            return .wait("starting the destination, \(restore.progress)%: \(restore.message)")
        }
        return afterRecorded(migration, facts, .advance(.opening))
    }

    /// The next step of a failover while the destination is being filled; nil if the filling still needs the source.
    static func failingOverEarly(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Decision? {
        guard migration.spec.method == .exact, let restore = facts.restore else { return nil }
        switch restore.phase {
        // A complete copy.
        case .following, .opening:
            return restore.seeding == migration.status.seeding
                ? .advance(.replaying) : failingOver(migration, facts)
        // The snapshot is on this host.
        case .restoring, .starting:
            return .wait(restore.filling)
        case .pending, .fetching, .proving, .succeeded, .failed: return nil
        }
    }

    /// Applies the recorded changes before `step`.
    static func afterRecorded(_ migration: EtcdMigration, _ facts: MigrationFacts, _ step: Decision) -> Decision {
        guard migration.spec.method == .exact else { return facts.following == .none ? step : .endFormer }
        // Two replications would write to the same destination.
        guard facts.following == .none, !facts.isFormerFollowing, facts.recording == .none else { return .endFormer }
        switch facts.recovery {
        case .none: return .applyRecorded
        case .underway: return .wait("applying the recorded changes of the source")
        case .done: return step
        case .failed(let failure):
            // If the changes do not fit, the destination serves without them; if it does not answer, it is waited for.
            let isFinal = failure.course != .again || failure.reason != MigrationFailure.clusterUnavailable
            return isFinal && migration.status.failures >= 3 ? step : .retry(failure)
        }
    }

    /// The lag at which the source is frozen, by the time that the cut-over has waited for a smaller one.
    ///
    /// The destination catches up at least as fast as the source made the changes, so this is also the longest time
    /// that it adds to the pause.
    static func lag(after waited: Duration) -> Duration {
        min(.milliseconds(500), .milliseconds(50) + waited / 10)
    }

    /// The longest lag with which a cut-over begins.
    static let longestLag = Duration.seconds(1)

    /// How long the source's revision must not change if only a person stops its writers.
    ///
    /// Clients that renew a key every ten seconds must be noticed.
    package static func rest(within pause: Duration) -> Duration { min(.seconds(12), pause / 2) }
}

extension ClusterRestoreStatus {
    /// The progress of a destination's restore, as the message of its migration.
    fileprivate var filling: String {
        "filling the destination, \(progress)%" + (message.isEmpty ? "" : ": \(message)")
    }
}
