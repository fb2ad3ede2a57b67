import Admission
import Archive
import ControllerRuntime
import Model
import Plans
import Store

/// The boards of the jobs of backups; each has its own limit, so that a storage that hangs delays only one kind of work.
struct BackupBoards: Sendable {
    let transfers: JobBoard<TransferProgress, StoredBackup>
    let checks: JobBoard<Never, BackupPresence.Found>
    let chores: JobBoard<Never, RetentionListing>
}

/// Reads what the state of a backup's record calls for.
struct BackupReader: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let reach: ReachControl
    let archives: BackupArchives
    let boards: BackupBoards

    func facts(of backup: EtcdBackup) async -> BackupFacts {
        if let storage = await newSettings(for: backup) { return .newSettings(storage) }
        guard backup.metadata.deletionTimestamp == nil else { return await deleted(backup) }
        do {
            switch backup.status.phase {
            case .failed: return .none
            case .succeeded, .lost: return .finished(await presence(of: backup))
            case .pending: return try await pending(backup)
            case .running:
                let job = await boards.transfers.peek(BackupTransfer.name, for: backup)
                guard case .absent = job else { return .transfer(BackupArchives.classify(job)) }
                return try await cluster(of: backup).map(BackupFacts.startable) ?? .noCluster
            }
        } catch {
            return .unreadable(error)
        }
    }

    /// The name under which ``SecretUsers`` has the backups that use the bucket of a cluster; no Secret can have it.
    static func bucketLogin(of cluster: String) -> String { "\(cluster)/bucket" }

    private func newSettings(for backup: EtcdBackup) async -> BackupStorageSpec? {
        guard BackupStep.followsBucket(backup) else { return nil }
        access.secretUsers.note(RecordID(of: backup), uses: Self.bucketLogin(of: backup.spec.clusterRef.name))
        // If the store does not answer, the next pass asks again.
        return (try? await cluster(of: backup)).flatMap { BackupStep.newSettings(for: backup, $0) }
    }

    private func pending(_ backup: EtcdBackup) async throws -> BackupFacts {
        guard let cluster = try await cluster(of: backup) else { return .noCluster }
        let storage = archives.resolved(BackupStep.wantedStorage(of: backup, cluster))
        guard BackupStep.hasFormed(cluster) else { return .pending(cluster, storage) }
        do {
            try await reach.require(backup)
            _ = try await archives.storage(storage, with: access.secrets(of: backup))
            return .pending(cluster, storage)
        } catch  where error is AccessProblem || error is ArchiveError {
            return .pending(cluster, storage, obstacle: BackupArchives.classify(error))
        }
    }

    private func presence(of backup: EtcdBackup) async -> BackupPresence.Facts {
        let check = await boards.checks.peek(BackupLookup.name, for: backup)
        var facts = BackupPresence.Facts(check: BackupArchives.classify(check))
        guard case .absent = check else { return facts }
        facts.isUnseen = archives.directories.isUnseen(backup)
        // If the store does not answer, the next check reports it.
        guard !facts.isUnseen, let name = backup.status.encryption?.secretRef.name, !backup.status.keyID.isEmpty,
            let secret = try? await access.secrets(of: backup).find(name) as Secret??
        else { return facts }
        facts.isKeyHeld = secret.flatMap { try? BackupKeyring($0) }?.contains(backup.status.keyID) ?? false
        return facts
    }

    private func deleted(_ backup: EtcdBackup) async -> BackupFacts {
        guard backup.metadata.finalizers.contains(BackupStep.finalizer) else { return .none }
        let transfer = await boards.transfers.peek(BackupTransfer.name, for: backup)
        let check = await boards.checks.peek(BackupLookup.name, for: backup)
        guard case (.absent, .absent) = (transfer, check) else {
            return .busy(isRunning: transfer.isUnderway || check.isUnderway)
        }
        guard BackupStep.removesFiles(backup) else {
            // A removal that waits for its next attempt must not delete files that a user has chosen to keep.
            if await boards.chores.peek(BackupRemoval.name, for: backup).isUnderway { return .busy(isRunning: true) }
            return .deleted(removal: .absent, nil, defaultDirectory: archives.defaultDirectory)
        }
        let removal = await boards.chores.peek(BackupRemoval.name, for: backup)
        return .deleted(
            removal: BackupArchives.classify(removal), try? await cluster(of: backup),
            defaultDirectory: archives.defaultDirectory)
    }

    private func cluster(of backup: EtcdBackup) async throws -> EtcdCluster? {
        try await store.find(EtcdCluster.self, named: backup.spec.clusterRef.name, in: backup.metadata.namespace)
    }
}
