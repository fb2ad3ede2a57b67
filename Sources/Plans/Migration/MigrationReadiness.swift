import Model

/// Decides the condition Ready of a migration: True if the goal of its spec is reached and its data is not in doubt.
enum MigrationReadiness {
    /// The condition; `others` are the conditions of the same status, and `failure` is why the replication waits.
    static func condition(
        of migration: EtcdMigration, _ others: [Condition], _ destination: MigrationFacts.DestinationState,
        failure: String?
    ) -> Condition? {
        let status: EtcdMigrationStatus = migration.status
        switch status.phase {
        case .completed: return afterCutOver(migration, others, destination)
        case .failed: return waiting(status.phase.rawValue, status.message)
        case .cancelled, .rolledBack:
            if status.freezeTime != nil { return releasing(migration) }
            return switching(status) ?? Condition(.ready, .true, reason: status.phase.rawValue, message: status.message)
        case .preflight, .seeding, .replaying, .ready, .opening, .cutOver:
            // The reason of a failure stays until the phase changes.
            guard status.failures == 0 else { return status.conditions[.ready] }
            return beforeEnd(migration, synced: others[.synced], failure: failure)
        }
    }

    private static func beforeEnd(_ migration: EtcdMigration, synced: Condition?, failure: String?) -> Condition {
        let (spec, status): (EtcdMigrationSpec, EtcdMigrationStatus) = (migration.spec, migration.status)
        guard [.replaying, .ready].contains(status.phase) else { return waiting(status.phase.rawValue, status.message) }
        let isStandby: Bool = spec.cutover.mode == .never && spec.goal == .migrated
        if isStandby, let failure { return waiting("NotFollowing", failure) }
        if let proof = status.proof, proof.verdict == .different, !spec.accepts(proof) {
            return waiting("EndsDiffer", proof.message)
        }
        guard status.phase == .ready else { return waiting(status.phase.rawValue, status.message) }
        if isStandby, let synced {
            return synced.status == .true
                ? Condition(.ready, .true, reason: "Standby", message: status.message)
                : Condition(.ready, synced.status, reason: synced.reason, message: synced.message)
        }
        if spec.goal == .failedOver { return waiting("FailingOver", status.message) }
        if spec.cutover.mode == .manual, !spec.cutover.approved { return waiting("AwaitingApproval", status.message) }
        return waiting(spec.paused ? "Paused" : "CutOverPending", status.message)
    }

    private static func afterCutOver(
        _ migration: EtcdMigration, _ others: [Condition], _ destination: MigrationFacts.DestinationState
    ) -> Condition {
        let (spec, status): (EtcdMigrationSpec, EtcdMigrationStatus) = (migration.spec, migration.status)
        let name: String = spec.destinationRef.name
        if migration.isRollbackRefused { return waiting("RollbackRefused", MigrationMessage.ofRefusal(migration)) }
        if spec.goal == .rolledBack, !migration.openRisks.isEmpty { return RiskStep.condition(of: migration) }
        if spec.goal == .rolledBack { return waiting("RollingBack", rollbackWork(migration, others)) }
        if destination == .gone { return waiting("DestinationGone", "EtcdCluster \(name) was deleted after the move") }
        if let doubt = others.twoWritableEnds.first { return waiting(doubt.reason, doubt.message) }
        if spec.goal == .cancelled {
            let rollback: ShellCommand = migration.metadata.command("migrate rollback \(migration.metadata.name)")
            return waiting("AlreadyCompleted", "the cut-over came before the cancellation; to return, run \(rollback)")
        }
        if destination == .opening { return waiting(MigrationPhase.opening.rawValue, "\(name) does not serve yet") }
        if let switching = switching(status) { return switching }
        if status.freezeTime != nil, AftermathPlan.releasesSource(spec, status) { return releasing(migration) }
        guard spec.cutover.source == .removed, status.removedKeys == nil else {
            return Condition(.ready, .true, reason: "Completed", message: status.message)
        }
        return AftermathPlan.mayRemove(status)
            ? waiting("RemovingKeys", "the moved keys are being removed from \(spec.sourceRef.name)")
            : waiting("NotProven", "no key is removed, because no comparison has shown that \(name) has all of them")
    }

    /// What a rollback waits for.
    private static func rollbackWork(_ migration: EtcdMigration, _ others: [Condition]) -> String {
        let status: EtcdMigrationStatus = migration.status
        if let wayBack = status.wayBack, wayBack.isActive { return wayBack.message }
        if let freeze = others[.destinationFrozen], freeze.status == .unknown { return freeze.message }
        let hasFailed: Bool = status.failures > 0 || status.nextCutoverTime != nil
        return hasFailed ? status.message : "returning to \(migration.spec.sourceRef.name)"
    }

    private static func switching(_ status: EtcdMigrationStatus) -> Condition? {
        if let revision = status.raiseTo {
            return waiting("RaisingRevision", "the revision is raised above \(revision), so that watches end")
        }
        guard let gateways = status.gateways, !gateways.isSwitched else { return nil }
        return waiting("SwitchingGateways", "the gateways are being switched to \(gateways.to)")
    }

    private static func releasing(_ migration: EtcdMigration) -> Condition {
        waiting("ReleasingSource", "the freeze of \(migration.spec.sourceRef.name) is being lifted")
    }

    private static func waiting(_ reason: String, _ message: String) -> Condition {
        Condition(.ready, .false, reason: reason, message: message)
    }
}
