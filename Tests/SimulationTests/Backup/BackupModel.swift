import Model

@testable import Plans

/// The loop of backups, with the facts and effects of ``BackupStep`` and the work of its jobs.
///
/// Secrets, keys and several controllers are not modelled.
final class BackupModel {
    private static let job = "job"

    private(set) lazy var loop = controller.addLoop(over: store.backups) { [unowned self] in try reconcile(&$0) }
    private(set) lazy var promises = BackupPromises(controller)
    private(set) lazy var retention = RetentionModel(controller)
    private(set) lazy var logs = ChangeLogModel(controller)
    private(set) lazy var storageChecks = StorageCheckModel(controller)
    private(set) lazy var merges = LogMergeModel(controller)
    private(set) lazy var copies = BackupCopyModel(controller)
    /// The uids of the clusters whose rights a job stores; only the tests with real etcd cover its work.
    var recordedRights: Set<String> = []

    private unowned let controller: ControllerModel
    private lazy var transfers: Board<TransferProgress, StoredBackup> = controller.addBoard(waking: loop)
    private lazy var checks: Board<Never, BackupPresence.Found> = controller.addBoard(waking: loop)
    private lazy var removals: Board<Never, RetentionListing> = controller.addBoard(waking: loop)

    init(_ controller: ControllerModel) {
        self.controller = controller
        loop.didStore = { [unowned self] in promises.check($0, since: $1) }
        controller.clusters.loop.follow(store.backups) { old, new in
            let isNews =
                old?.status.phase != new?.status.phase || old?.spec != new?.spec
                || old?.status.verifiedTime != new?.status.verifiedTime
            return isNews ? [(new ?? old)?.spec.clusterRef.name ?? ""] : []
        }
    }

    private var life: Life { controller.life }
    private var world: World { controller.world }
    private var store: RecordStore { controller.store }

    private func reconcile(_ backup: inout EtcdBackup) throws -> Outcome {
        var now = life.now
        return try controller.run(
            BackupStep.self, &backup, &now, facts: { backup, _ in facts(of: backup) }, perform: perform) ?? .settled
    }

    // MARK: Facts

    private func facts(of backup: EtcdBackup) -> BackupFacts {
        let cluster = store.clusters[backup.spec.clusterRef.name]
        guard backup.metadata.deletionTimestamp == nil else { return facts(ofDeleted: backup, cluster) }
        switch backup.status.phase {
        case .failed: return .none
        case .succeeded, .lost: return .finished(BackupPresence.Facts(check: checks[backup].peek(Self.job)))
        case .pending:
            guard let cluster else { return .noCluster }
            let storage = BackupStep.wantedStorage(of: backup, cluster)
            return .pending(cluster, storage.resolved(in: ModelStorage.defaultDirectory))
        case .running:
            let job = transfers[backup].peek(Self.job)
            guard case .absent = job else { return .transfer(job) }
            return cluster.map(BackupFacts.startable) ?? .noCluster
        }
    }

    private func facts(ofDeleted backup: EtcdBackup, _ cluster: EtcdCluster?) -> BackupFacts {
        let (transfer, check) = (transfers[backup].peek(Self.job), checks[backup].peek(Self.job))
        guard case (.absent, .absent) = (transfer, check) else {
            return .busy(isRunning: transfer.isUnderway || check.isUnderway)
        }
        let removal = removals[backup].peek(Self.job)
        if !BackupStep.removesFiles(backup), removal.isUnderway { return .busy(isRunning: true) }
        return .deleted(removal: removal, cluster, defaultDirectory: ModelStorage.defaultDirectory)
    }

    // MARK: Effects

    private func perform(_ effect: BackupEffect, for backup: EtcdBackup, noting facts: inout BackupFacts) {
        let name = backup.storedName
        switch effect {
        case .collect(.transfer): _ = transfers[backup].collect(Self.job)
        case .collect(.check): _ = checks[backup].collect(Self.job)
        case .collect(.removal): _ = removals[backup].collect(Self.job)
        case .transfer(let cluster):
            let isStored = store.backups[backup.name]?.status.phase == .running
            life.require(isStored, .modelled, "\(name) is made before its start is stored")
            transfers[backup].start(Self.job) { [unowned self] in
                let storage = world.storage(backup.status.storage)
                let file = try storage.file(name) == nil ? make(backup, of: cluster, in: storage) : storage.read(name)
                promises.noteSeen(file)
                return file.figures
            }
            facts = .started(location: .success(name))
        case .check(let storage, let isWhole, let request):
            checks[backup].start(Self.job) { [unowned self] in
                let file = try world.storage(storage).read(name, isWhole: isWhole)
                promises.noteSeen(file)
                return BackupPresence.Found(sha256: file.figures.sha256, request: request)
            }
        case .cancelJobs:
            transfers[backup].cancelAll()
            checks[backup].cancelAll()
            removals[backup].cancelAll()
        case .remove(let storage, _):
            life.require(backup.spec.deletionPolicy == .delete, .backupKept, "\(name) is removed against its policy")
            removals[backup].start(Self.job) { [unowned self] in
                promises.checkRemoval(of: try world.storage(storage).remove(name), by: backup)
                return RetentionListing()
            }
        case .forgetSecrets: break
        case .wakeCluster: controller.clusters.loop.wake(backup.spec.clusterRef.name)
        }
    }

    private func make(_ backup: EtcdBackup, of cluster: EtcdCluster, in storage: ModelStorage) throws
        -> ModelStorage.File
    {
        guard try controller.connect(to: cluster) === world.raft(of: cluster) else {
            throw ModelError("another cluster answers")
        }
        let health = controller.clusters.observer(of: cluster).observe(cluster)
        let verdict = MemberVerdict(
            of: store.inspections.all.filter {
                $0.spec.type == .consistency && $0.spec.clusterRef.name == cluster.metadata.name
            })
        let choice =
            try BackupSource.learner(of: cluster, in: health, by: verdict)
            ?? BackupSource.choose(from: health, by: verdict).get()
        guard let home = world.listener(at: choice.member.endpoint), let keys = home.data?.state.keys else {
            throw ModelError("\(choice.member.name) sends no snapshot")
        }
        var figures = StoredBackup()
        (figures.name, figures.sha256) = (backup.storedName, backup.storedName)
        (figures.startTime, figures.finishTime) = (life.now, life.now)
        figures.clusterID = cluster.status.clusterID
        figures.member = home.name
        figures.etcdVersion = home.process?.launch.settings.version ?? ""
        figures.heldRevision = keys.revision
        figures.keys = Int64(keys.writes.count)
        figures.hashKV = Int64(keys.writes.last ?? 0)
        figures.doubt = choice.doubt ?? ""
        var owner = BackedUpCluster()
        (owner.name, owner.incarnation) = (cluster.metadata.name, backup.status.incarnation)
        let file = try storage.write(figures, keys, of: owner)
        life.count("backup", "\(backup.name) is stored with revision \(keys.revision)")
        return file
    }
}
