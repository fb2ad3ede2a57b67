import ControllerRuntime
import Model
import Plans
import System

/// Reads and performs for the encryption of what a cluster has stored.
struct SealingKeeper: Sendable {
    let access: ClusterAccess
    let renewals: JobRenewals
    let archives: BackupArchives
    let jobs: JobBoard<SealingResult, Void>
    /// Lets one listing run at a time in each storage, because all clusters list theirs after a start.
    let listings: Limiter
    let wakeups: Wakeups
}

extension SealingStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async -> Facts {
        // Most clusters have no such job, and their passes must not wait for the board.
        guard cluster.spec.backup?.encryption != nil || cluster.status.conditions[.encrypted] != nil else {
            return .absent
        }
        return await parts.sealing.jobs.peek(SealingJob.name, for: cluster)
    }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, with parts: ClusterParts)
        async
    {
        switch effect {
        case .start:
            await parts.sealing.jobs.start(
                SealingJob(cluster: cluster, keeper: parts.sealing, origins: parts.backups.origins), for: cluster)
        case .end: _ = await parts.sealing.jobs.forget(cluster)
        }
    }
}
