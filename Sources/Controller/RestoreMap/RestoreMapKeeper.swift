import ControllerRuntime
import Members
import Model
import Plans
import Store

/// Reads and performs for the maps of a cluster's storages.
struct RestoreMapKeeper: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let renewals: JobRenewals
    let archives: BackupArchives
    let origins: BackupOrigins
    let jobs: JobBoard<Never, StorageCheck>
    let merges: JobBoard<Never, Void>
    let backups: JobBoard<TransferProgress, StoredBackup>
    let logs: JobBoard<ChangeLogPlan.Progress, Int64>
    let installed: InstalledEtcd

    func facts(of cluster: EtcdCluster, at now: Timestamp) async throws -> RestoreMapFacts? {
        guard cluster.status.backup != nil else { return nil }
        let backups: [EtcdBackup] = try await store.list(
            EtcdBackup.self, in: cluster.metadata.namespace, labels: [EtcdCluster.label: cluster.metadata.name])
        var facts: RestoreMapFacts = RestoreMapFacts(
            backups, of: cluster, defaultDirectory: archives.defaultDirectory,
            recording: await logs.peek(ChangeLogRecording.name, for: cluster), at: now)
        for job in facts.maps.map(\.job) { facts.jobs[job] = await jobs.peek(job, for: cluster) }
        for job in facts.maps.map(\.mergeJob) { facts.merges[job] = await merges.peek(job, for: cluster) }
        facts.migrations = try? await store.list(EtcdMigration.self, in: cluster.metadata.namespace)
        return facts
    }

    func perform(_ effect: RestoreMapEffect, for cluster: EtcdCluster) async throws {
        switch effect {
        case .check(let order):
            let check: StorageChecking = StorageChecking(order: order, cluster: cluster, keeper: self)
            await jobs.start(try await renewals.bound(check, to: .upkeep(of: cluster)), for: cluster)
        case .end(let job):
            await jobs.cancel(job, for: cluster)
            _ = await jobs.collect(job, for: cluster)
        case .merge(let order, let map):
            let merge: LogMerging = LogMerging(order: order, map: map, cluster: cluster, keeper: self)
            await merges.start(try await renewals.bound(merge, to: merge.source), for: cluster)
        case .endMerge(let job):
            await merges.cancel(job, for: cluster)
            _ = await merges.collect(job, for: cluster)
        // If the record has changed meanwhile, the next check asks again.
        case .verify(let backup): _ = try? await store.update(backup)
        case .withdraw(let backup): _ = try? await store.updateStatus(backup)
        case .create(let backup): try await store.request(backup)
        }
    }
}

extension RestoreMapStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        try await parts.maps.facts(of: cluster, at: pass.now)
    }
}

extension RestoreMapEffect: SharedEffect {
    func perform(for cluster: EtcdCluster, with parts: ClusterParts) async throws {
        try await parts.maps.perform(self, for: cluster)
    }
}
