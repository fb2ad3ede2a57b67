public import ControllerRuntime
public import Model
import Plans
import Store

/// Migrates the data of one cluster to another: checks both, fills the destination, follows, compares and cuts over.
///
/// Long work runs as jobs. Each pass decides again which jobs run, so that a restarted controller continues.
public struct MigrationReconciler: Reconciler {
    let reader: MigrationReader
    let executor: MigrationExecutor

    /// Takes the migration one step further.
    public func reconcile(_ migration: inout EtcdMigration) async throws -> Outcome {
        // From now on, changes of the source and an observed freeze wake the migration.
        executor.board.note(migration)
        await executor.renewals.review(RecordID(of: migration))
        var now: Timestamp = .now
        return try await run(&migration, in: &now, events: executor.events) ?? .settled
    }

    /// The work that a pass has finished, for the history.
    public func finishedWork(_ migration: EtcdMigration, since base: EtcdMigration, at now: Timestamp) -> [JournalWrite]
    {
        FinishedWork.entries(of: migration, since: base, at: now)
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

extension MigrationReconciler: StageWorker {
    typealias Decider = MigrationStep

    func facts(of migration: EtcdMigration, in now: Timestamp) async throws -> MigrationFacts {
        try await reader.facts(of: migration, at: now)
    }

    func perform(_ effect: MigrationEffect, for migration: EtcdMigration, noting facts: inout MigrationFacts)
        async throws
    {
        if case .read(let reading) = effect { return try await reader.read(reading, of: migration, into: &facts) }
        try await executor.perform(effect, for: migration)
    }
}
