import Model

@testable import Plans

/// What the controller promises about backups, checked against what the storages really hold.
final class BackupPromises {
    /// The longest time between the end of a job and a decision that rests on its result.
    private static let reaction = Duration.seconds(60)

    private unowned let controller: ControllerModel
    // All of these are by the name in the storage.
    /// When a job last found a backup.
    private var seenTimes: [String: Timestamp] = [:]
    /// When a record was first stored with the result that its backup is damaged.
    private var damageTimes: [String: Timestamp] = [:]
    /// When retention or a requested prune deleted a record.
    private var pruneTimes: [String: Timestamp] = [:]
    /// The backups that users have deleted themselves.
    private var discarded: [ModelStorage.File] = []

    init(_ controller: ControllerModel) { self.controller = controller }

    private var life: Life { controller.life }
    private var world: World { controller.world }
    private var records: [EtcdBackup] { controller.store.backups.all }

    func noteSeen(_ file: ModelStorage.File) { seenTimes[file.name] = life.now }

    func isKnownDamaged(_ backup: EtcdBackup) -> Bool { damageTimes[backup.storedName] != nil }

    // MARK: Removals

    /// Checks the decision to remove a backup.
    func checkPruning(of backup: EtcdBackup) {
        pruneTimes[backup.storedName] = life.now
        life.require(
            backup.metadata.labels[EtcdBackup.scheduledLabel] != nil, .backupKept, "a user has made \(backup.name)")
        let files = files(of: backup.status.incarnation)
        let hasNewer = records.contains { other in
            other.name != backup.name && other.heldRevision >= backup.heldRevision && other.status.phase == .succeeded
                && other.metadata.deletionTimestamp == nil
                && files.contains { $0.name == other.storedName && seemsRestorable($0, at: life.now) }
        }
        // The last restorable one is judged when its files are removed.
        if world.file(of: backup)?.isRestorable != true || files.count(where: \.isRestorable) > 1 {
            life.require(hasNewer, .backupKept, "no storage has a good backup after \(backup.name)")
        }
        for cluster in controller.store.clusters.all {
            guard let restore = cluster.status.restore, restore.backup == backup.storedName else { continue }
            life.require(
                [.succeeded, .failed].contains(restore.phase) || cluster.metadata.deletionTimestamp != nil, .backupKept,
                "\(backup.name) is removed while \(cluster.metadata.name) is restored from it")
        }
    }

    /// Checks that the files which were just removed were not the last ones from which their cluster can be restored.
    ///
    /// The controller does not answer for what a user deletes, nor for harm that it could not know of when it decided.
    func checkRemoval(of file: ModelStorage.File, by backup: EtcdBackup) {
        guard let decided = pruneTimes[file.name] else {
            file.loss = file.loss ?? (.gone, backup.metadata.deletionTimestamp ?? life.now)
            return discarded.append(file)
        }
        guard file.isRestorable else { return }
        let others = files(of: backup.status.incarnation)
        guard !others.contains(where: \.isRestorable) else { return life.count("a restorable backup remains") }
        life.count("unknown harm takes the last backup", "\(backup.name) was the last backup that could be restored")
        life.require(
            others.contains { seemsRestorable($0, at: decided) }, .restorableBackup,
            "\(backup.name) is removed, and all other backups were lost or damaged before that was decided")
    }

    /// Checks the decision to remove the beginning of a change log.
    func checkPruning(
        of incarnation: String, in storage: BackupStorageSpec, through revision: Int64, keeping retention: Duration?
    ) {
        // The log's own retention needs a backup from before its time.
        let hasBase = records.contains { record in
            record.status.phase == .succeeded && record.status.storage == storage && record.heldRevision >= revision
                && retention.map { life.now - record.finishTime >= $0 } ?? false
        }
        guard !hasBase else { return }
        let needed = records.first {
            $0.status.phase == .succeeded && $0.metadata.deletionTimestamp == nil && $0.status.storage == storage
                && $0.status.incarnation == incarnation && $0.heldRevision < revision
        }
        life.require(needed == nil, .backupKept, "the changes after \(needed?.name ?? "") are removed")
    }

    private func files(of incarnation: String) -> [ModelStorage.File] {
        (world.storages.flatMap(\.files) + discarded).filter { $0.owner.incarnation == incarnation }
    }

    /// Whether neither a listing just before a time nor a verification had shown anything wrong.
    private func seemsRestorable(_ file: ModelStorage.File, at time: Timestamp) -> Bool {
        file.wasWhole(at: time - Self.reaction) && damageTimes[file.name] ?? time >= time
    }

    // MARK: What a status says

    /// Checks what the pass over a backup has stored.
    func check(_ backup: EtcdBackup, since base: EtcdBackup) {
        let (status, file) = (backup.status, world.file(of: backup))
        if status.phase == .succeeded, status.checkedTime != base.status.checkedTime || base.status.phase != .succeeded
        {
            // The files may have been harmed since the job has ended.
            let seen = seenTimes[backup.storedName]
            life.require(
                seen.map { life.now - $0 <= Self.reaction } ?? false, .freshEvidence,
                "\(backup.name) is Succeeded without a manifest")
            life.require(!isKnownDamaged(backup), .freshEvidence, "\(backup.name) is Succeeded although it is damaged")
        }
        if status.phase == .lost, file?.isDamaged ?? false, !isKnownDamaged(backup) {
            damageTimes[backup.storedName] = life.now
        }
        guard base.metadata.deletionTimestamp != nil, backup.metadata.finalizers.isEmpty else { return }
        life.require(
            base.spec.deletionPolicy == .retain || file == nil, .converges,
            "the files of \(backup.name) are left without a record")
    }

    /// Checks the conditions that the schedule has just set.
    func checkConditions(of cluster: EtcdCluster) {
        guard let policy = cluster.spec.backup else { return }
        let conditions = cluster.status.conditions
        if conditions[.logged]?.status == .true {
            let age = world.storage(policy.storage).loggedUntil[cluster.metadata.name].map { life.now - $0 }
            life.require(
                age.map { $0 <= .seconds(105) } ?? false, .freshEvidence,
                "Logged is True, but the storage has no changes of the last minutes")
        }
        guard let ready = conditions[.backupReady] else { return }
        life.count("BackupReady \(ready.reason)")
        // While a lower revision is not accepted, the status names a backup of the former history.
        guard ready.status == .true, cluster.backupIncarnation == cluster.acceptedIncarnation else { return }
        let newest = controller.store.backups[cluster.status.backup?.lastBackup ?? ""]
        life.require(
            newest?.status.phase == .succeeded
                && life.now - (seenTimes[newest?.storedName ?? ""] ?? Life.start) <= .seconds(10_801),
            .freshEvidence, "BackupReady is True, but no job has seen the backup for three hours")
        life.require(
            life.now - (newest?.finishTime ?? Life.start) <= policy.period * 2 + .seconds(60), .freshEvidence,
            "BackupReady is True, although two backups were missed")
    }
}

extension BackupPolicy {
    /// The longest time between two backups; the schedules of all scenarios are hourly.
    var period: Duration { (interval ?? .seconds(3600)) + jitter }
}
