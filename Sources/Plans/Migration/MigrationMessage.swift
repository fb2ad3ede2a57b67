import Model

/// Makes the messages of a migration from the fields of its record.
enum MigrationMessage {
    /// The message after a pass; `news` is that of its decision, and is empty if the decision has none.
    static func text(of migration: EtcdMigration, saying news: String, after former: String) -> String {
        guard news.isEmpty else { return news + failoverAdvice(migration) }
        let status: EtcdMigrationStatus = migration.status
        guard status.phase == .completed, status.failures == 0, status.nextCutoverTime == nil else { return former }
        return status.hasFailedOver ? ofFailover(migration) : ofCutOver(migration)
    }

    static func ofCutOver(_ migration: EtcdMigration) -> String {
        let status: EtcdMigrationStatus = migration.status
        let first: Int64 = status.proof?.destinationRevision ?? status.frozenRevision ?? 0
        let proven: String = status.proof?.verdict == .equal ? "equal to the source" : "with accepted differences"
        let verb: String = status.gateways?.isSwitched == true ? "held" : "stopped"
        let pause: String = status.pause.map { "; writes were \(verb) for \($0.readableText)" } ?? ""
        return "\(migration.spec.destinationRef.name) serves from revision \(first) on, \(proven)\(pause)"
            + source(of: migration)
    }

    static func ofFailover(_ migration: EtcdMigration) -> String {
        let loss: FailoverLoss = FailoverLoss(migration.status, keeping: migration.status.applied ?? 0)
        return "failed over to \(migration.spec.destinationRef.name) at \(loss.keptRevision(of: migration.spec)); "
            + loss.text(loss.seen > loss.kept ? "are missing" : "may be missing") + keptChanges(of: migration)
    }

    /// Why a rollback does not begin, and what makes it begin.
    static func ofRefusal(_ migration: EtcdMigration) -> String {
        let spec: EtcdMigrationSpec = migration.spec
        let loss: MigrationRollbackLoss? = migration.status.rollbackLoss
        let count: String =
            loss?.writes.map { $0.counted("write") } ?? "an unknown number of writes"
        let cause: String = loss.map { $0.cause.isEmpty ? "" : " (\($0.cause))" } ?? ""
        let why: String = migration.status.wayBack.map { "the way back has ended: \($0.message); " } ?? ""
        let other: String =
            spec.selection.isEmpty || spec.method == .v2ToV3
            ? "migrate \(spec.destinationRef.name) to a new cluster"
            : "remove the moved keys from \(spec.sourceRef.name), and migrate them back"
        return "\(why)the rollback would lose \(count) to \(spec.destinationRef.name)\(cause), which keeps serving. To "
            + "keep them, leave the goal at Migrated, and \(other). To lose them, "
            + migration.acceptance(of: [.lostWrites])
    }

    /// The end of the message of a migration whose recorded changes are kept; empty if they are not needed.
    static func keptChanges(of migration: EtcdMigration) -> String {
        let left: Int64 = migration.unappliedChanges
        guard left > 0 else { return "" }
        let place: String =
            migration.status.recordedElsewhere == nil
            ? "controller's disk until some days after" : "disk of a former leader until"
        return "; \(left.counted("recorded change is", "recorded changes are")) not in "
            + "\(migration.spec.destinationRef.name), and stay on the \(place) this migration is deleted"
    }

    private static func source(of migration: EtcdMigration) -> String {
        if migration.hasRetiredSource { return "; \(migration.spec.sourceRef.name) is retired" }
        guard migration.status.freezeTime == nil else { return "" }
        return migration.spec.method == .v2ToV3 ? "" : "; the source accepts writes"
    }

    /// The way out of a failover whose cut-over is held up; empty for any other state.
    private static func failoverAdvice(_ migration: EtcdMigration) -> String {
        let status: EtcdMigrationStatus = migration.status
        guard migration.failsOverByCutOver, !status.phase.isOver else { return "" }
        let isHeldUp: Bool =
            status.failures > 0 || status.conditions[.cutOver] != nil || status.proof?.verdict != .equal
            || status.conditions[.synced]?.status == .false
        let command: ShellCommand =
            migration.metadata.command("migrate failover \(migration.metadata.name) --lose-writes")
        return isHeldUp ? "; to fail over without the newest writes, run \(command)" : ""
    }
}
