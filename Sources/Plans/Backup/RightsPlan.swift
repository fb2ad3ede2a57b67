package import Model

/// Keeps a job that stores the users and roles of a cluster, as long as it has a backup to which they can be added.
package enum RightsPlan {
    /// Whether the job keeps up with the changes.
    package struct Progress: Sendable, Equatable {
        /// Why the present rights are not stored; nil if they are.
        private(set) var problem: String?
        private var since: Timestamp?
        /// Whether the problem has lasted so long that a restore may return a right that was taken away a minute ago.
        package private(set) var isLasting: Bool = false

        package init() {}

        /// The progress after another round.
        package func next(problem: String?, at now: Timestamp) -> Progress {
            guard let problem else { return Progress() }
            var next: Progress = self
            next.problem = problem
            next.since = since ?? now
            next.isLasting = now - (since ?? now) >= .seconds(40)
            return next
        }
    }

    /// Starts or ends the job; nil if it is as it should be.
    static func effect(for cluster: EtcdCluster, _ backups: BackupSchedulePlan, _ job: JobState<Progress, Bool>)
        -> ScheduleEffect?
    {
        let isWanted: Bool =
            cluster.spec.backup?.suspend == false && cluster.metadata.deletionTimestamp == nil
            && !cluster.status.clusterID.isEmpty && !backups.good.isEmpty
        if case .absent = job { return isWanted ? .recordRights : nil }
        return isWanted && job.isUnderway ? nil : .endRights
    }

    /// The condition BackupReady while changed rights are not stored; nil if they are.
    static func condition(_ job: JobState<Progress, Bool>) -> Condition? {
        guard case .running(let progress?) = job, progress.isLasting, let problem = progress.problem else { return nil }
        return Condition(
            .backupReady, .false, reason: "RightsNotStored",
            message: "changes of users and roles are not stored, so a restore may return former rights: \(problem)")
    }
}
