package import Model

/// Judges a migration from its record: whether it fails, is behind, or has different data.
package struct MigrationJudge {
    /// How long a destination may stop following, or a way back recording, as they do while the controller restarts.
    private static let patience: Duration = .seconds(30)
    /// The reasons of the conditions that make a migration critical.
    private static let criticalReasons: Set<String> = [
        "LeasesSplit", "Different", "SourceHistoryChanged", "WritesAfterCutover", "LateWritesConflict",
    ]

    private let migration: EtcdMigration
    private let now: Timestamp

    package init(_ migration: EtcdMigration, at now: Timestamp) {
        self.migration = migration
        self.now = now
    }

    private var metadata: ObjectMeta { migration.metadata }
    private var name: String { migration.metadata.name }
    private var source: String { migration.spec.sourceRef.name }
    private var destination: String { migration.spec.destinationRef.name }
    private var status: EtcdMigrationStatus { migration.status }

    /// The progress, or what delays it.
    package var message: String {
        // While the destination is refilled repeatedly, the phase alone looks like normal progress.
        let steady = status.conditions[.steady]
        var message: String = steady?.status == .false ? steady?.message ?? "" : status.message
        if let trouble = troubleOfWayBack { message = trouble }
        if let leases = status.conditions[.leasesKept], leases.status == .false { message = leases.message }
        if let late = lateWrites { message = late.message }
        if let trouble = troubleAfterEnd { message = trouble }
        if let refusal { message = refusal.message }
        return message
    }

    /// The overall state: different data is critical unless the spec accepts it; a migration that is neither proven nor
    /// failing is unknown.
    package var state: ReportState {
        let isProven = status.proof?.verdict == .equal || migration.hasAcceptedDifferences
        if status.proof?.verdict == .different, !isProven, ![.cancelled, .rolledBack].contains(status.phase) {
            return .critical
        }
        let leases: Condition? = status.conditions[.leasesKept]
        if leases?.reason == "LeasesSplit" { return .critical }
        let synced = status.conditions[.synced]
        if synced?.status == .false, synced?.reason == "SourceHistoryChanged" { return .critical }
        if let late = lateWrites, late.reason != "FreezeLifted" { return .critical }
        if status.conditions[.steady]?.status == .false { return .attention }
        if status.conditions[.catchingUp]?.status == .false { return .attention }
        if status.conditions[.cutOver]?.status == .false { return .attention }
        if let ready = status.conditions[.ready], ready.status == .false,
            ["NotFollowing", "DestinationDoesNotStart"].contains(ready.reason)
        {
            return .attention
        }
        switch status.phase {
        case .failed: return .attention
        case .completed where lateWrites != nil: return .attention
        case _ where troubleAfterEnd != nil || refusal != nil: return .attention
        case .completed where troubleOfWayBack != nil: return .attention
        case .completed, .cancelled, .rolledBack: return leases?.status == .false ? .attention : .ok
        case .ready where synced?.status == .true && isProven: return .ok
        // After the first comparison, a destination that is far behind is a problem and not the normal start.
        case .replaying where status.proof != nil && synced?.status == .false,
            .ready where synced?.status == .false:
            return .attention
        case .preflight, .seeding, .replaying, .ready, .opening, .cutOver:
            return status.failures > 0 || status.cutoverFailures > 0 ? .attention : .unknown
        }
    }

    /// Why a rollback would not keep all writes now; nil if it would, or if the time for a rollback is over.
    private var troubleOfWayBack: String? {
        let isOver: Bool = migration.spec.goal != .rolledBack && migration.wayBackEnds.map { now > $0 } ?? false
        guard status.phase == .completed, !isOver, let wayBack = status.wayBack else { return nil }
        switch wayBack.state {
        case .broken: return "the way back is broken: \(wayBack.message)"
        case .notInStep: return "the way back is not in step: \(wayBack.message)"
        case .recording:
            guard let condition = status.conditions[.wayBack], condition.status == .false,
                let since = condition.lastTransitionTime, now - since > Self.patience
            else { return nil }
            return "the way back does not record: \(condition.message)"
        case .waiting, .inStep, .returning, .returned, .ended: return nil
        }
    }

    /// The condition Ready if a cut-over or a rollback waits until a person accepts its risks.
    private var refusal: Condition? {
        status.conditions[.ready].flatMap {
            $0.status == .false && ["RisksNotAccepted", "RollbackRefused"].contains($0.reason) ? $0 : nil
        }
    }

    /// The condition that says that the source takes or has writes which the destination lacks; nil if there is none.
    private var lateWrites: Condition? {
        status.phase == .completed ? status.conditions.twoWritableEnds.first : nil
    }

    /// What is wrong with the destination after the move or after a rollback; nil if nothing is.
    private var troubleAfterEnd: String? {
        if status.phase == .completed, let ready = status.conditions[.ready], lateWrites == nil {
            let isStranded: Bool = ready.reason == "DestinationGone" && status.freezeTime != nil
            let lacksSource: Bool = status.rollback.map { $0.freezeState == .pending && !$0.message.isEmpty } ?? false
            let isHeldUp: Bool =
                ready.reason == "RollingBack"
                && (status.failures > 0 || status.nextCutoverTime != nil || lacksSource)
            return isStranded || isHeldUp ? ready.message : nil
        }
        guard status.phase == .rolledBack, let rollback = status.rollback,
            let freeze = status.conditions[.destinationFrozen], freeze.reason != "DestinationGone"
        else { return nil }
        let keys: String?
        if let newer = rollback.newerKeys {
            keys = newer.count > 0 ? status.proof?.message : nil
        } else {
            keys = "the keys that only \(destination) has are not counted yet"
        }
        guard freeze.status != .true else { return keys.map { "after the rollback, \($0)" } }
        return "after the rollback, " + freeze.message + (keys.map { "; \($0)" } ?? "")
    }

    /// Whether the retired source has taken writes, and nothing worse has happened.
    package var hasLateWrites: Bool {
        lateWrites?.reason == "WritesAfterCutover"
            && status.conditions[.leasesKept]?.reason != "LeasesSplit"
    }

    /// The finding; nil if the migration has no problem.
    package var finding: Finding? {
        let state: ReportState = state
        guard state == .critical || state == .attention || stall != nil else { return nil }
        var remedy: Remedy = "Run \(metadata.command("describe em \(name)")) to see its conditions and events."
        if status.phase == .failed {
            remedy += " If you do not need the migration any more, run \(metadata.command("delete em \(name)"))."
        }
        let losing: Condition? = status.conditions[.catchingUp].flatMap { $0.status == .false ? $0 : nil }
        if losing != nil, state != .critical { remedy = catchUpRemedy }
        if state != .critical, startFailure != nil { remedy = startRemedy }
        if state != .critical, troubleOfWayBack != nil { remedy = remedyForWayBack }
        if state != .critical, let own = remedyForRefusal ?? remedyAfterEnd { remedy = own }
        if let own = remedyForOtherHistory { remedy = own }
        return Finding(
            .migrationProblem, state == .critical ? .critical : .warning,
            "migration \(name) to \(destination): \(trouble)", remedy: remedy,
            since: (stall ?? losing)?.lastTransitionTime)
    }

    /// The ways to remove or to accept what a cut-over or a rollback waits for; nil if it waits for no person.
    private var remedyForRefusal: Remedy? {
        guard let refusal else { return nil }
        guard refusal.reason == "RisksNotAccepted" else {
            return
                "To keep the writes, set spec.goal to Migrated; you can then migrate \(destination) to a new cluster. "
                + "To roll back without them, \(Remedy(stored: migration.acceptance(of: [.lostWrites])))."
        }
        let risks: [MigrationRisk] = migration.openRisks
        guard !risks.isEmpty else { return nil }
        var remedy: Remedy = Remedy()
        for risk in risks { remedy += "To remove the risk \(risk.type.rawValue): \(Remedy(stored: risk.remedy)). " }
        return remedy + "To continue anyway, \(Remedy(stored: migration.acceptance(of: risks.map(\.type))))."
    }

    private var remedyForWayBack: Remedy {
        guard status.wayBack?.state == .broken else {
            return "Remove the cause that the message names. The way back then continues by itself; "
                + "\(metadata.command("describe em \(name)")) shows its state."
        }
        return
            "\(destination) is not affected. To leave it with all writes, migrate it to a new "
            + "cluster. If you need no rollback, run \(metadata.command("delete em \(name)"))."
    }

    /// The remedy for a rollback that leaves keys or clients behind, and for a lifted freeze; nil for other problems.
    private var remedyAfterEnd: Remedy? {
        if status.conditions[.sourceFrozen]?.reason == "FreezeLifted" {
            var remedy: Remedy = "Connect all clients to \(destination). The controller freezes \(source) again."
            remedy += " To return to \(source) instead, run \(metadata.command("migrate rollback \(name)"))."
            remedy += " To keep both clusters in use, run \(migration.sourceRelease)."
            return remedy
        }
        guard status.phase == .rolledBack, troubleAfterEnd != nil else { return nil }
        var remedy: Remedy = "Connect all clients of the moved keys to \(source)."
        if status.retiredCluster == destination {
            var retired: ObjectMeta = metadata
            retired.name = destination
            remedy += " Then run \(metadata.command("delete em \(name)")); \(destination) stays retired."
            let release: ShellCommand = ClusterRetirement.releaseCommand(for: retired, successor: source)
            return remedy + " To reach the keys that only it has, release it with \(release)."
        }
        remedy += " Copy the keys that you need from \(destination)."
        remedy += " Then run \(metadata.command("delete em \(name)"))."
        if migration.isDestinationFrozen { remedy += " That also lifts the freeze of \(destination)." }
        return remedy
    }

    /// The remedy if the source has lost the history that the destination copied; nil for other problems.
    private var remedyForOtherHistory: Remedy? {
        let hasOtherHistory: Bool = status.conditions[.synced]?.reason == "SourceHistoryChanged"
        guard hasOtherHistory, migration.spec.reverses == nil, migration.spec.goal == .migrated else { return nil }
        var remedy: Remedy = "\(destination) may have the only copy of writes that \(source) has lost."
        remedy += " To open \(destination) for clients, run \(metadata.command("migrate failover \(name)"))."
        remedy += " If you do not need these writes, run \(metadata.command("delete em \(name)")), delete "
        remedy += "\(destination), and create the migration again."
        return remedy
    }

    private var catchUpRemedy: Remedy {
        var remedy: Remedy = "Reduce the writes to \(source) below the rate that \(destination) applies."
        remedy += " Or give \(destination) faster disks, or a faster connection to the controller."
        remedy += " Then run \(metadata.command("migrate watch \(name)")) to see the time left."
        return remedy
    }

    private var startRemedy: Remedy {
        var remedy: Remedy = "If etcd rejects a flag, run \(metadata.command("edit ec \(destination)")) and "
        remedy += "correct spec.args. Otherwise remove the cause that the message names."
        remedy += " The migration then continues by itself."
        return remedy
    }

    /// The condition that says why the members of the destination do not start; nil if there is none.
    private var startFailure: Condition? {
        status.conditions[.ready].flatMap { $0.reason == "DestinationDoesNotStart" ? $0 : nil }
    }

    /// The condition Synced if the destination had caught up, and its lag has been unknown for too long.
    private var stall: Condition? {
        guard status.phase == .ready || status.phase == .replaying && status.proof != nil,
            let synced = status.conditions[.synced], synced.status == .unknown, let since = synced.lastTransitionTime,
            now - since >= Self.patience
        else { return nil }
        return synced
    }

    /// The worst condition that is not met, or else ``message``.
    private var trouble: String {
        let conditions = status.conditions
        let types: [ConditionType] = [
            .leasesKept, .proven, .catchingUp, .synced, .sourceFrozen, .steady, .wayBack, .cutOver,
        ]
        let unmet: [Condition] = types.compactMap { type in
            // A source that accepts writes is no problem by itself.
            guard let condition = conditions[type], condition.status == .false, condition.reason != "NotFrozen",
                type != .proven || !migration.hasAcceptedDifferences
            else { return nil }
            return condition
        }
        if state != .critical, let failure = startFailure { return failure.message }
        if let critical = unmet.first(where: { Self.criticalReasons.contains($0.reason) }), state == .critical {
            return critical.message
        }
        if let refusal { return refusal.message }
        if let troubleAfterEnd { return troubleAfterEnd }
        if let late = unmet.twoWritableEnds.first { return late.message }
        if let troubleOfWayBack { return troubleOfWayBack }
        if let first = unmet.first { return first.message }
        if let stall { return "\(destination) does not get the changes of \(source): \(stall.message)" }
        let failures = status.phase.isOver ? 0 : status.cutoverFailures
        return failures > 0 ? "failed cut-overs: \(failures); \(message)" : message
    }
}

extension EtcdMigration {
    /// Whether the last comparison found differences, all of which the spec accepts.
    package var hasAcceptedDifferences: Bool {
        status.proof.map { spec.accepts($0) } ?? false
    }
}
