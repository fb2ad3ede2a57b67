extension EtcdMigration {
    /// Until when the goal `RolledBack` is accepted.
    ///
    /// nil before the cut-over, after a rollback, and if the moved keys are deleted from the source.
    package var wayBackEnds: Timestamp? {
        guard status.phase == .completed, spec.cutover.source != .removed, status.removedKeys == nil else { return nil }
        return status.completionTime.map { $0 + spec.rollbackWindow }
    }
}
