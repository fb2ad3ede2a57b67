import Model
import Hosts
import Plans

extension RecordRules {
    private static var removal: FieldProblem {
        FieldProblem(
            "spec.cutover.source", .forbidden,
            "can be Removed only after the migration is completed; check that all clients use the destination")
    }

    /// After the rollback window, the changes of the destination are not recorded any more.
    private static func lateRollback(_ new: EtcdMigration, _ old: EtcdMigration, at now: Timestamp) -> FieldProblem? {
        // The same change may extend the window. The status is the stored one, not that of the request.
        var wanted = old
        wanted.spec.rollbackWindow = new.spec.rollbackWindow
        guard let end = wanted.wayBackEnds, now > end else { return nil }
        return FieldProblem(
            "spec.goal", .forbidden,
            "cannot be RolledBack: the rollback window ended at \(end), so the writes to the destination are not "
                + "recorded any more; to roll back nevertheless, increase spec.rollbackWindow (now \(new.spec.rollbackWindow.goText))"
        )
    }

    /// The settings that the record of the destination could not have.
    private static func destinationProblems(_ migration: EtcdMigration) -> [FieldProblem] {
        guard let wish = migration.spec.destination else { return [] }
        var cluster = EtcdCluster()
        cluster.spec.provider = .local
        // The source's values fill the gaps later.
        cluster.spec.version = wish.version ?? "3.4.23"
        cluster.spec.size = wish.size ?? 1
        let problems = cluster.validate().filter { ["spec.version", "spec.size"].contains($0.path) }
        return problems.map {
            FieldProblem(
                $0.path == "spec.version" ? "spec.destination.version" : "spec.destination.size", $0.reason, $0.message)
        }
            + wish.args.keys.sorted().compactMap { flag in
                MemberSpec.reservation(of: flag).map { reason in
                    FieldProblem(
                        FieldPath("spec.destination.args").appending(flag), .forbidden,
                        "cannot be set, because \(reason)")
                }
            }
    }

    /// The changes that the way back does not permit.
    private static func wayBackProblems(_ new: EtcdMigration, _ old: EtcdMigration) -> [FieldProblem] {
        if new.spec.wayBack, !old.spec.wayBack, old.status.phase.isOver, old.status.wayBack?.isActive != true {
            return [
                FieldProblem(
                    "spec.wayBack", .forbidden,
                    "cannot be set, because the changes of the destination are not recorded; to return with all writes, "
                        + "migrate it to a new cluster")
            ]
        }
        var kept = new.spec
        (kept.goal, kept.failoverLosesWrites) = (old.spec.goal, old.spec.failoverLosesWrites)
        guard let name = old.spec.reverses?.name, !old.status.phase.isOver, kept != old.spec else { return [] }
        return [
            FieldProblem(
                "spec", .forbidden,
                "follows EtcdMigration \"\(name)\", except for its goal; change that record, or run "
                    + "\(old.metadata.command("migrate rollback \(name)")) to cut over")
        ]
    }

