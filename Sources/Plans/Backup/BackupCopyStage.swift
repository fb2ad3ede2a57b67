package import Model

/// What is known about the copies of a cluster's backups.
package struct BackupCopyFacts: Sendable {
    /// The records with the label of the cluster.
    let backups: [EtcdBackup]
    let defaultDirectory: String
    package var jobs: [CopyJob: JobState<Never, CopyResult>] = [:]
    /// What the jobs that still follow the change log have copied without a gap, by the name of the copy.
    package var followed: [String: LogCopyOrder] = [:]

    package init(_ backups: [EtcdBackup], defaultDirectory: String) {
        (self.backups, self.defaultDirectory) = (backups, defaultDirectory)
    }
}

package enum BackupCopyEffect: Sendable, Equatable {
    /// Follows a ``CopyRound`` in a job.
    case copy(CopyOrder)
    /// Copies the newest segments of the change log in a job.
    case copyLog(LogCopyOrder)
    /// Cancels a job if it runs, and drops its result.
    case end(CopyJob)
    /// Stores the record of a backup with a request for its verification.
    case verify(EtcdBackup)
}

/// Copies backups and change log from the first storage to further ones; the members are not asked.
package enum BackupCopyStage: ClusterStage {
    /// The facts; nil if the cluster has no ``jobs(of:)``.
    package typealias Facts = BackupCopyFacts?

    /// The jobs whose states are facts.
    package static func jobs(of cluster: EtcdCluster) -> [CopyJob] {
        (cluster.spec.backup?.copies ?? []).flatMap { [CopyJob.round(copy: $0.name), .log(copy: $0.name)] }
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, BackupCopyEffect
    > {
        var step: Step<EtcdCluster, BackupCopyEffect> = Step(cluster)
        guard let known = cluster.status.backup?.copies, facts != nil || !known.isEmpty else { return step }
        var states: [BackupCopyStatus] = []
        if let facts, let policy = cluster.spec.backup, !cluster.status.incarnation.isEmpty {
            for copy in policy.copies {
                var plan: CopyPlan = CopyPlan(copy, of: cluster, policy, facts, at: pass.now)
                let due: Timestamp = plan.advance(&step, showsLog: pass.showsLog)
                pass.nextBackup = min(pass.nextBackup ?? due, due)
                states.append(plan.status)
            }
        }
        // The objects of a copy that was taken from the spec stay in their storage.
        for former in known where !states.contains(where: { $0.name == former.name }) {
            step.effects += [.end(.round(copy: former.name)), .end(.log(copy: former.name))]
        }
        step.record.status.backup?.copies = states
        return step
    }
}
