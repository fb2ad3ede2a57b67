/// What a change of a migration risks or loses.
///
/// The API sends these warnings to every client, and a command quotes them when it needs a confirmation. The API cuts a
/// warning of more than 256 bytes, so each one names at most two records.
package struct MigrationWarnings {
    /// The record with the new spec and the stored status.
    private let migration: EtcdMigration
    /// The stored spec; nil for a new record.
    private let former: EtcdMigrationSpec?

    package init(_ new: EtcdMigration, replacing old: EtcdMigration?) {
        var migration: EtcdMigration = new
        migration.status = old?.status ?? EtcdMigrationStatus()
        (self.migration, former) = (migration, old?.spec)
    }

    package var all: [String] { losses + risks + [openSource, destinationAfterRollback, refusal].compactMap(\.self) }

    /// The warnings that a command does not pass without a confirmation.
    package var losses: [String] { rollback + failover + removal }

    private var spec: EtcdMigrationSpec { migration.spec }
    private var status: EtcdMigrationStatus { migration.status }
    private var source: String { spec.sourceRef.name }
    private var destination: String { spec.destinationRef.name }

    /// Whether the change makes something true of the spec.
    private func begins(_ holds: (EtcdMigrationSpec) -> Bool) -> Bool { holds(spec) && former.map(holds) != true }

    /// The risks that follow from the spec, and those that the controller has seen so far.
    private var risks: [String] {
        guard !status.phase.isOver,
            spec.goal == .migrated && spec.cutover.mode != .never || spec.goal == .failedOver && isSourceHeard
        else { return [] }
        let all: [MigrationRisk] = MigrationRisks(spec, seen: SourceSurvey(), former: status.risks).all
        return all.filter { !$0.isAccepted }.flatMap { risk in
            [
                "risk \(risk.type.rawValue): \(risk.message)",
                "the cut-over waits until you add \(risk.type.rawValue) to spec.acceptedRisks, or: \(risk.remedy)",
            ]
        }
    }

    private var refusal: String? {
        guard status.phase == .completed, status.wayBack?.isActive != true, !migration.acceptsLostWrites,
            begins({ $0.goal == .rolledBack })
        else { return nil }
        return
            "there is no way back: newer writes to \(destination) would be lost, so if it has any, the rollback waits "
            + "until spec.acceptedRisks has LostWrites"
    }

    private var openSource: String? {
        guard spec.acceptedRisks.contains(.sourceWritable) else { return nil }
        let isOpenAfterCutOver: Bool = begins { spec in
            let isWanted: Bool =
                spec.cutover.mode == .automatic || spec.cutover.mode == .manual && spec.cutover.approved
                || spec.goal == .failedOver && isSourceHeard
            return isWanted && (spec.cutover.freeze == MigrationFreeze.none || spec.cutover.source != .frozen)
        }
        guard isOpenAfterCutOver, spec.method != .v2ToV3, !status.phase.isOver else { return nil }
        return "\(source) takes writes after the cut-over; until all clients have moved, a lock that is free can get a "
            + "holder in each cluster"
    }

    private var beginsLossyRollback: Bool {
        status.phase == .completed && begins { $0.goal == .rolledBack && $0.acceptedRisks.contains(.lostWrites) }
    }

    private var rollback: [String] {
        guard beginsLossyRollback else { return [] }
        let revision: Int64? =
            spec.method.restoresDestination
            ? status.wayBack?.applied ?? status.frozenRevision ?? status.applied : nil
        let start: String = revision.map { "revision \($0)" } ?? "the cut-over"
        return [
            "writes to \(destination) after \(start) are missing in \(source) and would be lost",
            "leases and locks that are newer end, so a lock can have two holders",
        ]
    }

    private var destinationAfterRollback: String? {
        guard beginsLossyRollback else { return nil }
        return migration.reasonToSpareDestination.map {
            "\(destination) still accepts writes after the rollback, because \($0); move its clients yourself"
        } ?? "the rollback freezes and retires \(destination)"
    }

    private var isSourceHeard: Bool { status.lagRevisions != nil && !spec.failoverLosesWrites }

    private var failover: [String] {
        let isAsked: Bool =
            begins { $0.goal == .failedOver } || begins { $0.goal == .failedOver && $0.failoverLosesWrites }
        guard isAsked, !status.phase.isOver else { return [] }
        // The recorded changes are applied before the destination opens.
        let loss: FailoverLoss = FailoverLoss(status, keeping: status.keptRevision)
        let warnings: [String?] = [
            isSourceHeard ? "\(source) serves, so the failover is a cut-over without loss" : nil,
            (isSourceHeard ? "if it stops serving, " : "") + "\(destination) will have \(loss.keptRevision(of: spec)); "
                + loss.text("would be lost"),
            status.recordedElsewhere.map {
                "a former leader has the changes up to revision \($0), which are kept only if it answers"
            },
            "a client that still reaches a lost \(source) can lose its lease at \(destination), so a lock can have two "
                + "holders; stop such clients",
        ]
        return warnings.compactMap(\.self)
    }

    private var removal: [String] {
        guard begins({ $0.cutover.source == .removed }) else { return [] }
        return ["\(status.proof?.keys?.counted("key") ?? "the keys") would be removed from \(source)"]
    }
}
