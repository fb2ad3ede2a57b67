import Model

/// Shows the state of the way back in the status of the first migration.
enum WayBackFigures {
    /// Takes the state from the record of the second migration.
    static func update(_ migration: inout EtcdMigration, by partner: EtcdMigration?) {
        guard var wayBack = migration.status.wayBack, wayBack.isActive, let back = migration.wayBack(among: partner)
        else { return }
        let (spec, status) = (migration.spec, back.status)
        let synced = status.conditions[.synced]
        let objection = status.proof.flatMap { $0.verdict == .different && !spec.accepts($0) ? $0 : nil }
        wayBack.migration = back.metadata.name
        wayBack.applied = status.applied ?? wayBack.applied
        wayBack.lagRevisions = status.phase.isOver ? nil : status.lagRevisions
        wayBack.recorded = status.conditions[.wayBack]?.status == .true ? status.recorded : nil
        // A rollback shows the risks for which its cut-over waits.
        migration.status.risks = back.awaitsAcceptance ? status.risks : []
        switch status.phase {
        case .preflight, .seeding:
            let isWanted: Bool = migration.wantsSourceToFollow || back.spec.goal == .failedOver
            wayBack.state = isWanted ? .waiting : .recording
            wayBack.message = isWanted ? status.message : status.conditions[.wayBack]?.message ?? wayBack.message
        // The old source has never followed, and the next step ends the way back.
        case .failed where wayBack.state == .recording, .cancelled where wayBack.state == .recording: break
        case .cutOver, .completed, .rolledBack: (wayBack.state, wayBack.message) = (.returning, status.message)
        case .failed, .cancelled, .opening: (wayBack.state, wayBack.message) = (.notInStep, status.message)
        case .replaying, .ready:
            if let objection {
                (wayBack.state, wayBack.message) = (.notInStep, MigrationPlan.objection(objection, migration))
            } else if synced?.status == .true {
                wayBack.state = .inStep
                wayBack.message =
                    spec.goal == .rolledBack
                    ? status.message
                    : "\(spec.sourceRef.name) follows \(spec.destinationRef.name); a rollback keeps all writes"
            } else if wayBack.state == .waiting, status.failures == 0, synced?.status != .false {
                wayBack.message = status.message
            } else {
                wayBack.state = .notInStep
                let hasDetails: Bool = status.failures > 0 || status.conditions[.catchingUp] != nil
                let cause = hasDetails ? status.message : synced?.message ?? status.message
                wayBack.message = "from \(spec.destinationRef.name) to \(spec.sourceRef.name): \(cause)"
            }
        }
        migration.status.wayBack = wayBack
    }

    /// The condition; nil without a way back.
    static func condition(_ status: EtcdMigrationStatus) -> Condition? {
        status.wayBack.map {
            let isSound: Bool = $0.state == .inStep || $0.state == .recording && $0.recorded != nil
            return Condition(.wayBack, isSound ? .true : .false, reason: $0.state.rawValue, message: $0.message)
        }
    }
}
