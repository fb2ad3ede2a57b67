import ControllerRuntime
import Model
import Plans
import Replication

/// Reports what a failover keeps and loses, and freezes a lost source that answers again.
extension MigrationReconciler {
    /// The message of a migration whose destination serves without the source.
    func failoverMessage(_ migration: EtcdMigration) -> String {
        let loss = FailoverLoss(migration.status, keeping: migration.status.applied ?? 0)
        return
            "failed over to \(migration.spec.destinationRef.name) at revision \(loss.kept); "
            + loss.text(loss.seen > loss.kept ? "are missing" : "may be missing") + keptChanges(of: migration)
    }

    /// The end of the message of a migration whose recorded changes are kept; empty if they are not needed.
    func keptChanges(of migration: EtcdMigration) -> String {
        let left = migration.unappliedChanges
        return left == 0
            ? ""
            : "; \(left) recorded changes are not in \(migration.spec.destinationRef.name), and stay on the "
                + (migration.status.recordedElsewhere == nil
                    ? "controller's disk until some days after" : "disk of a former leader until")
                + " this migration is deleted"
    }

    /// Removes the recorded changes of a deleted migration, or quarantines those that may exist nowhere else.
    func disposeOfChanges(_ migration: EtcdMigration, _ jobs: MigrationJobs) async throws {
        let left = migration.unappliedChanges
        guard left > 0, await !sourceHasChanges(migration) else { return await jobs.removeSpool() }
        let reason =
            "EtcdMigration \(migration.metadata.name) was deleted, but \(migration.spec.destinationRef.name) lacks "
            + "\(left) recorded changes of \(migration.spec.sourceRef.name)"
        if migration.status.recordedElsewhere != nil {
            // The other controllers remove their changes when the record is gone.
            let spool = try await MigrationWork(services: services, migration: migration).spool()
            if spool.last < migration.status.lastRecorded {
                services.events.warning(migration, "ChangesLost", "\(reason), and the controller that has them is down")
            }
        }
        guard let path = try await services.spools.quarantine(migration: migration.metadata.uid, reason: reason) else {
            return
        }
        services.events.warning(migration, "ChangesQuarantined", "\(reason); they are in \(path)")
    }

    /// Whether the source answers and has all recorded changes; after a failover they are kept anyway.
    func sourceHasChanges(_ migration: EtcdMigration) async -> Bool {
        let work = MigrationWork(services: services, migration: migration)
        guard migration.status.phase != .completed, let source = try? await work.ends.source(),
            let revision = try? await work.revision(of: source)
        else { return false }
        return revision >= migration.status.lastRecorded
    }

    /// Stores that the source, which answers again after a failover, is about to be frozen.
    func freezeReturned(
        _ migration: inout EtcdMigration, _ jobs: MigrationJobs, at now: Timestamp
    ) async throws -> Outcome {
        await jobs.forget(.lateWrites)
        guard try await jobs.holdSource() else {
            return .again(after: Self.pollInterval, because: "the source is being deleted")
        }
        migration.noteFreeze(at: now)
        services.events.warning(
            migration, "SourceReturned",
            "\(migration.spec.sourceRef.name) answers after the failover; it is frozen, so that only "
                + "\(migration.spec.destinationRef.name) takes writes")
        return .again(after: .zero, because: "the freeze is stored before it is made")
    }
}

extension EtcdMigration {
    /// Stores which generation of the spec is carried out.
    ///
    /// A failover gives up recorded changes after several failures. Those of the lost source do not count, except for
    /// one, because the destination still does not follow.
    mutating func observeSpec() {
        if spec.goal == .failedOver, status.observedGeneration != metadata.generation {
            status.failures = min(status.failures, 1)
        }
        status.observedGeneration = metadata.generation
    }

    /// Counts a failure.
    ///
    /// A failover that waits for the destination has not failed, so it does not give up recorded changes sooner.
    mutating func count(_ failure: MigrationFailure) {
        let isWaiting = spec.goal == .failedOver && !status.phase.isOver && failure.reason == "ClusterUnavailable"
        status.failures = isWaiting ? max(1, status.failures) : status.failures + 1
    }
}
