package import Model

/// What is known about the backups of a cluster.
package struct ScheduleFacts: Sendable {
    /// The records with the label of the cluster.
    let backups: [EtcdBackup]
    /// The history of the cluster, with what its backups add to it.
    let history: ClusterHistoryStatus?
    /// The backups of the accepted incarnation.
    package let plan: BackupSchedulePlan
    /// The directory for backups whose settings name no storage.
    let defaultDirectory: String
    /// Whose the folder of the backups is; nil if that is not known yet.
    let folder: FolderFact?
    /// The controllers that are not known to have the storage of the newest good backup.
    package var lacking: [String] = []
    /// What the report says about them.
    package var lackingMessage: String = ""
    package var recording: JobState<ChangeLogPlan.Progress, Int64> = .absent
    /// The job that stores users and roles.
    package var rights: JobState<RightsPlan.Progress, Bool> = .absent

    package init(
        _ backups: [EtcdBackup], of cluster: EtcdCluster, defaultDirectory: String, folder: FolderFact? = nil,
        at now: Timestamp
    ) {
        var cluster = cluster
        ClusterIdentity.recallAcceptance(&cluster, from: backups)
        if case .succeeded(let time)? = folder { cluster.status.history?.acceptedTime = time }
        self.folder = folder
        plan = BackupSchedulePlan(backups, incarnation: cluster.acceptedIncarnation, at: now)
        for backup in backups
        where !cluster.status.doubtedMembers.isEmpty && backup.status.completionTime == cluster.history?.seenTime {
            AvoidedMembers.correctHistory(&cluster, by: backup)
        }
        if let newest = plan.good.first { ClusterIdentity.followHistory(&cluster, by: newest) }
        (self.backups, history, self.defaultDirectory) = (backups, cluster.status.history, defaultDirectory)
    }
}

/// What is done for the backups of a cluster.
package indirect enum ScheduleEffect: Sendable, Equatable {
    /// Creates the record of a backup, unless it exists.
    case create(EtcdBackup)
    /// Records the change log in a job: what follows a revision that is stored, or after a gap the present changes.
    case record(BackupStorageSpec, after: Int64?)
    /// Cancels that job; its end is a fact of a later step.
    case stopRecording
    /// Cancels and forgets all jobs of the change log.
    case endLog
    /// Stores the users and roles in a job, whenever they change.
    case recordRights
    /// Cancels and forgets that job.
    case endRights
    /// Removes the beginning of the change log in a job, which first waits for `delay`.
    case pruneLog(BackupStorageSpec, incarnation: String, through: Int64, delay: Duration)
    /// Applies retention. The first action that fails ends it with a warning, and the pass continues.
    case retain([RetentionAction])
    /// Drops the result of a job, which the step has seen.
    case collect(ScheduleJob)
}

/// The jobs of a cluster's backup policy.
package enum ScheduleJob: Sendable {
    case recording
    case listing
    case pruning
}

