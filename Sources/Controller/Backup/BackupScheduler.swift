import Archive
import ControllerRuntime
import Model
import Plans
import Report
import Store

/// Applies a cluster's backup policy: creates a backup when one is due, removes those beyond retention, and reports the
/// state.
struct BackupScheduler {
    /// The delay before the controller tries again to remove backups that wait for a storage which does not answer.
    private static let absenceDelay = Duration.seconds(3600)

    let services: ControllerServices

    /// Takes the next step for the backups of a cluster; returns when the next backup is due.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Timestamp? {
        let labels = [ControllerServices.clusterLabel: cluster.metadata.name]
        let backups = try await services.store.list(EtcdBackup.self, in: cluster.metadata.namespace, labels: labels)
        ClusterIdentity.recallAcceptance(&cluster, from: backups)
        let plan = BackupSchedulePlan(backups, incarnation: cluster.acceptedIncarnation, at: now)
        if let newest = plan.good.first { ClusterIdentity.followHistory(&cluster, by: newest) }
        let lacking = services.archives.directories.controllers(without: plan.good.first?.status.storage, of: cluster)
        guard let policy = cluster.spec.backup else {
            cluster.status.backup = backups.isEmpty ? nil : plan.status(nextTime: nil)
            cluster.status.backup?.notSharedWith = lacking
            cluster.status.conditions.removeAll { $0.type == .backupReady || $0.type == .logged }
            await ChangeLogKeeper(services: services).end(cluster)
            return nil
        }
        // While a lower revision is not accepted, the status shows the former backups. Only the new ones are pruned.
        let wentBack = cluster.backupIncarnation != cluster.acceptedIncarnation
        let current = wentBack ? BackupSchedulePlan(backups, incarnation: cluster.backupIncarnation, at: now) : plan
        let due = current.due(by: policy, at: now)
        // A first backup that fails keeps its due time; otherwise it would never become overdue.
        let wasDue = plan.hasNone ? cluster.status.backup?.nextTime : nil
        let known = cluster.status.backup?.log
        cluster.status.backup = plan.status(nextTime: due.map { min($0, wasDue ?? $0) })
        cluster.status.backup?.log = known
        let log = ChangeLogKeeper(services: services)
        let step = await log.advance(&cluster, plan, policy, at: now)
        let recoverable = plan.recoverableTo(log: cluster.status.backup?.log)
        cluster.status.backup?.recoverableTo = recoverable
        cluster.status.backup?.notSharedWith = lacking
        let ready = current.condition(by: policy, at: now)
        cluster.status.conditions.set(
            UnsharedBackups(of: cluster)?.weakening(ready) ?? ready, at: now, generation: cluster.metadata.generation)
        let isFormed = !cluster.status.clusterID.isEmpty && cluster.metadata.deletionTimestamp == nil
        // After a gap the change log needs a new backup; failures still delay it.
        let next = step == .needsBackup && !plan.isRunning ? plan.retry(at: now) : due
        if let next, next <= now, isFormed, !cluster.spec.paused {
            try await make(for: cluster, policy, at: now)
            return nil
        }
        // While the cluster is paused, nothing is removed.
        if !cluster.spec.paused {
            await prune(current, cluster, policy, at: now)
            if !wentBack { await log.prune(plan, &cluster, policy) }
        }
        // A backup that is already due waits for the cluster, not for a time.
        let later = next.flatMap { $0 > now ? $0 : nil }
        return step == .again
            ? min(later ?? now + ChangeLogKeeper.restartDelay, now + ChangeLogKeeper.restartDelay) : later
    }

    private func make(for cluster: EtcdCluster, _ policy: BackupPolicy, at now: Timestamp) async throws {
        var backup = EtcdBackup()
        let stamp = now.description.filter { $0.isNumber }
        backup.metadata = ObjectMeta(name: "\(cluster.metadata.name)-\(stamp)", namespace: cluster.metadata.namespace)
        backup.metadata.labels = [
            ControllerServices.clusterLabel: cluster.metadata.name, EtcdBackup.scheduledLabel: "true",
        ]
        backup.spec.clusterRef = LocalReference(name: cluster.metadata.name)
        backup.spec.storage = policy.storage
        do {
            try await services.store.create(backup)
        } catch {
            // An interrupted pass has already created it.
            guard case .alreadyExists = error else { throw error }
        }
    }

    /// Removes scheduled backups beyond retention; backups made on request are kept.
    ///
    /// The record first gets the deletion policy Delete and is then deleted. Its finalizer removes the stored files,
    /// however often that is interrupted, so that neither files nor records are left behind. Backups that the storage
    /// locks, or that a running restore reads, are removed later.
    private func prune(
        _ plan: BackupSchedulePlan, _ cluster: EtcdCluster, _ policy: BackupPolicy, at now: Timestamp
    ) async {
        let scheduled = plan.good.filter { $0.metadata.labels[EtcdBackup.scheduledLabel] == "true" }
        let retained = RetentionPolicy(policy.retention)
        do {
            // Failed attempts have no stored files.
            for failure in plan.everFailed.dropFirst(retained.keepLast) {
                try await services.store.delete(failure)
            }
            let byName = Dictionary(scheduled.map { ($0.storedName, $0) }) { first, _ in first
            }
            // The storage is listed only if the records show that a backup is beyond retention. Backups from the future
            // are kept, and have no time in the plan.
            let surplus = RetentionPlan(of: scheduled, policy: retained, at: now).removed.filter {
                $0.status.completionTime != nil && !isKept($0, at: now)
            }
            guard let found = try await listStored(of: cluster, byName, policy, isWanted: !surplus.isEmpty) else {
                return
            }
            // The stored backups decide, not the records.
            let stored = found.stored.filter { byName[$0.name] != nil }
            let removed = RetentionPlan(of: stored, policy: retained, at: now).removed
            // Otherwise every pass would list all storages again.
            for var record in found.waiting(among: surplus, besides: removed) {
                record.metadata.annotations[EtcdBackup.keptUntilAnnotation] =
                    (now + Self.absenceDelay).wholeSeconds.description
                try await services.store.update(record)
            }
            guard !removed.isEmpty else { return }
            let inUse = BackupsInUse(of: cluster, by: try await services.store.list(EtcdCluster.self))
            for manifest in removed {
                guard var record = byName[manifest.name], !isKept(record, at: now),
                    !inUse.contains(manifest.name, record: record.metadata.name)
                else { continue }
                if let end = found.kept[manifest.name], now < end {
                    record.metadata.annotations[EtcdBackup.keptUntilAnnotation] = end.description
                    try await services.store.update(record)
                    services.events.normal(
                        cluster, "BackupKept", "\(record.metadata.name) is locked in its storage until \(end)")
                    continue
                }
                record.spec.deletionPolicy = .delete
                try await services.store.delete(try await services.store.update(record))
                services.events.normal(
                    cluster, "BackupPruned",
                    "removed \(record.metadata.name) with revision \(manifest.content.revision), which is beyond "
                        + "retention")
            }
        } catch {
            services.events.warning(cluster, "PruneFailed", "old backups cannot be removed: \(error)")
        }
    }

    /// The backups in the storage; nil until the job that lists them has finished, or if they are not needed.
    private func listStored(
        of cluster: EtcdCluster, _ backups: [String: EtcdBackup], _ policy: BackupPolicy, isWanted: Bool
    ) async throws -> BackupChore.Result? {
        if let result = await services.chores.takeResult(of: BackupChore.retention, for: cluster) {
            return try result.get()
        }
        guard isWanted else { return nil }
        let incarnation = ClusterIncarnation(
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: cluster.backupIncarnation)
        let (archives, secrets) = (services.archives, services.access.secrets(of: cluster))
        let clusterID = cluster.status.clusterID
        let present = archives.resolved(policy.storage)
        var former: [BackupStorageSpec] = []
        for place in backups.values.compactMap(\.status.storage) where place != present && !former.contains(place) {
            former.append(place)
        }
        // The job may wait for long, and needs only the names.
        let names = Set(backups.keys)
        await services.chores.start(BackupChore.retention, for: cluster) { [former] _ in
            let archive = try await archives.archive(present, with: secrets)
            try await archive.requireOwnership(of: incarnation, by: clusterID)
            var all = [archive]
            for place in former {
                // Its credentials may be gone; then its backups stay.
                if let archive = try? await archives.archive(place, with: secrets) { all.append(archive) }
            }
            var result = try await BackupChore.list(
                at: incarnation, in: all, named: names, by: RetentionPolicy(policy.retention))
            result.isPartial = result.isPartial || all.count <= former.count
            return result
        }
        return nil
    }

    /// Whether the storage locked a backup when it was last checked.
    private func isKept(_ backup: EtcdBackup, at now: Timestamp) -> Bool {
        backup.metadata.annotations[EtcdBackup.keptUntilAnnotation].flatMap { Timestamp($0) }.map { now < $0 } ?? false
    }
}
