import ControllerRuntime
import Model
import Plans

/// Reports writes that clients still make at the source after the cut-over.
extension MigrationReconciler {
    /// How often a source is checked that should not change, and one that does not answer.
    static let watchInterval = Duration.seconds(30)

    /// Stores the writes that were found, and watches the source again.
    func take(
        _ writes: MigrationLateWrites?, at revision: Int64, _ migration: inout EtcdMigration, _ jobs: MigrationJobs
    ) async throws -> Outcome {
        await jobs.forget(.lateWrites)
        await jobs.forget(.remove)
        let former = migration.status.lateWrites
        migration.status.lateWrites = writes
        if migration.isSourceFrozen || migration.status.hasFailedOver {
            noteChange(to: revision, &migration)
            return try await rest(&migration, jobs)
        }
        guard let writes, writes != former else { return try await rest(&migration, jobs, wait: .zero) }
        if writes.carried > former?.carried ?? 0 {
            services.events.warning(
                migration, "LateWrites",
                "clients still write to the source: \(writes.carried - (former?.carried ?? 0)) writes were copied")
        }
        if writes.conflictCount > former?.conflictCount ?? 0 {
            services.events.warning(
                migration, "LateWritesConflict",
                "\(writes.conflictCount) keys differ after late writes, the first is \(writes.conflicts.first ?? "")")
        }
        // Before a removal, a person solves the conflicts.
        let wait: Duration? = migration.spec.cutover.source == .removed ? nil : .zero
        return try await rest(&migration, jobs, wait: wait)
    }

    /// Stores that moved keys are about to be removed from the source.
    func noteRemoval(_ migration: inout EtcdMigration, at now: Timestamp) -> Outcome {
        migration.status.conditions.set(
            Condition(
                .keysRemoved, .true, reason: "RemovalBegun",
                message: "moved keys are removed from the source, so a rollback is not possible any more"),
            at: now, generation: migration.metadata.generation)
        return .again(after: .zero, because: "the removal is stored before it begins")
    }

    /// Warns if the source cannot be checked for late writes, or not be frozen, although it answers.
    func warn(ofFailed job: MigrationJob, _ migration: EtcdMigration) {
        // Without these clusters there are no late writes.
        let missing = ["ClusterUnavailable", "ClusterMissing", "SourceReplaced"]
        guard case .failed(let failure) = job, !missing.contains(failure.reason) else { return }
        services.events.warning(
            migration, failure.reason, "late writes to the source are not found and not copied now: \(failure)")
    }

    /// Notes a change of a source that should not change any more.
    private func noteChange(to revision: Int64, _ migration: inout EtcdMigration) {
        // After a failover, the destination may lack changes that the source had before.
        let known =
            migration.status.hasFailedOver
            ? migration.status.lateWrites?.revision ?? migration.status.applied ?? 0
            : migration.status.sourceRevision ?? 0
        guard revision != known else { return }
        if migration.status.hasFailedOver {
            var writes = MigrationLateWrites()
            writes.revision = revision
            migration.status.lateWrites = writes
        } else {
            migration.status.sourceRevision = revision
        }
        services.events.warning(
            migration, "WritesAfterCutover", "the source changed from revision \(known) to \(revision)")
    }
}