/// Applies a cluster's backup policy: creates a backup when one is due, keeps the change log, and reports the state.
package struct ScheduleStep {
    package var step: Step<EtcdCluster, ScheduleEffect>
    /// When the next step is due; nil if it waits for something else than a time.
    package var nextTime: Timestamp?
    /// What ``RetentionStep`` begins with; nil if nothing is removed in this pass.
    package var retention: RetentionFacts?

    /// It is shorter than the time after which a backup is overdue.
    private static let longestWaitForUsers: Duration = .seconds(45)

    /// Takes the next step for the backups of a cluster.
    package static func step(_ cluster: EtcdCluster, _ facts: ScheduleFacts, now: Timestamp) -> ScheduleStep {
        var step = Step<EtcdCluster, ScheduleEffect>(cluster)
        let plan = facts.plan
        let copies: [BackupCopyStatus] = cluster.status.backup?.copies ?? []
        step.record.status.history = facts.history
        if case .failed(let error) = facts.recording, let lost = (error as? BackupFailure)?.lostRevision {
            ClusterIdentity.noteFork(&step.record, lacking: lost)
        }
        if isForkExplained(in: step.record) { step.record.status.history?.forkedRevision = nil }
        guard let policy = cluster.spec.backup else {
            // The stage of the copies still has to end their jobs.
            step.record.status.backup = facts.backups.isEmpty && copies.isEmpty ? nil : plan.status(nextTime: nil)
            step.record.status.backup?.copies = copies
            step.record.status.backup?.maps = cluster.status.backup?.maps ?? []
            step.record.status.backup?.notSharedWith = facts.lacking
            step.record.status.conditions.removeAll { $0.type == .backupReady || $0.type == .logged }
            step.effects.append(.endLog)
            return ScheduleStep(step: step)
        }
        // While a lower revision is not accepted, the status shows the former backups. Only the new ones are pruned.
        let incarnation = step.record.backupIncarnation
        let wentBack = incarnation != step.record.acceptedIncarnation
        let current = wentBack ? BackupSchedulePlan(facts.backups, incarnation: incarnation, at: now) : plan
        let due = current.due(by: policy, at: now)
        // A first backup that fails keeps its due time; otherwise it would never become overdue.
        let wasDue = plan.hasNone ? cluster.status.backup?.nextTime : nil
        step.record.status.backup = plan.status(nextTime: due.map { min($0, wasDue ?? $0) })
        step.record.status.backup?.log = cluster.status.backup?.log
        step.record.status.backup?.maps = cluster.status.backup?.maps ?? []
        step.record.status.backup?.copies = copies
        let place = policy.storage.resolved(in: facts.defaultDirectory)
        let conflict: Condition? = facts.folder?.condition
        let need = ChangeLogPlan.advance(
            &step, plan, policy, facts.recording, in: place, conflict: conflict?.message, at: now)
        let recoverable = plan.recoverableTo(log: step.record.status.backup?.log)
        step.record.status.backup?.recoverableTo = recoverable
        step.record.status.backup?.notSharedWith = facts.lacking
        var ready = conflict ?? unjudgedConflict(of: cluster, facts) ?? current.condition(by: policy, at: now)
        if ready.status == .true, !facts.lacking.isEmpty {
            ready = Condition(.backupReady, .unknown, reason: "StorageNotShared", message: facts.lackingMessage)
        }
        if ready.status == .true { ready = RightsPlan.condition(facts.rights) ?? ready }
        step.record.status.conditions.set(ready, at: now, generation: cluster.metadata.generation)
        let isFormed = !cluster.status.clusterID.isEmpty && cluster.metadata.deletionTimestamp == nil
        // After a gap the change log needs a new backup; failures still delay it.
        let isNeeded: Bool =
            need == .needsBackup || lacksEncryption(current, by: policy) || lacksChoice(of: cluster, current, at: now)
        var next: Timestamp? = isNeeded && !plan.isRunning ? plan.retry(at: now) : due
        if let wanted = timeForNodeFiles(of: cluster, current, at: now) { next = next.map { min($0, wanted) } }
        // A first backup would lack the users, or fail because authentication is switched on while it runs.
        if plan.hasNone, cluster.lackOfUsers != nil, let first = step.record.status.backup?.nextTime {
            next = next.map { max($0, first + longestWaitForUsers) }
        }
        if let next, next <= now, isFormed, !cluster.spec.paused {
            step.effects.append(.create(backup(of: cluster, policy, at: now)))
            return ScheduleStep(step: step)
        }
        // A backup that is already due waits for the cluster, not for a time.
        let (later, restart) = (next.flatMap { $0 > now ? $0 : nil }, now + ChangeLogPlan.restartDelay)
        // While the cluster is paused, or its record may have an outdated retention, nothing is removed.
        return ScheduleStep(
            step: step, nextTime: need == .again ? min(later ?? restart, restart) : later,
            retention: cluster.spec.paused || cluster.isUnconfirmed || conflict?.reason == FolderFact.takenReason
                ? nil
                : RetentionFacts(
                    plan: current, retention: policy.retention, place: place,
                    prunesLog: !wentBack && conflict == nil
                        && cluster.status.doubtedMembers.allSatisfy(\.followed.isEmpty)))
    }

    /// Whether a member that was outvoted later may have been the only one that lacked the change of the log.
    ///
    /// The log then continues at the others, and finds the fork again if they lack the change too.
    private static func isForkExplained(in cluster: EtcdCluster) -> Bool {
        guard let history = cluster.history, history.forkedRevision != nil, let seen = history.seenTime else {
            return false
        }
        return cluster.status.doubtedMembers.contains { member in
            member.isOutvoted && !member.isCleared && member.agreedTime.map { $0 <= seen } ?? false
        }
    }

    /// The conflict about the folder that a former controller has found, until this one has judged the folder.
    private static func unjudgedConflict(of cluster: EtcdCluster, _ facts: ScheduleFacts) -> Condition? {
        guard facts.folder == nil, let former = FolderFact.problem(of: cluster) else { return nil }
        return former.observedGeneration == cluster.metadata.generation ? former : nil
    }

    /// When a backup is due for the files that a node has changed; nil if a backup has them.
    private static func timeForNodeFiles(of cluster: EtcdCluster, _ plan: BackupSchedulePlan, at now: Timestamp)
        -> Timestamp?
    {
        guard cluster.spec.backup?.nodeFiles != nil,
            let change = cluster.nodes.compactMap(\.changeTime).filter({ !$0.isAhead(of: now) }).max(),
            !plan.good.contains(where: { $0.metadata.creationTimestamp ?? change > change })
        else { return nil }
        // Several nodes often change together.
        return plan.retry(at: change + .seconds(10))
    }

    /// Whether no backup has followed the last acceptance of a cluster; the next one stores the choice.
    private static func lacksChoice(of cluster: EtcdCluster, _ plan: BackupSchedulePlan, at now: Timestamp) -> Bool {
        guard cluster.spec.backup?.suspend == false, let time = cluster.status.acceptances.last?.time,
            !time.isAhead(of: now)
        else { return false }
        return !plan.good.contains { $0.metadata.creationTimestamp ?? time >= time }
    }

    /// Whether no backup has the encryption that a policy asks for, so that the next one must not wait for its time.
    private static func lacksEncryption(_ plan: BackupSchedulePlan, by policy: BackupPolicy) -> Bool {
        policy.encryption != nil && !policy.suspend
            && !plan.good.contains { $0.status.encryption == policy.encryption && !$0.status.keyID.isEmpty }
    }

    /// The record of a scheduled backup that is due at a time.
    static func backup(of cluster: EtcdCluster, _ policy: BackupPolicy, at now: Timestamp) -> EtcdBackup {
        var backup = EtcdBackup()
        let stamp = now.description.filter { $0.isNumber }
        backup.metadata = ObjectMeta(name: "\(cluster.metadata.name)-\(stamp)", namespace: cluster.metadata.namespace)
        backup.metadata.labels = [EtcdCluster.label: cluster.metadata.name, EtcdBackup.scheduledLabel: "true"]
        backup.spec.clusterRef = LocalReference(name: cluster.metadata.name)
        backup.spec.storage = policy.storage
        return backup
    }
}
