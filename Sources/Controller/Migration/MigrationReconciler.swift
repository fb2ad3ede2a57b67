public import ControllerRuntime
public import Model
import Plans

/// Migrates the data of one cluster to another: checks both, fills the destination, follows, compares and cuts over.
///
/// Long work runs as jobs. Each pass decides again which jobs run, so that a restarted controller continues.
public struct MigrationReconciler: Reconciler {
    let reader: MigrationReader
    let executor: MigrationExecutor

    /// Takes the migration one step further.
    public func reconcile(_ migration: inout EtcdMigration) async throws -> Outcome {
        let now = Timestamp.now
        var step = MigrationStep.step(migration, try await reader.facts(of: migration, at: now), now: now)
        // If an effect fails, the record stays as it is: it must not lose its finalizer, or mention a freeze without
        // holding the source.
        while !step.effects.isEmpty { try await executor.perform(step.effects.removeFirst(), for: migration) }
        return try await executor.take(step, &migration, events: executor.events) ?? .settled
    }

    /// Whether a pass changed only figures.
    public func isRoutine(_ object: EtcdMigration, since base: EtcdMigration) -> Bool {
        // A person may be watching the progress, so every figure is written.
        guard [.ready, .completed].contains(object.status.phase) else { return false }
        var (new, old) = (object.status, base.status)
        for keyPath in [\EtcdMigrationStatus.applied, \.sourceRevision, \.lagRevisions, \.rate, \.keys] {
            (new[keyPath: keyPath], old[keyPath: keyPath]) = (nil, nil)
        }
        (new.lag, old.lag, new.message, old.message) = (nil, nil, "", "")
        (new.sourceTime, old.sourceTime) = (nil, nil)
        (new.conditions, old.conditions) = ([], [])
        let judgements = zip(object.status.conditions, base.status.conditions)
        return new == old && object.status.conditions.count == base.status.conditions.count
            && judgements.allSatisfy { ($0.type, $0.status, $0.reason) == ($1.type, $1.status, $1.reason) }
    }
}
