import Archive
import ControllerRuntime
import Inspectors
import Model
import Plans
import Store

/// Reads and performs for a cluster's backup policy.
struct BackupScheduler: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let renewals: JobRenewals
    let archives: BackupArchives
    let origins: BackupOrigins
    let chores: JobBoard<Never, RetentionListing>
    let logs: JobBoard<ChangeLogPlan.Progress, Int64>
    let rights: JobBoard<RightsPlan.Progress, Bool>
    let liveLogs: LiveLogs
    let idleTimes: IdleTimes
    let events: EventRecorder
    let wakeups: Wakeups

    func facts(of cluster: EtcdCluster, at now: Timestamp) async throws -> ScheduleFacts {
        let backups = try await store.list(
            EtcdBackup.self, in: cluster.metadata.namespace, labels: [EtcdCluster.label: cluster.metadata.name])
        let folder: FolderFact? = cluster.spec.backup.flatMap {
            self.folder(of: cluster, cluster.backupIncarnation, in: $0.storage).fact
        }
        var facts = ScheduleFacts(
            backups, of: cluster, defaultDirectory: archives.defaultDirectory, folder: folder, at: now)
        facts.lacking = archives.directories.controllers(without: facts.plan.good.first?.status.storage, of: cluster)
        if !facts.lacking.isEmpty { facts.lackingMessage = UnsharedBackups.message(missingAt: facts.lacking) }
        if cluster.spec.backup?.log != nil {
            facts.recording = BackupArchives.classify(await logs.peek(ChangeLogRecording.name, for: cluster))
        }
        if case .running(var progress?) = facts.recording {
            progress.hasUnstored = liveLogs[cluster.metadata.uid]?.unstored.isEmpty == false
            facts.recording = .running(progress)
        }
        facts.rights = await rights.peek(RightsRecording.name, for: cluster)
        return facts
    }

    func complete(_ known: RetentionFacts, of cluster: EtcdCluster, at now: Timestamp) async -> RetentionFacts {
        var facts = known
        facts.listing = await chores.peek(RetentionSurvey.name, for: cluster)
        if RetentionStep.removes(facts, now: now) {
            do {
                facts.clusters = .success(try await store.list(EtcdCluster.self))
            } catch {
                facts.clusters = .failure(error)
            }
        }
        if facts.prunesLog { facts.pruning = await logs.peek(ChangeLogPruning.name, for: cluster) }
        return facts
    }

    func perform(_ effect: ScheduleEffect, for cluster: EtcdCluster) async throws {
        switch effect {
        case .create(let backup): try await store.request(backup)
        case .collect(.recording): _ = await logs.collect(ChangeLogRecording.name, for: cluster)
        case .collect(.listing): _ = await chores.collect(RetentionSurvey.name, for: cluster)
        case .collect(.pruning): _ = await logs.collect(ChangeLogPruning.name, for: cluster)
        case .record(let place, let known):
            let recording = ChangeLogRecording(
                cluster: cluster, id: Self.id(cluster.acceptedIncarnation, of: cluster), place: place, known: known,
                secrets: access.secrets(of: cluster), store: store, renewals: renewals, archives: archives,
                origins: origins, logs: liveLogs, idleTimes: idleTimes, wakeups: wakeups)
            await logs.start(recording, for: cluster)
        case .stopRecording: await logs.cancel(ChangeLogRecording.name, for: cluster)
        case .endLog: _ = await logs.forget(cluster)
        case .recordRights:
            let recording: RightsRecording = RightsRecording(
                cluster: cluster, store: store, access: access, renewals: renewals, archives: archives,
                origins: origins, wakeups: wakeups)
            await rights.start(recording, for: cluster)
        case .endRights: _ = await rights.forget(cluster)
        case .pruneLog(let place, let incarnation, let revision, let delay):
            let pruning = ChangeLogPruning(
                cluster: cluster, store: store,
                id: Self.id(incarnation, of: cluster), place: place, revision: revision, delay: delay,
                archives: archives, secrets: access.secrets(of: cluster),
                folder: folder(of: cluster, incarnation, in: place))
            await logs.start(try await renewals.bound(pruning, to: .upkeep(of: cluster)), for: cluster)
        case .retain(let actions):
            do {
                for action in actions { try await apply(action, for: cluster) }
            } catch {
                events.warning(cluster, "PruneFailed", RetentionStep.failure(error))
            }
        }
    }

    private func apply(_ action: RetentionAction, for cluster: EtcdCluster) async throws {
        switch action {
        case .dropFailure(let record): try await store.delete(record)
        case .list(let present, let former, let names, let retention):
            var survey = RetentionSurvey(
                incarnation: Self.id(cluster.backupIncarnation, of: cluster), clusterID: cluster.status.clusterID,
                present: present, former: former, names: names, policy: RetentionPolicy(retention),
                inUse: BackupsInUse(of: cluster, by: try await store.list(EtcdCluster.self)), archives: archives,
                secrets: access.secrets(of: cluster))
            survey.folder = folder(of: cluster, cluster.backupIncarnation, in: present)
            for backup in try await store.list(
                EtcdBackup.self, in: cluster.metadata.namespace, labels: [EtcdCluster.label: cluster.metadata.name])
            {
                survey.locks[backup.storedName] = backup.metadata.annotations[EtcdBackup.keptUntilAnnotation].flatMap {
                    Timestamp($0)
                }
            }
            await chores.start(survey, for: cluster)
        case .keep(let record, let news):
            try await store.update(record)
            if let news { events.normal(cluster, "BackupKept", news) }
        case .remove(let record, let news):
            try await store.delete(try await store.update(record))
            events.normal(cluster, "BackupPruned", news)
        }
    }

    func folder(of cluster: EtcdCluster, _ incarnation: String, in place: BackupStorageSpec) -> FolderGuard {
        FolderGuard(of: cluster, incarnation, in: place, origins, archives)
    }

    private static func id(_ incarnation: String, of cluster: EtcdCluster) -> ClusterIncarnation {
        ClusterIncarnation(namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: incarnation)
    }
}

extension ScheduleStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws
        -> ScheduleFacts
    {
        try await parts.backups.facts(of: cluster, at: pass.now)
    }
}

extension RetentionStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async -> Facts {
        guard let known = pass.retention else { return nil }
        return await parts.backups.complete(known, of: cluster, at: pass.now)
    }
}

extension ScheduleEffect: SharedEffect {
    func perform(for cluster: EtcdCluster, with parts: ClusterParts) async throws {
        try await parts.backups.perform(self, for: cluster)
    }
}
