import Observers
import Etcd
import Archive
import ControllerRuntime
import Model
import Plans
import Store
import System

/// Makes, watches and removes one backup, as ``BackupStep`` decides.
struct BackupReconciler: StageReconciler {
    typealias Decider = BackupStep
    typealias Object = EtcdBackup

    let reader: BackupReader
    let access: ClusterAccess
    let renewals: JobRenewals
    let keys: BackupKeys
    let archives: BackupArchives
    let origins: BackupOrigins
    let settings: BackupTransfer.Settings
    let boards: BackupBoards
    let wakeups: Wakeups
    let events: EventRecorder
    /// Lets two complete verifications run at a time, because each reads and hashes a whole database.
    ///
    /// Otherwise many could start at once, for example when the key of all backups is back in its Secret. With two, a
    /// storage that hangs does not stop all others.
    let verifications: Limiter = Limiter(limit: 2)

    func facts(of backup: EtcdBackup, in _: Timestamp) async -> BackupFacts { await reader.facts(of: backup) }

    func perform(_ effect: BackupEffect, for backup: EtcdBackup, noting facts: inout BackupFacts) async {
        switch effect {
        case .collect(.transfer): _ = await boards.transfers.collect(BackupTransfer.name, for: backup)
        case .collect(.check): _ = await boards.checks.collect(BackupLookup.name, for: backup)
        case .collect(.removal): _ = await boards.chores.collect(BackupRemoval.name, for: backup)
        case .transfer(let cluster):
            do {
                facts = .started(location: .success(try await startTransfer(of: backup, from: cluster)))
            } catch {
                facts = .started(location: .failure(BackupArchives.classify(error)))
            }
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

    /// Opens the storage and starts the job; returns the location of the backup.
    private func startTransfer(of backup: EtcdBackup, from cluster: EtcdCluster) async throws -> String {
        // New keys of a bucket do not end a transfer, because each request reads them.
        let source: JobSource<EtcdCluster> = JobSource(record: cluster, keepsSecrets: true) {
            BackupStep.wantedEncryption(of: backup, $0)?.encoded ?? .null
        }
        let spec: BackupStorageSpec = BackupStep.storage(of: backup, cluster)
        let storage: any BackupStorage = try await archives.storage(spec, with: access.secrets(of: backup))
        let transfer: BoundJob<BackupTransfer> = try await renewals.bound(to: source) {
            let keyring: BackupKeyring? = try await keys.keyring(
                backup.status.encryption, in: backup.metadata.namespace)
            // A backup that started before its format was recorded is stored as the member sends it.
            let form: StoredForm = StoredForm(
                compression: backup.status.compression ?? .none, key: try keyring?.current())
            let archive: BackupArchive = archives.archive(in: storage, keys: keyring)
            let destination: BackupTransfer.Destination = BackupTransfer.Destination(
                cluster: cluster, place: spec.place, archive: archive,
                pipeline: archives.pipeline(into: storage, form: form), encryption: backup.status.encryption,
                folder: FolderGuard(of: cluster, backup.status.incarnation, in: spec, origins, archives))
            return BackupTransfer(
                id: backup.storedID, to: destination, origins: origins, settings: settings,
                choices: ChoiceKeeper(store: origins.store, events: events),
                member: backup.metadata.annotations[EtcdBackup.memberAnnotation],
                haste: BackupStep.isRoutine(backup, of: cluster) ? nil : origins.finder.snapshots.turn(.awaited))
        }
        await boards.transfers.start(transfer, for: backup)
        return (try? BackupArchive(storage: storage).location(of: backup.storedID)) ?? ""
    }
}
