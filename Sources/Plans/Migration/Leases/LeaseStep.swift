import Model

/// The part of a migration's step that runs the job of its ``LeaseLedger``, and stores its figures.
enum LeaseStep {
    /// How long the holders of that many leases may take to arrive; each login costs etcd a password hash.
    static func arrivalTime(leases: Int64, hasUsers: Bool) -> Duration {
        leases == 0 ? .zero : min(.seconds(300), .seconds(30) + .milliseconds(hasUsers ? 250 * leases : 0))
    }

    /// Stores the move that belongs to the end of a migration; call it before the phase changes.
    static func note(end phase: MigrationPhase, in migration: inout EtcdMigration) {
        let (source, destination): (String, String) = (
            migration.spec.sourceRef.name, migration.spec.destinationRef.name
        )
        // No client of a v2 store knows the leases that its keys get.
        guard migration.spec.method != .v2ToV3,
            phase == .completed || phase == .rolledBack && migration.makesPlainRollback
        else { return close(&migration.status) }
        var leases: MigrationLeases = MigrationLeases()
        (leases.from, leases.to) = phase == .completed ? (source, destination) : (destination, source)
        leases.ended = migration.status.leases?.ended ?? 0
        migration.status.leases = leases
    }

    /// Starts or stops the job and stores its figures; returns `outcome`, or an earlier time for the next pass.
    static func follow(_ draft: inout MigrationStep, after outcome: Outcome) -> Outcome {
        if isOver(draft) { close(&draft.status) }
        // The job logs in during the cut-over, before all clients do.
        let isNear: Bool = draft.status.phase == .cutOver && draft.spec.method != .v2ToV3
        draft.keep(.bridgeLeases, running: draft.status.leases != nil || isNear)
        guard let leases = update(&draft) else { return outcome }
        let isArriving: Bool = leases.arrivalEnd.map { draft.now <= $0 } ?? true
        let pause: Duration =
            isArriving || draft.facts.leases == nil
            ? .seconds(2) : leases.carried == 0 ? MigrationStep.watchInterval : .seconds(5)
        if case .again(let delay, _) = outcome, delay <= pause { return outcome }
        return .again(after: pause, because: "the leases are counted")
    }

    /// Lets a deletion wait for the holders of leases; nil if it need not.
    static func beforeDeletion(_ draft: inout MigrationStep) -> Outcome? {
        guard let leases = draft.status.leases else { return nil }
        let (metadata, report): (ObjectMeta, LeaseReport?) = (draft.step.record.metadata, report(draft))
        guard !draft.step.record.isAbandoned, !isOver(draft), report?.isNeeded != false
        else {
            if let carried = report?.carried, carried > 0 {
                draft.step.warning(
                    "LeasesLeft",
                    "\(carried.counted("lease is", "leases are")) not carried any more; they end unless their holders renew them at \(leases.to)"
                )
            }
            close(&draft.status)
            draft.forget([.bridgeLeases])
            return nil
        }
        if let renewed = report?.renewed, renewed > 0 {
            let command: ShellCommand = metadata.command(
                "annotate em \(metadata.name) \(EtcdMigration.abandonedSource)=true")
            let message: String =
                "\(stragglers(renewed, leases)). To give up their locks, run \(command)"
            if draft.status.message != message { draft.step.warning("DeletionBlocked", message) }
            draft.status.message = message
        } else if report?.carried != nil {
            draft.status.message = "the deletion waits until the holders of leases have had time to reach \(leases.to)"
        }
        return follow(&draft, after: .again(after: MigrationStep.pollInterval, because: "leases are carried"))
    }

