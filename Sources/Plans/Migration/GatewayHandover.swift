package import Model

/// The part of a migration that sends the gateways of one cluster to the other.
///
/// ``CutOver`` holds and seals the instances. The switch is stored with the end of the migration,
/// in `status.gateways`, and made before anything else. A hold is released only after the record shows that its attempt
/// is over, and no later attempt has its name. So a delayed release cannot open an instance that must stay sealed.
///
/// A failover that gives up the source does not wait for instances that do not answer (event `GatewayLate`).
package enum GatewayHandover {
    indirect enum Decision: Equatable {
        case start(MigrationJobID.Kind)
        /// Wait for a job, and keep the message.
        case wait(String)
        /// Store that the records of the gateways are switched.
        case switched(pause: Duration?, late: [String])
        /// Switch again after a delay.
        case repeatSwitch(MigrationFailure)
        /// Store that an attempt to return has failed.
        case revert(MigrationFailure)
        /// Store that the next attempt to return begins.
        case attempt
    }

    /// The gateways that go to the destination, or return from it after a completed migration.
    package static func moving(_ migration: EtcdMigration, among gateways: [EtcdGateway]) -> [EtcdGateway] {
        let spec = migration.spec
        guard spec.movesGateways else { return [] }
        guard migration.status.phase == .completed else {
            return gateways.filter { $0.clusterName == spec.sourceRef.name }
        }
        // The destination of a copy may have gateways of its own.
        let moved = migration.status.gateways?.names ?? []
        return gateways.filter {
            $0.clusterName == spec.destinationRef.name
                && (spec.method.restoresDestination || moved.contains($0.metadata.name))
        }
    }

    /// Why the migration cannot cut over with these gateways of its source; nil if it can.
    package static func objection(_ migration: EtcdMigration, _ gateways: [EtcdGateway]) -> MigrationFailure? {
        let spec = migration.spec
        guard let name = gateways.first?.metadata.name else {
            guard spec.cutover.freeze == .gateway else { return nil }
            return MigrationFailure(
                "GatewayMissing",
                "spec.cutover.freeze: EtcdCluster \"\(spec.sourceRef.name)\" has no gateway that could hold writes; "
                    + "create one, and connect all clients to it", .again)
        }
        guard spec.method == .copy, !spec.padRevisions else { return nil }
        return MigrationFailure(
            "RevisionsNotPadded",
            "spec.padRevisions: method Copy changes the revisions, and clients of gateway \(name) must not see lower "
                + "ones; create the migration again with --pad-revisions", .again)
    }

    /// Why the gateways cannot move to this cluster: one would begin to require TLS, which its user has not accepted.
    package static func objection(to next: EtcdCluster, _ gateways: [EtcdGateway]) -> MigrationFailure? {
        let name = next.metadata.name
        let plain = gateways.first { gateway in
            gateway.status.endpoints.contains { $0.hasPrefix("http://") } && gateway.followsTLS(of: next)
                && gateway.metadata.annotations[EtcdGateway.acceptedAuthority] != name
        }
        guard let plain, !next.gatewayMembers.isEmpty else { return nil }
        return MigrationFailure(
            "GatewayWithoutTLS",
            "clients of gateway \(plain.metadata.name) connect without TLS, but \(name) has TLS, so the cut-over would "
                + "lock them out; turn TLS on at \(plain.clusterName) first, or migrate to a new destination with --without tls. To turn it on with the cut-over, run "
                + "\(plain.acceptance(ofAuthorityOf: name))", .again)
    }

    /// Whether a migration may hold or seal the instances of a cluster's gateways, so that none may be added or released.
    package static func isHeld(_ cluster: String, by migrations: [EtcdMigration]) -> Bool {
        migrations.contains {
            $0.holdsGateways && [$0.spec.sourceRef.name, $0.spec.destinationRef.name].contains(cluster)
        }
    }

    /// The hold in a report that no migration needs any more; nil if there is none.
    ///
    /// Read the migrations after the report, and the gateway after the migrations: a switch changes them in this order.
    package static func abandonedHold(
        in report: GatewayReport, of gateway: EtcdGateway, _ migrations: [EtcdMigration]
    ) -> String? {
        // An instance that has missed a switch stays sealed until it has the new cluster.
        guard let hold = report.hold, ![.released, .expired].contains(hold.phase), report.epoch == gateway.route?.epoch,
            !isHeld(gateway.clusterName, by: migrations)
        else { return nil }
        return hold.id
    }

    // MARK: Decisions

    /// The next step of a switch that is stored but not made; nil if there is none, or if it must wait for the cluster.
    static func switching(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision? {
        guard migration.status.isSwitchingGateways else { return nil }
        // The replication revokes leases and reverts users that the source does not have.
        guard facts.following == .none, !facts.isFormerFollowing else { return .endFormer }
        // After a failover, the destination may restart to raise its revision.
        if migration.status.hasFailedOver, migration.spec.goal != .rolledBack, let phase = facts.restore?.phase,
            ![.succeeded, .failed].contains(phase)
        {
            // Meanwhile the source is watched, and frozen if it returns.
            let isDeleted = migration.metadata.deletionTimestamp != nil
            return isDeleted ? .gateways(.wait("the gateways wait until the destination serves")) : nil
        }
        return switch state(of: .switchGateways, migration, facts) {
        case .underway: .gateways(.wait("the gateways are being switched"))
        case .done(.switched(let pause, let late)): .gateways(.switched(pause: pause, late: late))
        case .failed(let failure): .gateways(.repeatSwitch(failure))
        case .none, .done: .gateways(.start(.switchGateways))
        }
    }

    /// The next step to seal the gateways before a rollback without a way back; nil once they are sealed, or without any.
    static func sealing(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp)
        -> MigrationPlan.Decision?
    {
        guard !moving(migration, among: facts.gateways).isEmpty else { return nil }
        if let time = migration.status.nextCutoverTime {
            return switch state(of: .releaseGateways, migration, facts) {
            case .none: .gateways(.start(.releaseGateways))
            case .done where time <= now, .failed where time <= now: .gateways(.attempt)
            case .underway, .done, .failed: .gateways(.wait("the rollback is retried at \(time)"))
            }
        }
        return switch state(of: .sealGateways, migration, facts) {
        case .done(.sealed): nil
        case .underway: .gateways(.wait("the gateways are being stopped"))
        case .failed(let failure): .gateways(.revert(failure))
        case .none, .done: .gateways(.start(.sealGateways))
        }
    }

    private static func job(_ kind: MigrationJobID.Kind, _ migration: EtcdMigration) -> MigrationJobID {
        MigrationJobID(kind, migration.status, isOpen: false)
    }

    private static func state(
        of kind: MigrationJobID.Kind, _ migration: EtcdMigration, _ facts: MigrationFacts
    ) -> MigrationJobState {
        facts.jobs[job(kind, migration)] ?? .none
    }

    // MARK: Steps

    /// Stores the switch that belongs to the end of a migration; call it before the phase changes.
    static func note(end phase: MigrationPhase, in migration: inout EtcdMigration, _ facts: MigrationFacts) {
        let gateways = moving(migration, among: facts.gateways)
        let returns = migration.makesPlainRollback && facts.hasSource
        guard phase == .completed || phase == .rolledBack && returns, !gateways.isEmpty else {
            return
        }
        let (source, destination) = (migration.spec.sourceRef.name, migration.spec.destinationRef.name)
        var change = MigrationGateways()
        change.names = gateways.map(\.metadata.name)
        (change.from, change.to) = phase == .completed ? (source, destination) : (destination, source)
        change.continuesHistory =
            phase == .completed && migration.status.frozenRevision != nil && migration.spec.method.restoresDestination
        (migration.status.gateways, migration.status.nextCutoverTime) = (change, nil)
    }

    /// Changes the record and adds the effects.
    static func take(
        _ decision: Decision, _ step: inout Step<EtcdMigration, MigrationEffect>, at now: Timestamp
    ) -> Outcome {
        let stored = step.record
        switch decision {
        case .start(let kind):
            step.effects.append(.start(job(kind, stored)))
            return .again(after: .milliseconds(200), because: "the job has started")
        case .wait(let why): return .again(after: .milliseconds(500), because: why)
        case .switched(let pause, let late):
            step.effects.append(.forget(job(.switchGateways, stored)))
            noteSwitch(pause: pause ?? (late.isEmpty ? inheritedPause(stored.status, at: now) : nil), late: late, &step)
            return .again(after: .zero, because: "the gateways are switched")
        case .repeatSwitch(let failure):
            step.effects.append(.forget(job(.switchGateways, stored)))
            step.warning(failure.reason, "the gateways are not switched yet: \(failure)")
            return .again(after: .seconds(1), because: failure.description)
        case .revert(let failure):
            step.effects += [.sealGateways, .releaseGateways].map { .forget(job($0, stored)) }
            step.record.status.cutoverFailures += 1
            let pause = Backoff(first: .seconds(5), cap: .seconds(30))
                .delay(afterFailures: step.record.status.cutoverFailures)
            step.record.status.nextCutoverTime = (now + pause).wholeSeconds
            step.record.status.message = "the gateways cannot return to the source yet: \(failure)"
            step.warning(failure.reason, step.record.status.message)
            return .again(after: .zero, because: "the end of the attempt is stored before its hold is released")
        case .attempt:
            step.effects.append(.forget(job(.releaseGateways, stored)))
            step.record.status.nextCutoverTime = nil
            return .again(after: .zero, because: "the attempt is stored before it begins")
        }
    }

    /// The pause of a cut-over that a former controller has decided: its part, and the time since the decision.
    private static func inheritedPause(_ status: EtcdMigrationStatus, at now: Timestamp) -> Duration? {
        guard status.frozenRevision != nil, let pause = status.pause, let end = status.completionTime else {
            return nil
        }
        return pause + (now - end)
    }

    private static func noteSwitch(pause: Duration?, late: [String], _ step: inout Step<EtcdMigration, MigrationEffect>)
    {
        var status = step.record.status
        guard let change = status.gateways else { return }
        status.gateways?.isSwitched = true
        // Writes waited until the instances had the new cluster.
        if status.phase == .completed, let former = status.pause, let pause = pause?.wholeMilliseconds, pause > former {
            status.pause = pause
        }
        step.record.status = status
        step.normal("GatewaysSwitched", change.summary)
        guard !late.isEmpty else { return }
        step.warning(
            "GatewayLate",
            "\(late.joined(separator: ", ")) did not confirm the switch to \(change.to), and will switch after "
                + "answering again"
                + (status.hasFailedOver ? "; until then, clients there can reach \(change.from)" : ""))
    }
}

extension EtcdMigrationStatus {
    /// Whether a switch of gateways is stored, but not made yet.
    package var isSwitchingGateways: Bool { gateways?.isSwitched == false }
}

extension EtcdMigration {
    /// The name of the hold of the present attempt to cut over or to return.
    package var holdID: String { holdID(attempt: status.cutoverFailures) }

    /// The holds that no attempt can need any more, and that may still be in force.
    package var abandonedHolds: [String] {
        let former = status.cutoverFailures > 0 ? [holdID(attempt: status.cutoverFailures - 1)] : []
        return switch status.phase {
        case .completed: spec.goal == .rolledBack ? former : []
        case .rolledBack: []
        case .failed, .cancelled: former + [holdID]
        // A cancellation and a deletion are final.
        default: former + (spec.goal == .cancelled || metadata.deletionTimestamp != nil ? [holdID] : [])
        }
    }

    fileprivate var holdsGateways: Bool {
        guard spec.movesGateways else { return false }
        return switch status.phase {
        case .cutOver: true
        case .completed where makesPlainRollback && status.nextCutoverTime == nil: true
        case .completed, .rolledBack: status.isSwitchingGateways
        // A release before the freeze is lifted would turn waiting writes into errors.
        case .failed, .cancelled, .preflight: status.freezeTime != nil
        default: status.freezeTime != nil || givesUpSource
        }
    }

    /// Whether the next step can depend on the gateways.
    package var dependsOnGateways: Bool {
        guard spec.movesGateways else { return false }
        guard !status.phase.isOver else { return wantsPlainRollback || makesPlainRollback }
        let isApproved: Bool = spec.cutover.mode == .automatic || spec.cutover.approved
        return isApproved || status.phase == .cutOver || spec.goal == .failedOver
    }

    private func holdID(attempt: Int64) -> String {
        "\(status.phase == .completed ? "rollback" : "cut-over")-\(metadata.uid.prefix(8))-\(attempt)"
    }
}