    static func problems(
        ofMigration new: EtcdMigration, replacing old: EtcdMigration?, at now: Timestamp = .now
    ) -> [FieldProblem] {
        guard let old else {
            var problems: [FieldProblem] = []
            if new.spec.goal != .migrated {
                problems.append(
                    FieldProblem(
                        "spec.goal", .invalid,
                        "must be Migrated in a new record; if the migration has ended, remove its manifest"))
            }
            if new.spec.cutover.source == .removed { problems.append(removal) }
            if new.spec.reverses != nil {
                problems.append(
                    FieldProblem("spec.reverses", .forbidden, "is set only by the controller; use spec.wayBack"))
            }
            return problems + destinationProblems(new)
        }
        var problems = new.spec.destination == old.spec.destination ? [] : destinationProblems(new)
        let fixed: [(FieldPath, Bool)] = [
            ("spec.sourceRef", new.spec.sourceRef != old.spec.sourceRef),
            ("spec.destinationRef", new.spec.destinationRef != old.spec.destinationRef),
            (
                "spec.destination",
                // It may be corrected until the destination is created from it.
                new.spec.destination != old.spec.destination && old.status.phase != .preflight
            ),
            ("spec.reverses", new.spec.reverses != old.spec.reverses),
            ("spec.method", new.spec.method != old.spec.method),
            ("spec.selection", new.spec.selection != old.spec.selection),
            ("spec.hiddenPaths", new.spec.hiddenPaths != old.spec.hiddenPaths),
            ("spec.conflictPolicy", new.spec.conflictPolicy != old.spec.conflictPolicy),
            ("spec.padRevisions", new.spec.padRevisions != old.spec.padRevisions),
        ]
        problems += fixed.filter(\.1).map { immutable($0.0) } + wayBackProblems(new, old)
        if new.spec.cutover.source == .removed, old.status.phase != .completed { problems.append(removal) }
        if new.spec.cutover.source == .removed, old.spec.cutover.source != .removed,
            let late = old.status.lateWrites, let first = late.conflicts.first
        {
            problems.append(
                FieldProblem(
                    "spec.cutover.source", .forbidden,
                    "cannot be Removed while \(late.conflictCount.counted("key differs", "keys differ")) after late writes, such as \(first); write "
                        + "the right value to both clusters, or delete the key from both"))
        }
        if new.spec.cutover.source == .removed, old.spec.cutover.source != .removed, old.status.hasFailedOver {
            problems.append(
                FieldProblem(
                    "spec.cutover.source", .forbidden,
                    "cannot be Removed after a failover: the destination was not compared with the last state of the "
                        + "source, which may have the only copy of some keys"))
        }
        if new.spec.cutover.freeze != old.spec.cutover.freeze, old.status.freezeTime != nil {
            problems.append(
                FieldProblem("spec.cutover.freeze", .forbidden, "cannot change while the source may be frozen"))
        }
        // The status still shows a removal after the spec was changed back.
        if new.spec.goal == .rolledBack, old.spec.goal != .rolledBack,
            old.status.lacksMovedKeys || [old.spec.cutover.source, new.spec.cutover.source].contains(.removed)
        {
            problems.append(
                FieldProblem(
                    "spec.goal", .forbidden,
                    "cannot be RolledBack after the removal of migrated keys from the source has started"))
        }
        if new.spec.goal == .rolledBack, old.spec.goal != .rolledBack, let problem = lateRollback(new, old, at: now) {
            problems.append(problem)
        }
        // A cancellation that came after the cut-over may be followed by a rollback.
        let isLate = old.spec.goal == .cancelled && new.spec.goal == .rolledBack && old.status.phase == .completed
        // A rollback that waits for its way back, or that is refused, may be given up.
        let isWithdrawn =
            old.spec.goal == .rolledBack && new.spec.goal == .migrated && old.status.phase == .completed
            && old.status.rollback?.decisionTime == nil
        if old.spec.goal == .cancelled || old.spec.goal == .rolledBack, new.spec.goal != old.spec.goal, !isLate,
            !isWithdrawn
        {
            problems.append(
                FieldProblem(
                    "spec.goal", .forbidden,
                    "cannot change after \(old.spec.goal.rawValue), which ended the migration; create a new one"))
        }
        switch (new.spec.goal, old.status.phase) {
        case (.rolledBack, .completed), (.rolledBack, .rolledBack): break
        case (.rolledBack, _):
            problems.append(
                FieldProblem("spec.goal", .forbidden, "cannot be RolledBack before the cut-over; set Cancelled"))
        case (.cancelled, .completed) where old.spec.goal != .cancelled:
            problems.append(
                FieldProblem("spec.goal", .forbidden, "cannot be Cancelled after the cut-over; set RolledBack"))
        default: break
        }
        return problems
    }
}
