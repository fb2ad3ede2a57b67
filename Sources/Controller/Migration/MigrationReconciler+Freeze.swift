import ControllerRuntime
import Model
import Plans
import Store

/// Ends freezes, including those that no record mentions.
extension MigrationReconciler {
    /// The end of the message of a completed migration while its source is frozen.
    static let frozenNote = "; the source stays frozen"

    /// Stores that the source accepts writes again.
    func thawed(_ migration: inout EtcdMigration, _ jobs: MigrationJobs) async throws -> Outcome {
        await jobs.forget(.thaw)
        services.migrationBoard.forgetFreeze(migration.freezeTag)
        try await jobs.releaseSource()
        migration.noteThaw()
        if migration.status.phase == .completed {
            let message = migration.status.message
            let rest = message.hasSuffix(Self.frozenNote) ? message.dropLast(Self.frozenNote.count) : message[...]
            migration.status.message = "\(rest); the source accepts writes"
        }
        services.events.normal(migration, "SourceReleased", "the source accepts writes again")
        return .again(after: .zero, because: "the source accepts writes again")
    }

    /// Checks whether the source is frozen although the record does not say so, and stores the freeze.
    func leftover(
        _ step: MigrationPlan.Step, _ migration: inout EtcdMigration, _ jobs: MigrationJobs, _ facts: MigrationFacts,
        at now: Timestamp
    ) async throws -> Outcome {
        switch step {
        case .checkFreeze:
            if facts.freezeLook == .none { await jobs.start(.checkFreeze) }
            return .again(after: .milliseconds(200), because: "the source is being checked for a freeze")
        case .adoptFreeze:
            await jobs.forget(.checkFreeze)
            // Even if the record is being deleted, the freeze is lifted first.
            _ = try await jobs.holdSource()
            migration.noteFreeze(at: now)
            services.events.warning(
                migration, "LeftoverFreeze",
                "the migration had frozen the source without a record of it: a delayed request of an earlier cut-over "
                    + "attempt took effect")
            return .again(after: .zero, because: "the freeze is stored before it is lifted")
        default:
            await jobs.forget(.checkFreeze)
            services.migrationBoard.forgetFreeze(migration.freezeTag)
            return .again(after: .zero, because: "the source is not frozen, or did not answer")
        }
    }
}
