import Archive
import ControllerRuntime
import Model
import Observers
import Store

extension BackupReconciler {
    /// The delay before the controller tries again to remove a locked backup.
    private static let lockRetryDelay = Duration.seconds(3600)

    /// Cancels a running backup, removes its stored files if the record asks for that, and releases the record.
    func finalize(_ backup: inout EtcdBackup) async throws -> Outcome {
        guard backup.metadata.finalizers.contains(Self.finalizer) else { return .settled }
        guard await services.jobs.forget(backup), await services.presence.forget(backup) else {
            return .again(after: Self.pollInterval, because: "the running backup is being cancelled")
        }
        if backup.spec.deletionPolicy == .delete, !backup.status.incarnation.isEmpty {
            if let outcome = try await removeBytes(of: &backup) { return outcome }
        }
        services.secretUsers.forget(RecordID(of: backup))
        backup.metadata.finalizers.removeAll { $0 == Self.finalizer }
        return .settled
    }

    /// Removes the stored files in a job; nil once they are removed.
    private func removeBytes(of backup: inout EtcdBackup) async throws -> Outcome? {
        switch await services.chores.takeResult(of: BackupChore.removal, for: backup) {
        case .success: return nil
        case .failure(let error as ArchiveError) where error.code == .notFound:
            // The backup was never stored, or is already removed.
            return nil
        case .failure(let error as ArchiveError) where error.code == .locked:
            // The storage locks the backup as configured, which is no failure.
            backup.status.message = "waiting: \(error)"
            services.events.normal(backup, "BackupKept", backup.status.message)
            return .again(after: Self.lockRetryDelay, because: backup.status.message)
        case .failure(let problem as AccessProblem):
            backup.status.message =
                "waiting: the stored files cannot be removed: \(problem), or set spec.deletionPolicy to Retain"
            return .again(after: .seconds(60), because: backup.status.message)
        case .failure(let error):
            backup.status.message = "the stored files cannot be removed: \(error)"
            services.events.warning(backup, "DeletionBlocked", backup.status.message)
            throw error
        case nil: break
        }
        let cluster = try? await self.cluster(of: backup)
        let (spec, id) = (storage(of: backup, cluster), backup.storedID)
        let (archives, secrets) = (services.archives, services.access.secrets(of: backup))
        let clusterID = backup.status.clusterID
        let log = cluster?.status.backup?.log
        let isLogged =
            log?.incarnation == backup.status.incarnation && log?.storage?.mayBe(archives.resolved(spec)) ?? false
        await services.chores.start(BackupChore.removal, for: backup) { _ in
            try await archives.archive(spec, with: secrets).delete(
                id, of: clusterID.isEmpty ? nil : clusterID, endsLog: !isLogged)
            return BackupChore.Result()
        }
        return .again(after: .seconds(30), because: "the stored files are being removed")
    }
}
