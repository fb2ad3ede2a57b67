package import Model

/// The next action of a cluster that a migration fills: a pure function of both records.
///
/// Each record is written by its own reconciler and read by the other one. The migration's phase says what it requires
/// (fill, refill, open, serve, give up), and the cluster's status reports the progress.
package enum MigrationOrder: Equatable {
    /// Continue with the stored phase.
    case proceed
    case wait(String)
    /// Fetch the snapshot for this filling.
    case begin(seeding: Int64)
    /// Quarantine the members' data for a new filling.
    case startOver(String)
    /// Stop the members, but keep their data until the next filling has its snapshot.
    case rest
    /// Fetch the snapshot for the next filling while the members' data is still in place.
    case replace(seeding: Int64)
    /// Keep the members running at private addresses.
    case follow
    /// Restart the members at their final addresses.
    case open
    /// Restart the members at private addresses, because the cut-over failed.
    case close
    /// Keep the members running at their final addresses, before clients use them.
    case stayOpen
    case serve
    /// Stop the members, because the migration has ended.
    case giveUp(String)

    package static func next(_ restore: ClusterRestoreStatus, _ migration: EtcdMigration?) -> MigrationOrder {
        guard ![.succeeded, .failed].contains(restore.phase) else { return .proceed }
        guard let migration else {
            return restore.phase == .pending
                ? .wait("its EtcdMigration does not exist yet") : .giveUp("its EtcdMigration was deleted")
        }
        let status = migration.status
        switch status.phase {
        case .failed, .cancelled:
            return .giveUp("the migration is \(status.phase.rawValue.lowercased()): \(status.message)")
        case .completed, .rolledBack:
            return restore.isOpen ? .serve : .giveUp("the migration ended before this cluster could serve")
        default: break
        }
        if restore.phase == .pending {
            guard [.seeding, .cutOver].contains(status.phase), status.seeding > restore.seeding,
                status.recordedAfter != nil
            else {
                return .wait("waiting until the migration records the source's changes")
            }
            return .begin(seeding: status.seeding)
        }
        guard status.seeding == restore.seeding else { return refill(restore, migration) }
        switch restore.phase {
        case .following: return [.opening, .cutOver].contains(status.phase) ? .open : .follow
        case .opening where restore.isOpen:
            // A failover would open them again at once.
            let isClosing = [.replaying, .ready].contains(status.phase) && !migration.givesUpSource
            return isClosing ? .close : .stayOpen
        default: return .proceed
        }
    }

    /// The next action if the migration requires another copy than the present one.
    ///
    /// The source may be lost during a refill, so a complete copy stays until the next snapshot is on this machine.
    private static func refill(_ restore: ClusterRestoreStatus, _ migration: EtcdMigration) -> MigrationOrder {
        let status = migration.status
        if migration.spec.goal == .failedOver, status.seeding < restore.seeding {
            // The migration continues with this copy in its next step.
            return restore.phase == .following ? .follow : .proceed
        }
        guard status.phase == .seeding else { return .startOver(status.reseedReason) }
        switch restore.phase {
        case .following, .opening:
            return status.recordedAfter == nil ? .rest : .replace(seeding: status.seeding)
        // The snapshot is on this machine, so this copy is completed first.
        case .restoring, .starting: return .proceed
        case .pending, .fetching, .proving, .succeeded, .failed: return .startOver(status.reseedReason)
        }
    }
}
