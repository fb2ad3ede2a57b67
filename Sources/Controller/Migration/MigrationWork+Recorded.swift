import Etcd
import Model
import Plans
import Replication
import Store

/// The jobs that need only the destination, because the source does not answer or is lost.
extension MigrationWork {
    /// Applies the recorded changes to the destination; this does not need the source.
    ///
    /// Before a failover the source may return, so changes for which it is needed wait for it.
    func applyRecorded() async throws -> MigrationResult {
        let spool = try await spool()
        var progress = MigrationProgress()
        progress.recorded = spool.last
        board.note(progress, of: uid)
        let destination = try await ends.destination()
        let roomy = destination.largeRequestEndpoints(services.engine)
        defer { roomy.close() }
        let isLost = migration.spec.goal == .failedOver
        var options = ExactReplication.Options()
        options.space = ExactReplication.Space(patience: isLost ? .seconds(3) : nil)
        progress.applied = try await RecordedReplay(to: roomy, spool: spool, isSourceLost: isLost, options: options)
            .run()
        // The note stays after this job, until the replication runs again.
        board.note(progress, of: uid)
        if isLost, services.store.standing != nil, migration.status.lastRecorded > progress.applied {
            throw MigrationFailure(
                "ChangesElsewhere",
                "a former leader has recorded the changes up to revision \(migration.status.lastRecorded) and does not "
                    + "answer; start it now, or the failover continues at revision \(progress.applied)", .again)
        }
        return .applied(progress.applied)
    }

    /// Renews the leases of the destination until the replication runs again.
    func keepLeases() async throws -> MigrationResult {
        let (board, uid) = (board, uid)
        // The recorded changes are not opened here, because the replication may be writing them.
        try await RecordedReplay.keepLeases(of: try await ends.destination().endpoints) {
            board.progress(of: uid)?.isFollowing ?? false
        }
        return .ended
    }
}

extension EtcdMigration {
    /// Whether the destination runs with leases that expire, with their keys, while no replication renews them.
    var needsLeaseKeeper: Bool {
        spec.method == .exact && [.replaying, .ready, .opening, .cutOver].contains(status.phase)
    }
}
