package import Model

/// One attempt to stop the writes to a source, and to prove that the destination has them all.
///
/// It says which call comes next and takes its answer. It waits for nothing, so the controller and the simulation run
/// the same order. A way back is a migration too, and cuts over in the same way.
///
/// Gateways let writes wait from before the freeze, and are sealed before the last check (``GatewayBallot``). No attempt
/// releases them: later steps of the migration do, once its end is stored. A failure, a time-out or a cancellation
/// only lifts the alarm.
///
/// With a selection, clients of other keys may write all the time. The replication sees every change, so its progress
/// shows whether one of those revisions has changed a selected key.
package struct CutOver {
    package enum Purpose: Sendable {
        /// Freeze the source, copy the last changes, and prove that both clusters are equal.
        case cutOver
        /// Only freeze the source: before method Snapshot copies it.
        case freeze
        /// Seal the gateways of the destination before a rollback that loses writes, so that only one cluster serves.
        case lossyRollback
        /// Find out whether the source of a failover serves, while its gateways let writes wait; if not, seal them and fail.
        case look
        /// Look again after a pause, without the gateways.
        case watch
        /// Seal the gateways that answer before a failover gives up their cluster.
        case lossyFailover
    }

    package enum Turn {
        /// Make the call, and pass its answer to ``take(_:at:)`` or its error to ``fail(with:at:)``.
        case call(CutOverCall)
        case end(Result<MigrationResult, any Error>)
    }

    private enum Part: Equatable {
        case findSource, findDestination, excludeOtherFreeze, readAlarm, findGateways, prepareGateways
        case prepare(EtcdGateway)
        case takeVerification, approach, awaitSmallLag
        case beginPause, awaitRest, hold, confirmRecord, raiseAlarm, readRevision
        case catchUp, pad, compare, seal, check, checkSelection, liftCopiedAlarm, endWatches
        case refuse, liftAlarm
        case pause, requireHistory, release, releaseFormer
    }

    /// The order of an attempt; ``call(for:at:)`` leaves out the parts that a migration does not need.
    private static func parts(for purpose: Purpose, _ status: EtcdMigrationStatus) -> [Part] {
        let freeze: [Part] = [.confirmRecord, .raiseAlarm, .readRevision]
        switch purpose {
        case .cutOver:
            let preparation: [Part] = [
                .findSource, .findDestination, .excludeOtherFreeze, .readAlarm, .findGateways, .prepareGateways,
                .takeVerification, .approach, .awaitSmallLag,
            ]
            // If the source is still at its revision after the seal, no client of a gateway has seen a later one.
            let proof: [Part] = [.catchUp, .pad, .compare, .seal, .check, .checkSelection]
            return preparation + [.beginPause, .awaitRest, .hold] + freeze + proof + [.liftCopiedAlarm, .endWatches]
        case .freeze: return [.findSource, .findGateways, .hold] + freeze
        case .lossyRollback: return [.findGateways, .findSource, .prepareGateways, .hold, .seal]
        case .look: return [.findGateways, .hold, .findSource, .readRevision, .requireHistory, .release]
        case .watch: return [.pause, .findSource, .readRevision, .requireHistory]
        case .lossyFailover:
            // A source that is still heard sends the last writes that the gateways have acknowledged.
            let last: [Part] = status.lagRevisions == nil ? [] : [.findSource, .readRevision, .catchUp]
            return [.findGateways, .releaseFormer, .hold, .seal] + last
        }
    }

    /// How long a hold outlasts its attempt, so that the freeze is lifted before writes continue.
    private static let holdMargin: Duration = .seconds(10)
    /// How long the gateways may take to hold and seal before a rollback that loses writes.
    private static let rollbackPause: Duration = .seconds(10)

    /// How long a failover waits for a source that may be electing a leader, and for its last changes.
    private static let failoverPatience: Duration = .seconds(5)

    /// Whether the leases of the source are renewed just before the pause.
    ///
    /// An expiry would end the way back, or fail an attempt whose source is not frozen. Attempts that fail for another
    /// reason must not keep abandoned leases alive.
    package static func renewsLeases(of migration: EtcdMigration) -> Bool {
        let spec: EtcdMigrationSpec = migration.spec
        return spec.wayBack
            || (spec.keepsWayBack || spec.cutover.freeze == .gateway) && migration.status.cutoverFailures < 3
    }

    package private(set) var turn: Turn = .call(.findSource)

    private let purpose: Purpose
    private let migration: EtcdMigration
    private let hasOtherControllers: Bool
    /// The time from the stored freeze to the start of this attempt.
    private let freezeAge: Duration?
    /// What is left to do; the call of ``turn`` belongs to the first part.
    private var parts: [Part]
    private var partStart: Duration = .zero
    /// The error with which the attempt ends, once its alarm is lifted.
    private var failure: (any Error)?

    /// The cluster that the gateways will serve.
    private var nextCluster: EtcdCluster?
    private var ballot: GatewayBallot
    private var hadAlarm: Bool = false
    /// How much of `spec.cutover.maxPause` was gone when both clusters were found.
    private var usedPause: Duration = .zero
    private var deadline: Duration = .zero
    /// When clients stopped being able to write; nil as long as a failure has nothing to undo.
    private var pauseStart: Duration?
    private var holdStart: Duration?
    private var rest: SourceRest?
    /// The revision at which the source is frozen.
    private var revision: Int64 = 0
    /// The revision of the source at the last check.
    private var checked: Int64 = 0
    private var padded: Int64?
    private var proof: MigrationProof = MigrationProof()

    package init(_ purpose: Purpose, of migration: EtcdMigration, hasOtherControllers: Bool, at now: Timestamp) {
        self.purpose = purpose
        self.migration = migration
        self.hasOtherControllers = hasOtherControllers
        freezeAge = migration.status.freezeTime.map { now - $0 }
        parts = Self.parts(for: purpose, migration.status)
        // A failover can be withdrawn and asked for again, and no instance begins a hold twice.
        let isFailover: Bool = purpose == .look || purpose == .lossyFailover
        ballot = GatewayBallot(
            [],
            id: isFailover ? "\(purpose == .look ? "look" : "failover")-\(now.nanosecondsSinceEpoch)" : migration.holdID
        )
        proceed(at: .zero)
    }

    /// Completes the call; `time` is counted from the start of the attempt.
    package mutating func take(_ answer: CutOverCall.Answer, at time: Duration) {
        if case .call(.sleep) = turn { return proceed(at: time) }
        do {
            if let pause = try judge(answer, at: time) {
                turn = .call(.sleep(pause))
            } else {
                endPart(at: time)
                proceed(at: time)
            }
        } catch {
            fail(with: error, at: time)
        }
    }

    /// Completes the call with an error, which may be a cancellation.
    package mutating func fail(with error: any Error, at time: Duration) {
        if failure == nil, !(error is CancellationError), !needsAllVotes, !parts.contains(.hold) {
            if purpose == .lossyFailover, !parts.contains(.seal) {
                turn = .end(.success(.sealed))
                return
            }
            if purpose == .look, time - partStart < Self.failoverPatience {
                turn = .call(.sleep(.milliseconds(500)))
                return
            }
            // A hold lets the answers to earlier writes pass, which a source that returns would still send.
            if purpose == .look {
                (failure, parts) = (error, [.seal])
                return proceed(at: time)
            }
        }
        // The next pass lifts the freeze again and confirms it; this attempt only makes it sooner.
        // With shared records, another controller may already have completed the cut-over, unknown to this one.
        guard failure == nil, purpose == .cutOver, pauseStart != nil, usesAlarm, !hasOtherControllers else {
            turn = .end(.failure(failure ?? error))
            return
        }
        failure = error
        parts = [.confirmRecord, .liftAlarm]
        proceed(at: time)
    }

    // MARK: Calls

    private var spec: EtcdMigrationSpec { migration.spec }
    /// A failover cannot wait for an instance, which may be lost with the source.
    private var needsAllVotes: Bool { purpose != .look && purpose != .lossyFailover }
    private var usesAlarm: Bool { spec.cutover.freeze == .alarm }
    private var hasSelection: Bool { !spec.selection.isEmpty }
    private var maxPause: Duration { spec.cutover.maxPause ?? MigrationCutover.usualPause }
    /// Whether writes stopped before this attempt: with method Snapshot, or before a restart of the controller.
    private var wasFrozen: Bool { hadAlarm || spec.method == .snapshot }

    private mutating func proceed(at time: Duration) {
        do {
            while let part = parts.first {
                if let call = try call(for: part, at: time) {
                    turn = .call(call)
                    return
                }
                endPart(at: time)
            }
            turn = .end(failure.map { .failure($0) } ?? .success(result(at: time)))
        } catch {
            fail(with: error, at: time)
        }
    }

    private mutating func endPart(at time: Duration) {
        parts.removeFirst()
        partStart = time
    }

    /// Returns nil if the part needs no call.
    private mutating func call(for part: Part, at time: Duration) throws(MigrationFailure) -> CutOverCall? {
        switch part {
        case .findSource: return .findSource
        case .findDestination: return .findDestination
        case .excludeOtherFreeze: return .findOtherFreeze
        case .readAlarm: return usesAlarm ? .readAlarm : nil
        case .findGateways: return .listGateways
        case .prepareGateways:
            // A silent or cut-off instance is found before any client waits.
            if migration.status.phase != .completed, let nextCluster,
                let objection = GatewayHandover.objection(to: nextCluster, ballot.gateways)
            {
                throw objection
            }
            parts.insert(contentsOf: ballot.gateways.map(Part.prepare), at: 1)
            return nil
        case .prepare(let gateway): return nextCluster.map { .prepare(gateway, for: $0) }
        case .takeVerification: return .takeVerification
        case .approach: return wasFrozen ? nil : .approach(until: deadline)
        case .awaitSmallLag: return wasFrozen ? nil : .readProgress
        case .beginPause:
            pauseStart = time
            return nil
        case .awaitRest:
            guard spec.cutover.freeze == MigrationFreeze.none else { return nil }
            return hasSelection ? .readProgress : .readRevision
        case .hold: return ballot.gateways.isEmpty ? nil : hold(at: time)
        case .confirmRecord: return usesAlarm ? .readRecord : nil
        case .raiseAlarm: return usesAlarm ? .raiseAlarm : nil
        case .readRevision: return .readRevision
        // With method Snapshot, writes were stopped before the copy, and no replication runs.
        case .catchUp: return spec.method == .snapshot ? nil : .readProgress
        // One more than the source, so that a client that missed only the last change is also behind it.
        case .pad: return spec.padRevisions ? .pad(to: revision + 1) : nil
        case .compare: return .compare(at: revision, until: deadline)
        case .seal: return ballot.gateways.isEmpty ? nil : .seal(GatewayOrder(.seal, id: ballot.id), ballot.gateways)
        // Expiring keys change the index of a v2 store; its comparison distinguishes them from writers.
        case .check:
            return spec.method == .v2ToV3 && !hasSelection && MigrationPlan.allows(proof, spec) ? nil : .readRevision
        case .checkSelection: return hasSelection ? .readProgress : nil
        case .liftCopiedAlarm: return spec.method == .snapshot ? .liftCopiedAlarm : nil
        case .endWatches: return padded.map { .endWatches(before: $0) }
        case .refuse: throw MigrationFailure("EndsDiffer", proof.message, .again, proof: proof)
        case .liftAlarm: return .liftAlarm
        case .pause: return time < .seconds(2) ? .sleep(.seconds(2) - time) : nil
        case .requireHistory:
            guard revision < migration.status.applied ?? 0 else { return nil }
            throw MigrationFailure("SourceHistoryChanged", "the source went back to revision \(revision)", .again)
        case .release: return ballot.gateways.isEmpty ? nil : .release([ballot.id], ballot.gateways)
        // The seal of a failed cut-over would refuse this one, and be released later.
        case .releaseFormer:
            return migration.abandonedHolds.isEmpty ? nil : .release(migration.abandonedHolds, ballot.gateways)
        }
    }

    private mutating func hold(at time: Duration) -> CutOverCall {
        let pause: Duration =
            switch purpose {
            case .cutOver: max(.zero, deadline - time)
            case .freeze: maxPause
            case .lossyRollback: Self.rollbackPause
            case .look, .watch, .lossyFailover: MigrationCutover.usualPause
            }
        var order: GatewayOrder = GatewayOrder(.hold, id: ballot.id)
        order.duration = pause + Self.holdMargin
        // A lost source never answers the writes that are under way.
        if !needsAllVotes { order.patience = purpose == .look ? .zero : .seconds(1) }
        holdStart = time
        return .hold(order, ballot.gateways)
    }

    private func result(at time: Duration) -> MigrationResult {
        switch purpose {
        case .cutOver:
            .cutOver(revision: revision, pause: (wasFrozen ? usedPause : .zero) + time - (pauseStart ?? time), proof)
        case .freeze: .frozen(revision)
        case .lossyRollback, .lossyFailover: .sealed
        case .look, .watch: .ended
        }
    }

    // MARK: Answers

    /// Returns the time after which the call is repeated; nil if its part is done.
    private mutating func judge(_ answer: CutOverCall.Answer, at time: Duration) throws(MigrationFailure) -> Duration? {
        switch (parts.first, answer) {
        case (.findSource, .cluster(let source)): nextCluster = source
        case (.findDestination, .cluster(let destination)):
            nextCluster = destination
            usedPause = freezeAge.map { max(.zero, $0 + time) } ?? .zero
            deadline = time + maxPause - usedPause
        case (.excludeOtherFreeze, .otherFreeze(let objection)): if let objection { throw objection }
        case (.readAlarm, .alarm(let isActive)): hadAlarm = isActive
        case (.findGateways, .gateways(let all)): try choose(among: all)
        case (.prepare, .votes(let votes)): try ballot.requirePrepared(votes)
        case (.awaitSmallLag, .progress(let progress)): return try awaitSmallLag(progress, waited: time - partStart)
        case (.awaitRest, .revision(let present)): return try awaitRest(at: present, time)
        case (.awaitRest, .progress(let progress)): return try awaitRest(at: try lastChange(in: progress), time)
        case (.hold, .votes) where !needsAllVotes, (.seal, .votes) where !needsAllVotes:
            deadline = time + Self.failoverPatience
        // The destination of a rollback may be broken, so its writes under way are waited for, but not required.
        case (.hold, .votes(let votes)): try ballot.requireHeld(votes, isDrained: purpose != .lossyRollback)
        case (.confirmRecord, .record(let stored)): try migration.requireFreezeWanted(by: stored)
        case (.raiseAlarm, .raised(let request)): pauseStart = min(request, holdStart ?? request)
        case (.readRevision, .revision(let present)): revision = present
        case (.catchUp, .progress(let progress)): return try catchUp(from: progress?.applied, to: revision, at: time)
        case (.pad, .revision(let reached)): padded = reached
        case (.compare, .proof(let found)): take(found)
        case (.seal, .votes(let votes)): try ballot.requireSealed(votes)
        case (.check, .revision(let present)) where hasSelection: checked = present
        case (.check, .revision(let present)): try requireUnchanged(present)
        case (.checkSelection, .progress(let progress)): return try checkSelection(by: progress, at: time)
        case (.takeVerification, .done), (.approach, .done), (.liftCopiedAlarm, .done), (.endWatches, .done),
            (.liftAlarm, .done), (.release, .done), (.releaseFormer, .done):
            break
        default: preconditionFailure("the answer does not belong to the call of the cut-over")
        }
        return nil
    }

    /// The attempt is stored, so these gateways get no new instances.
    private mutating func choose(among all: [EtcdGateway]) throws(MigrationFailure) {
        let gateways: [EtcdGateway] = GatewayHandover.moving(migration, among: all)
        if needsAllVotes, migration.status.phase != .completed,
            let objection = GatewayHandover.objection(migration, gateways)
        {
            throw objection
        }
        ballot = GatewayBallot(gateways, id: ballot.id)
    }

    /// Waits for a moment when the destination is nearly up to date, because clients cannot write while it catches up.
    private func awaitSmallLag(_ progress: MigrationProgress?, waited: Duration) throws(MigrationFailure) -> Duration? {
        let lag: Duration = progress?.lag ?? .zero
        if progress?.isFollowing == true, lag <= MigrationPlan.lag(after: waited) { return nil }
        let limit: Duration = min(.seconds(10), maxPause / 3)
        guard waited < limit else {
            throw MigrationFailure(
                "DestinationBehind",
                "the destination stayed \(lag.readableText) behind the source for \(limit.goText); the "
                    + "source was not frozen", .again)
        }
        return .milliseconds(2)
    }

    /// Waits until the moved keys have not changed for a while, which shows that a person has stopped their writers.
    private mutating func awaitRest(at present: Int64, _ time: Duration) throws(MigrationFailure) -> Duration? {
        let needed: Duration = MigrationPlan.rest(within: maxPause)
        var seen: SourceRest = rest ?? SourceRest(first: present, last: present, since: time)
        if present != seen.last { seen = SourceRest(first: seen.first, last: present, since: time) }
        guard rest == nil || seen.since + needed < deadline else {
            let problem: String =
                hasSelection
                ? "the selection still changes, last by revision \(present) of the source; stop all writers of the "
                    + "selected keys, and wait until the leases of these keys have expired"
                : "the source still changes: it went from revision \(seen.first) to \(present); stop all its writers, "
                    + "and wait until its leases have expired"
            throw MigrationFailure(
                "WritersActive", "\(problem). The cut-over needs \(needed.goText) without any change", .again)
        }
        rest = seen
        return time - seen.since < needed ? .milliseconds(200) : nil
    }

    private func catchUp(
        from applied: Int64?, to revision: Int64, at time: Duration
    ) throws(MigrationFailure) -> Duration? {
        if let applied, applied >= revision { return nil }
        guard time < deadline else {
            throw MigrationFailure(
                "CutOverTooLong",
                "the destination reached revision \(applied ?? 0) of \(revision) before the time limit of the freeze "
                    + "(spec.cutover.maxPause)", .again)
        }
        // Clients cannot write meanwhile.
        return .milliseconds(1)
    }

    private mutating func take(_ found: MigrationProof) {
        proof = found
        guard !MigrationPlan.allows(found, spec) else { return }
        // A difference would block further attempts, but one from a key that has just changed is no fault.
        let mayChange: Bool = spec.cutover.freeze == .gateway || hasSelection
        parts = mayChange ? [.compare, .check, .checkSelection, .refuse] : [.compare, .refuse]
    }

    private func lastChange(in progress: MigrationProgress?) throws(MigrationFailure) -> Int64 {
        guard let progress, progress.isFollowing, let last = progress.lastChange else {
            throw MigrationFailure("NotFollowing", "the destination does not follow now", .again)
        }
        return last
    }

    /// Requires that no selected key has changed from the rest, or else from the freeze, until the last check.
    private func checkSelection(
        by progress: MigrationProgress?, at time: Duration
    ) throws(MigrationFailure) -> Duration? {
        let quiet: Int64 = rest?.last ?? revision
        guard try lastChange(in: progress) <= quiet else {
            throw MigrationFailure(
                "WritersActive",
                "a selected key changed after revision \(quiet) of the source, during the cut-over; stop all writers of "
                    + "the selected keys", .again)
        }
        return try catchUp(from: progress?.applied, to: checked, at: time)
    }

    private func requireUnchanged(_ present: Int64) throws(MigrationFailure) {
        guard present != revision else { return }
        let cause: String =
            spec.cutover.freeze == .gateway
            ? "while its gateways held all writes: a lease expired, or a client writes directly to the members; connect "
                + "all clients to a gateway"
            : "although it should be frozen; stop its writers"
        throw MigrationFailure(
            "WritersActive", "the source changed from revision \(revision) to \(present) \(cause)", .again)
    }
}

/// The revisions that the moved keys had while their writers should be stopped, and since when they have the last one.
private struct SourceRest {
    let first: Int64
    let last: Int64
    let since: Duration
}

extension EtcdMigration {
    /// Requires that the record which is stored now still asks for the freeze of this one.
    ///
    /// If this controller was suspended, another one may have ended or completed the cut-over since.
    package func requireFreezeWanted(by stored: EtcdMigration?) throws(MigrationFailure) {
        guard let stored, stored.metadata.uid == metadata.uid, stored.metadata.deletionTimestamp == nil,
            stored.status.phase == status.phase, stored.wantsFreeze,
            stored.status.cutoverFailures == status.cutoverFailures
        else {
            throw MigrationFailure(
                "CutOverEnded", "the cut-over was ended by another controller; the source was not frozen", .again)
        }
    }
}
