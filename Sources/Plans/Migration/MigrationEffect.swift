package import Model

/// What a step of a migration has done outside its record.
package enum MigrationEffect: Sendable, Equatable {
    /// Adds a costly fact, and changes nothing.
    case read(MigrationFacts.Reading)
    /// Starts a job unless it is running; its former result is discarded.
    case start(MigrationJobID)
    /// Discards the result of a job, or cancels it if it is running.
    case forget(MigrationJobID)
    /// Cancels all jobs and discards their results.
    case forgetJobs
    /// Discards the progress that the replication has reported.
    case forgetProgress
    /// Discards the observed freeze; the next observation reports it again if it is still active.
    case forgetFreeze
    /// Stops waking the migration for its source and its freeze.
    case forgetMigration
    /// Creates the record of the destination.
    case create(EtcdCluster)
    /// Creates the migration of the way back, or changes its spec if it has a uid.
    case storeWayBack(EtcdMigration)
    case deleteWayBack(EtcdMigration)
    /// Adds the migration's finalizer to the source's record, so that a deletion waits until the freeze is lifted.
    case holdSource
    /// Removes that finalizer.
    case releaseSource
    /// Adds the same finalizer to the destination's record, which a rollback is about to freeze.
    case holdDestination
    case releaseDestination
    case removeChanges
    /// Quarantines the recorded changes, which may exist nowhere else.
    case quarantineChanges(reason: String)
}