    /// Whether the serving cluster is deleted, the way back has taken over, or nothing can stay behind any more.
    private static func isOver(_ draft: MigrationStep) -> Bool {
        guard let leases = draft.status.leases else { return false }
        let (facts, isBack): (MigrationFacts, Bool) = (draft.facts, draft.status.phase == .rolledBack)
        let (hasFormer, hasServing): (Bool, Bool) =
            isBack ? (facts.hasDestination, facts.hasSource) : (facts.hasSource, facts.hasDestination)
        let hasArrived: Bool = leases.arrivalEnd.map { $0 < draft.now } ?? false
        let isStopped: Bool = (isBack ? facts.destinationRetirement : facts.sourceRetirement)?.state == .stopped
        return !hasServing || draft.step.record.hasReturned(by: facts.partner)
            || hasArrived && (!hasFormer || isStopped || draft.status.removedKeys != nil && leases.carried == 0)
    }

    /// Only the finding about ended leases stays.
    private static func close(_ status: inout EtcdMigrationStatus) {
        status.leases = nil
        status.conditions.removeAll { $0.type == .leasesKept && $0.reason != "LeasesEnded" }
    }

    private static func report(_ draft: MigrationStep) -> LeaseReport? {
        draft.facts.leases.flatMap { $0.serving == draft.status.leases?.to ? $0 : nil }
    }

    private static func update(_ draft: inout MigrationStep) -> MigrationLeases? {
        guard var leases = draft.status.leases else { return nil }
        let (report, now): (LeaseReport?, Timestamp) = (report(draft), draft.now)
        let isOpen: Bool =
            [nil, .succeeded, .failed].contains(draft.facts.restore?.phase) && !draft.status.isSwitchingGateways
        if leases.arrivalEnd == nil, isOpen, let moved = report?.moved {
            leases.arrivalEnd = (now + arrivalTime(leases: moved, hasUsers: draft.facts.hasUsers)).wholeSeconds
        }
        // A job that starts carries nothing if the last one had finished.
        leases.carried = report?.carried ?? (leases.carried == 0 ? 0 : nil)
        leases.renewedAtSource = report?.renewed
        if let report, report.renewed != nil { leases.renewedIDs = report.renewedIDs.map { String($0, radix: 16) } }
        let hasNews: Bool = report?.ended ?? 0 > leases.ended
        leases.ended = max(leases.ended, report?.ended ?? 0)
        let condition: Condition = condition(leases, report, at: now)
        if hasNews { draft.step.warning("LeasesEnded", condition.message) }
        draft.status.leases = leases
        draft.set(condition)
        return leases
    }

    static func condition(_ leases: MigrationLeases, _ report: LeaseReport?, at now: Timestamp) -> Condition {
        if let split = report?.split, split > 0 {
            return Condition(
                .leasesKept, .false, reason: "LeasesSplit",
                message:
                    "clients renew \(split.counted("lease")) at \(leases.from) that ended at \(leases.to), so a lock can have "
                    + "two holders; restart these clients with the endpoints of \(leases.to)")
        }
        if leases.ended > 0 {
            return Condition(
                .leasesKept, .false, reason: "LeasesEnded",
                message:
                    "the move has ended \(leases.ended.counted("lease")), so a lock may have had two holders; check the clients that "
                    + "use locks or elections, then delete the migration")
        }
        if let end = leases.arrivalEnd, now < end, let carried = report?.carried {
            return Condition(
                .leasesKept, .true, reason: "Carried",
                message:
                    "\(carried.counted("lease is", "leases are")) carried until \(end), and while clients renew them at \(leases.from)"
            )
        }
        guard let renewed = leases.renewedAtSource, report?.carried != nil else {
            return Condition(
                .leasesKept, .unknown, reason: "NotCounted",
                message: report?.hearsFormer == false
                    ? "\(leases.from) does not answer; leases that clients renew there end at \(leases.to)"
                    : "the leases are being counted")
        }
        return renewed > 0
            ? Condition(.leasesKept, .false, reason: "RenewedAtSource", message: stragglers(renewed, leases))
            : Condition(
                .leasesKept, .true, reason: "Arrived", message: "no client is seen to renew a lease at \(leases.from)")
    }

    private static func stragglers(_ count: Int64, _ leases: MigrationLeases) -> String {
        "clients still renew \(count.counted("lease")) at \(leases.from), which \(count == 1 ? "lives" : "live") at \(leases.to) only while the controller "
            + "carries them; connect these clients to \(leases.to)"
    }
}
