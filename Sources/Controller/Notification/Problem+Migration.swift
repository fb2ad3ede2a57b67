import Model
import Report

extension FindingCode {
    /// A migration fails or is behind, or its destination lacks data of the source.
    static let migrationProblem: FindingCode = "MigrationProblem"
}

extension Problem.ID {
    /// Identifies the problem of a migration, which concerns the users of the source.
    init(of migration: EtcdMigration) {
        self.init(
            namespace: migration.metadata.namespace, cluster: migration.spec.sourceRef.name, code: .migrationProblem,
            object: migration.metadata.name)
    }
}

extension Problem {
    /// The problem of a migration; nil if the report shows none.
    init?(of migration: EtcdMigration, at now: Timestamp) {
        let report = MigrationReport(migration, at: now)
        guard report.state == .critical || report.state == .attention else { return nil }
        let (metadata, name) = (migration.metadata, migration.metadata.name)
        var remedy: Remedy = "Run \(metadata.command("describe em \(name)")) to see its conditions and events."
        if report.phase == .failed {
            remedy += " If you do not need the migration any more, run \(metadata.command("delete em \(name)"))."
        }
        self.init(
            id: ID(of: migration),
            finding: Finding(
                .migrationProblem, report.state == .critical ? .critical : .warning,
                "migration \(name) to \(report.destination): \(Self.trouble(of: migration, report))", remedy: remedy))
    }

    /// The conditions that are not met, or else the message of the report.
    private static func trouble(of migration: EtcdMigration, _ report: MigrationReport) -> String {
        let conditions = migration.status.conditions
        let types: [ConditionType] = [.proven, .synced, .sourceFrozen, .steady]
        let unmet: [Condition] = types.compactMap { type in
            // A source that accepts writes is no problem by itself.
            guard let condition = conditions[type], condition.status == .false, condition.reason != "NotFrozen",
                type != .proven || !migration.hasAcceptedDifferences
            else { return nil }
            return condition
        }
        guard unmet.isEmpty else { return unmet.map(\.message).joined(separator: "; ") }
        let failures = report.phase.isOver ? 0 : migration.status.cutoverFailures
        return failures > 0 ? "failed cut-overs: \(failures); \(report.message)" : report.message
    }
}
