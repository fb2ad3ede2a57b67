import Model

/// Shows in the status whether a destination that is behind catches up.
enum CatchUpFigures {
    /// Sets the condition CatchingUp, or removes it while the destination is not behind or the rates are unknown.
    ///
    /// `isWaiting` means that this step has written a new message, to which the verdict is added.
    static func show(
        _ window: CatchUpWindow, in step: inout Step<EtcdMigration, MigrationEffect>, isWaiting: Bool, at now: Timestamp
    ) {
        let migration: EtcdMigration = step.record
        let status: EtcdMigrationStatus = migration.status
        let wasLosing: Bool = status.conditions[.catchingUp]?.status == .false
        guard [.replaying, .opening].contains(status.phase), status.failures == 0, status.lagRevisions != nil,
            let verdict = window.verdict(wasLosing: wasLosing)
        else {
            step.record.status.conditions.removeAll { $0.type == .catchingUp }
            return
        }
        let condition: Condition = condition(verdict, migration.spec)
        step.record.status.conditions.set(condition, at: now, generation: migration.metadata.generation)
        let isLosing: Bool = condition.status == .false
        if isLosing, !wasLosing { step.warning(condition.reason, condition.message) }
        guard isWaiting else { return }
        let remedy: String =
            "; reduce the writes to \(migration.spec.sourceRef.name), or give \(migration.spec.destinationRef.name) "
            + "faster disks"
        // The verdict is first, because a terminal cuts the line of the progress.
        step.record.status.message = "\(condition.message); \(status.message)\(isLosing ? remedy : "")"
    }

    private static func condition(_ verdict: CatchUpWindow.Verdict, _ spec: EtcdMigrationSpec) -> Condition {
        func text(_ rates: CatchUpWindow.Rates) -> String {
            "\(spec.sourceRef.name) makes \(figure(rates.source)) revisions a second, and "
                + "\(spec.destinationRef.name) applies \(figure(rates.destination))"
        }
        return switch verdict {
        case .gaining(let rates, let left):
            Condition(
                .catchingUp, .true, reason: "LagShrinks", message: "catches up in about \(left.ageText): \(text(rates))"
            )
        case .undecided(let rates):
            Condition(.catchingUp, .unknown, reason: "Measuring", message: "the time left is unknown: \(text(rates))")
        case .losing(let rates):
            Condition(.catchingUp, .false, reason: "CannotCatchUp", message: "cannot catch up: \(text(rates))")
        }
    }

    /// A rate below 10 has one decimal, so that a slow destination does not look stopped.
    private static func figure(_ rate: Double) -> String {
        rate > 0 && rate < 10 ? "\((rate * 10).rounded(.up) / 10)" : "\(Int64(rate.rounded()))"
    }
}
