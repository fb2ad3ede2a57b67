import ControllerRuntime
import Model
import Plans
import Store
import System

/// Reads and performs for the copies of a cluster's backups.
struct CopyKeeper: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let renewals: JobRenewals
    let archives: BackupArchives
    let origins: BackupOrigins
    let jobs: JobBoard<Never, CopyResult>
    let logs: LiveLogs
    let turns: Limiter
    let wakeups: Wakeups

    func facts(of cluster: EtcdCluster) async throws -> BackupCopyFacts? {
        let wanted: [CopyJob] = BackupCopyStage.jobs(of: cluster)
        guard !wanted.isEmpty else { return nil }
        let backups: [EtcdBackup] = try await store.list(
            EtcdBackup.self, in: cluster.metadata.namespace, labels: [EtcdCluster.label: cluster.metadata.name])
        var facts: BackupCopyFacts = BackupCopyFacts(backups, defaultDirectory: archives.defaultDirectory)
        for job in wanted { facts.jobs[job] = await jobs.peek(job.name, for: cluster) }
        guard let log = logs[cluster.metadata.uid] else { return facts }
        facts.followed = log.copied
        let lacksJob: Bool = cluster.backupCopies.contains {
            $0.logRevision != nil && facts.jobs[.log(copy: $0.name)]?.isUnderway == false
        }
        log.expectSegment(after: lacksJob ? cluster.status.backup?.log?.revision : nil)
        return facts
    }

    func perform(_ effect: BackupCopyEffect, for cluster: EtcdCluster) async throws {
        func ends(_ route: CopyRoute) -> CopyEnds {
            CopyEnds(route: route, cluster: cluster, store: store, access: access, archives: archives, origins: origins)
        }
        switch effect {
        case .copy(let order):
            let round: BackupCopying = BackupCopying(order: order, ends: ends(order.route), turns: turns)
            await jobs.start(try await renewals.bound(round, to: .upkeep(of: cluster)), for: cluster)
        case .copyLog(let order):
            let copying: LogCopying = LogCopying(order: order, ends: ends(order.route), logs: logs, wakeups: wakeups)
            copying.recording?.setFollower(copying.follower, of: order.route.name)
            await jobs.start(try await renewals.bound(copying, to: .upkeep(of: cluster)), for: cluster)
        case .end(let job):
            if case .log(let copy) = job { logs[cluster.metadata.uid]?.setFollower(nil, of: copy) }
            await jobs.cancel(job.name, for: cluster)
            _ = await jobs.collect(job.name, for: cluster)
        // If the record has changed meanwhile, the next round asks again.
        case .verify(let backup): _ = try? await store.update(backup)
        }
    }
}

extension BackupCopyStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        try await parts.copies.facts(of: cluster)
    }
}

extension BackupCopyEffect: SharedEffect {
    func perform(for cluster: EtcdCluster, with parts: ClusterParts) async throws {
        try await parts.copies.perform(self, for: cluster)
    }
}
