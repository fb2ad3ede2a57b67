import ControllerRuntime
import Model
import Plans
import Store

/// Ends a migration's jobs and releases its record.
extension MigrationReconciler {
    /// After the end of a migration, stops all its jobs and removes its temporary files.
    ///
    /// The source is checked again for late writes after `wait`, or after the usual interval.
    func rest(_ migration: inout EtcdMigration, _ jobs: MigrationJobs, wait: Duration? = nil) async throws -> Outcome {
        guard await services.migrations.forget(migration) else {
            return .again(after: Self.pollInterval, because: "its jobs are stopping")
        }
        services.migrationBoard.forget(migration.metadata.uid)
        if migration.unappliedChanges == 0 { await jobs.removeSpool() }
        if migration.status.freezeTime == nil { try await jobs.releaseSource() }
        let hasConflicts = migration.status.lateWrites?.conflictCount ?? 0 > 0
        let isRemoving = migration.spec.cutover.source == .removed && hasConflicts
        guard MigrationPlan.watchesSource(migration.spec, migration.status) || isRemoving else { return .settled }
        return .again(after: wait ?? Self.watchInterval, because: "clients may still write to the source")
    }

    /// Lifts the freeze in every phase; without the record, its reason would be unknown.
    func finalize(_ migration: inout EtcdMigration, at now: Timestamp) async throws -> Outcome {
        guard migration.metadata.finalizers.contains(Self.finalizer) else { return .settled }
        var jobs = MigrationJobs(services: services, migration: migration)
        let facts = try await jobs.facts()
        if facts.isSourceServing { (migration.status.recorded, migration.status.recordedElsewhere) = (nil, nil) }
        // A destination that has not started to serve yet would mistake the deletion for the end of the migration.
        if [.completed, .rolledBack].contains(migration.status.phase), facts.restore?.isOpen ?? false,
            facts.restore?.phase == .opening
        {
            return .again(after: Self.pollInterval, because: "the destination must serve first")
        }
        // After the record is deleted, no controller would look for a late freeze.
        if migration.status.freezeTime == nil, facts.seesFreeze, !facts.isFreezing {
            _ = try await jobs.holdSource()
            migration.noteFreeze(at: now)
            return .again(after: .zero, because: "the freeze is stored before it is lifted")
        }
        if migration.status.freezeTime != nil, migration.metadata.annotations[EtcdMigration.abandonedSource] != nil {
            services.events.warning(
                migration, "SourceAbandoned", "the source may still be frozen; the controller does not lift the freeze")
            services.migrationBoard.forgetFreeze(migration.freezeTag)
            migration.noteThaw()
        }
        if migration.status.freezeTime != nil {
            switch await jobs.state(of: .thaw) {
            case .done:
                await jobs.forget(.thaw)
                try await jobs.releaseSource()
                services.migrationBoard.forgetFreeze(migration.freezeTag)
                migration.noteThaw()
            case .none where facts.isFreezing:
                await jobs.forget(.cutOver)
                await jobs.forget(.freeze)
                return .again(after: .milliseconds(100), because: "the cut-over is stopping")
            case .none:
                await jobs.endFollowing()
                await jobs.start(.thaw)
                return .again(after: Self.pollInterval, because: "the freeze of the source is being lifted")
            case .underway: return .again(after: Self.pollInterval, because: "the freeze of the source is being lifted")
            case .failed(let failure):
                await jobs.forget(.thaw)
                // A deleted source needs no writers.
                guard failure.reason != "ClusterMissing" else {
                    services.migrationBoard.forgetFreeze(migration.freezeTag)
                    migration.noteThaw()
                    return .again(after: .zero, because: "the source is deleted")
                }
                migration.status.message =
                    "the source is still frozen: \(failure); if the source no longer exists, run "
                    + "\(migration.metadata.command("edit em \(migration.metadata.name)")) and set the annotation "
                    + "\(EtcdMigration.abandonedSource) to \"true\""
                services.events.warning(migration, "DeletionBlocked", migration.status.message)
                return .again(after: .seconds(5), because: migration.status.message)
            }
        }
        switch await jobs.state(of: .tidy) {
        case .none:
            await jobs.endFollowing()
            await jobs.start(.tidy)
            return .again(after: Self.pollInterval, because: "temporary keys are being removed from the destination")
        case .underway:
            return .again(after: Self.pollInterval, because: "temporary keys are being removed from the destination")
        // A destination that does not answer keeps one checkpoint key, which does no harm.
        case .done, .failed: break
        }
        guard await services.migrations.forget(migration) else {
            return .again(after: Self.pollInterval, because: "its jobs are stopping")
        }
        services.migrationBoard.forget(migration.metadata.uid)
        try await disposeOfChanges(migration, jobs)
        try await jobs.releaseSource()
        services.migrationBoard.forget(
            RecordID(of: migration), from: Self.source(of: migration), tag: migration.freezeTag)
        migration.metadata.finalizers.removeAll { $0 == Self.finalizer }
        return .settled
    }
}
