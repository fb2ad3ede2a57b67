import Admission
import Archive
import ControllerRuntime
import Model
import Plans
import Store
import System

/// Makes, watches and removes one backup, as ``BackupStep`` decides.
struct BackupReconciler: Reconciler {
    let reader: BackupReader
    let executor: BackupExecutor
    let events: EventRecorder

    func reconcile(_ backup: inout EtcdBackup) async throws -> Outcome {
        var executor = executor
        let facts = await reader.facts(of: backup, opened: &executor.opened)
        return try await executor.take(BackupStep.step(backup, facts, now: .now), &backup, events: events) ?? .settled
    }
}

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

    /// The facts; if the job of the backup can start, `opened` is what it writes to.
    func facts(of backup: EtcdBackup, opened: inout BackupTransfer.Destination?) async -> BackupFacts {
        guard backup.metadata.deletionTimestamp == nil else { return await deleted(backup) }
        do {
            switch backup.status.phase {
            case .failed: return .none
            case .succeeded, .lost: return .finished(await presence(of: backup))
            case .pending: return try await pending(backup)
            case .running:
                let job = await boards.transfers.collect(BackupTransfer.name, for: backup)
                guard case .absent = job else { return .transfer(BackupArchives.classify(job)) }
                return try await startable(backup, &opened)
            }
        } catch {
            return .unreadable(error)
        }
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

    private func startable(_ backup: EtcdBackup, _ opened: inout BackupTransfer.Destination?) async throws
        -> BackupFacts
    {
        guard let cluster = try await cluster(of: backup) else { return .noCluster }
        guard BackupStep.isSame(cluster, as: backup) else { return .startable(cluster, location: .success("")) }
        do {
            let spec = BackupStep.storage(of: backup, cluster)
            let storage = try await archives.storage(spec, with: access.secrets(of: backup))
            let keys = try await BackupKeys(store: store).keyring(
                backup.status.encryption, in: backup.metadata.namespace)
            // A backup that started before its format was recorded is stored as the member sends it.
            let form = StoredForm(compression: backup.status.compression ?? .none, key: try keys?.current())
            let archive = BackupArchive(storage: storage, keys: keys)
            opened = BackupTransfer.Destination(
                cluster: cluster, place: spec.place, archive: archive,
                pipeline: archives.pipeline(into: storage, form: form))
            return .startable(cluster, location: .success((try? archive.location(of: backup.storedID)) ?? ""))
        } catch {
            return .startable(cluster, location: .failure(BackupArchives.classify(error)))
        }
    }

    private func presence(of backup: EtcdBackup) async -> BackupPresence.Facts {
        let check = await boards.checks.collect(BackupLookup.name, for: backup)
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
        let removal = await boards.chores.collect(BackupRemoval.name, for: backup)
        return .deleted(
            removal: BackupArchives.classify(removal), try? await cluster(of: backup),
            defaultDirectory: archives.defaultDirectory)
    }

    private func cluster(of backup: EtcdBackup) async throws -> EtcdCluster? {
        try await store.find(EtcdCluster.self, named: backup.spec.clusterRef.name, in: backup.metadata.namespace)
    }
}

/// Performs the effects of a backup.
struct BackupExecutor: EffectExecutor {
    let access: ClusterAccess
    let keys: BackupKeys
    let archives: BackupArchives
    let origins: BackupOrigins
    let settings: BackupTransfer.Settings
    let boards: BackupBoards
    let wakeups: Wakeups
    /// Lets two complete verifications run at a time, because each needs space for a whole database.
    ///
    /// Otherwise many could start at once, for example when the key of all backups is back in its Secret. With two, a
    /// storage that hangs does not stop all others.
    let verifications: Limiter = Limiter(limit: 2)
    /// The storage that the reader of this pass has opened; the job uses the credentials that were found valid.
    var opened: BackupTransfer.Destination?

    func perform(_ effect: BackupEffect, for backup: EtcdBackup) async throws {
        switch effect {
        case .transfer:
            guard let opened else { throw TerminalError("the storage of the backup was not opened") }
            await boards.transfers.start(
                BackupTransfer(id: backup.storedID, to: opened, origins: origins, settings: settings), for: backup)
        case .check(let storage, let isWhole, let request):
            let check = BackupLookup(
                id: backup.storedID, storage: storage, encryption: backup.status.encryption, request: request,
                turns: isWhole ? verifications : nil, archives: archives, secrets: access.secrets(of: backup),
                keys: keys)
            await boards.checks.start(check, for: backup)
        case .cancelJobs:
            _ = await boards.transfers.forget(backup)
            _ = await boards.checks.forget(backup)
            _ = await boards.chores.forget(backup)
        case .remove(let storage, let endsLog):
            let removal = BackupRemoval(
                id: backup.storedID, clusterID: backup.status.clusterID, storage: storage, endsLog: endsLog,
                archives: archives, secrets: access.secrets(of: backup))
            await boards.chores.start(removal, for: backup)
        case .forgetSecrets: access.secretUsers.forget(RecordID(of: backup))
        case .wakeCluster:
            wakeups.wake(
                RecordID(EtcdCluster.kind, namespace: backup.metadata.namespace, name: backup.spec.clusterRef.name))
        }
    }
}
