import Model

/// The part of a migration that finds the risks of its cut-over, and lets it wait until they are gone or accepted.
enum RiskStep {
    /// Stores the risks until the cut-over begins.
    static func update(_ migration: inout EtcdMigration, by facts: MigrationFacts) {
        guard !migration.status.phase.isOver, migration.status.phase != .cutOver else { return }
        migration.status.risks = risks(of: migration, facts).all
    }

    /// The step that takes the place of a wanted cut-over; nil if that may begin.
    static func obstacle(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision? {
        let risks: MigrationRisks = risks(of: migration, facts)
        // A person gets all risks at once.
        if let question = risks.openQuestion { return .wait("finding out \(question)") }
        return risks.all.allSatisfy(\.isAccepted) ? nil : .awaitAcceptance
    }

    /// The condition Ready while the cut-over waits for its risks.
    static func condition(of migration: EtcdMigration) -> Condition {
        let risks: [MigrationRisk] = migration.openRisks
        let list: String = risks.map { "\($0.type.rawValue): \($0.message); to remove this risk, \($0.remedy). " }
            .joined()
        return Condition(
            .ready, .false, reason: EtcdMigration.risksNotAccepted,
            message: "the cut-over waits for \(risks.count.counted("risk")). \(list)To accept "
                + "\(risks.count == 1 ? "it" : "them"), \(migration.acceptance(of: risks.map(\.type)))")
    }

    /// Runs the survey while a cut-over may come; the renewals of an attempt must not count as those of clients.
    static func keepSurvey(_ draft: inout MigrationStep) {
        let isNear: Bool = [.seeding, .replaying, .ready, .opening].contains(draft.status.phase)
        let isWanted: Bool = draft.spec.reverses == nil || draft.facts.partner?.wantsSourceToFollow == true
        draft.keep(.survey, running: isNear && isWanted && draft.spec.method != .v2ToV3)
    }

    private static func risks(of migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationRisks {
        MigrationRisks(migration.spec, seen: facts.survey, former: migration.status.risks)
    }
}
