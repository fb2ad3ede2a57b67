import Model

/// Derives the conditions of a migration from its status.
enum MigrationConditions {
    /// Sets the conditions from the status.
    ///
    /// `failure` says why the replication has been waiting for some time.
    static func set(
        in migration: inout EtcdMigration, failure: String? = nil,
        destination: MigrationFacts.DestinationState = .serving, at now: Timestamp
    ) {
        let generation = migration.metadata.generation
        let cutover: MigrationCutover = migration.pursued.spec.cutover
        if migration.status.phase.isOver || cutover.mode == .never || cutover.mode == .manual && !cutover.approved {
            migration.status.conditions.removeAll { $0.type == .cutOver }
        }
        for condition in conditions(of: migration, failure: failure, destination: destination) {
            migration.status.conditions.set(condition, at: now, generation: generation)
        }
    }

    /// The conditions that follow from the status.
    static func conditions(
        of migration: EtcdMigration, failure: String? = nil, destination: MigrationFacts.DestinationState = .serving
    ) -> [Condition] {
        let status: EtcdMigrationStatus = migration.status
        let others: [Condition] = [
            synced(migration, failure), proven(status), frozen(migration), MigrationRefill.condition(status),
            WayBackFigures.condition(status), RollbackFigures.condition(of: migration, destination),
        ].compactMap { $0 }
        let ready: Condition? = MigrationReadiness.condition(of: migration, others, destination, failure: failure)
        return (ready.map { [$0] } ?? []) + others
    }

    /// How long a destination may be behind before it counts as not synced, however few revisions it lacks.
    static let longestLag = Duration.seconds(10)

    private static func synced(_ migration: EtcdMigration, _ failure: String?) -> Condition {
        let status = migration.status
        guard !status.phase.isOver else {
            if status.hasFailedOver, migration.isSourceFrozen, let late = status.lateWrites {
                let rollback = migration.metadata.command("migrate rollback \(migration.metadata.name) --yes")
                return Condition(
                    .synced, .false, reason: "WritesAfterCutover",
                    message:
                        "the source answers again and is frozen at revision \(late.revision); the destination has its "
                        + "changes up to revision \(status.applied ?? 0); to use the source again, run \(rollback); "
                        + "otherwise stop the clients of \(migration.spec.sourceRef.name), then delete it and the migration"
                )
            }
            if let late = status.lateWrites, let key = late.conflicts.first, status.phase == .completed {
                return Condition(
                    .synced, .false, reason: "LateWritesConflict",
                    message:
                        "clients changed or deleted \(late.conflictCount.counted("key")) at the source after the cut-over, and the "
                        + "destination differs, such as \(key); write the right value to both clusters, or delete the "
                        + "key from both; if you have cleaned up the source, delete the migration")
            }
            return Condition(.synced, .unknown, reason: "NotFollowing", message: "the migration has ended")
        }
        // A source that was recovered has another cluster ID, and so another history too.
        let otherHistory: [String] = ["SourceHistoryChanged", MigrationFailure.sourceReplaced]
        if let ready = status.conditions[.ready], status.failures > 0, otherHistory.contains(ready.reason) {
            return Condition(.synced, .false, reason: "SourceHistoryChanged", message: ready.message)
        }
        guard [.replaying, .ready, .cutOver].contains(status.phase) else {
            return Condition(.synced, .unknown, reason: "NotFollowing", message: "the destination does not follow yet")
        }
        guard let lag = status.lagRevisions, status.failures == 0 else {
            let least = status.applied.map { (status.sourceRevision ?? 0) - $0 } ?? 0
            guard least > 0, status.failures > 0 || failure != nil else {
                return Condition(
                    .synced, .unknown, reason: "NotFollowing",
                    message: failure ?? "the destination does not follow now, so its lag is unknown")
            }
            let time = status.sourceTime.map { ", seen at \($0)" } ?? ""
            return Condition(
                .synced, .false, reason: "Behind",
                message: "at least \(least.counted("revision")) behind\(time): \(failure ?? status.message)")
        }
        if lag > 0, let time = status.lag, time > longestLag {
            return Condition(
                .synced, .false, reason: "Behind",
                message:
                    "\(lag.counted("revision")) behind for more than \(longestLag.goText)\(failure.map { ": \($0)" } ?? "")"
            )
        }
        guard lag <= migration.spec.cutover.maxLag else {
            return Condition(.synced, .false, reason: "Behind", message: "\(lag.counted("revision")) behind")
        }
        // Without answers, changes of the source and of the destination are unknown.
        if let failure { return Condition(.synced, .unknown, reason: "NotFollowing", message: failure) }
        return Condition(.synced, .true, reason: "CaughtUp", message: "\(lag.counted("revision")) behind")
    }

    private static func proven(_ status: EtcdMigrationStatus) -> Condition {
        guard let proof = status.proof else {
            return Condition(
                .proven, .unknown, reason: "NotCompared", message: "source and destination were not compared yet")
        }
        return switch proof.verdict {
        case .equal: Condition(.proven, .true, reason: "Equal", message: proof.message)
        case .different: Condition(.proven, .false, reason: "Different", message: proof.message)
        case .unknown: Condition(.proven, .unknown, reason: "NotCompared", message: proof.message)
        }
    }

    private static func frozen(_ migration: EtcdMigration) -> Condition {
        let status = migration.status
        if status.hasFailedOver, !migration.isSourceFrozen, let late = status.lateWrites {
            return Condition(
                .sourceFrozen, .false, reason: "WritesAfterCutover",
                message:
                    "the source answers again and is at revision \(late.revision); the destination has its changes up to "
                    + "revision \(status.applied ?? 0); stop the clients of \(migration.spec.sourceRef.name), then "
                    + "delete the migration")
        }
        if status.phase == .completed, migration.isSourceFrozen, let frozen = migration.commonRevision,
            let now = status.sourceRevision, now > frozen
        {
            let cause = "a client wrote or a lease expired while the source was not frozen"
            let remedy = migration.spec.wayBack ? "spec.wayBack to false and " : ""
            return Condition(
                .sourceFrozen, .false, reason: "WritesAfterCutover",
                message:
                    "\(cause): the source changed from revision \(frozen) to \(now), and the destination does not have "
                    + "these changes; set \(remedy)spec.cutover.source to Released to copy them")
        }
        if migration.isSourceFrozen, status.freezeState == .lifted {
            return Condition(
                .sourceFrozen, .false, reason: "FreezeLifted",
                message:
                    "both clusters accept writes, because the freeze of \(migration.spec.sourceRef.name) was lifted by "
                    + "hand or its data was replaced")
        }
        if migration.isSourceFrozen, status.freezeState == .unknown {
            return Condition(
                .sourceFrozen, .unknown, reason: "SourceSilent", message: "the source does not confirm its freeze")
        }
        return migration.isSourceFrozen
            ? Condition(
                .sourceFrozen, .true, reason: "FrozenByMigration",
                message:
                    "the migration froze the source at \(migration.status.freezeTime.map { "\($0)" } ?? ""); it "
                    + "rejects all writes")
            : Condition(
                .sourceFrozen, .false, reason: "NotFrozen",
                message: status.wayBack.map { $0.isActive && $0.state != .recording } == true
                    ? "the source follows the destination; a write of a client to it ends the way back"
                    : "the migration does not freeze the source")
    }
}

extension Duration {
    /// The duration, rounded up to milliseconds.
    package var wholeMilliseconds: Duration {
        let (seconds, attoseconds) = components
        return .seconds(seconds) + .milliseconds((attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000)
    }
}
