package import Model

/// What is known about the storages of a cluster.
package struct RestoreMapFacts: Sendable {
    /// The backups of the accepted incarnation.
    let plan: BackupSchedulePlan
    /// The storages to check, each with its last map.
    package let maps: [RestoreMapStatus]
    /// The storage of the policy, with all defaults; without a policy, that of the newest good backup.
    let first: BackupStorageSpec?
    /// The checks, by `RestoreMapStatus.job`.
    package var jobs: [String: JobState<Never, StorageCheck>] = [:]
    /// The merges, by `RestoreMapStatus.mergeJob`.
    package var merges: [String: JobState<Never, Void>] = [:]
    /// The migrations of the namespace; nil if one cannot be read, which must not stop the backups.
    package var migrations: [EtcdMigration]?
    /// Whether the recorder runs, and stores changes as they come.
    var isRecording: Bool = false
    /// The end of its last segment that has changes without their times; 0 if there is none.
    var untimedThrough: Int64 = 0

    /// Finds the storages; `backups` are the records with the label of the cluster.
    package init(
        _ backups: [EtcdBackup], of cluster: EtcdCluster, defaultDirectory: String,
        recording: JobState<ChangeLogPlan.Progress, Int64>, at now: Timestamp
    ) {
        let incarnation: String = cluster.acceptedIncarnation
        let plan: BackupSchedulePlan = BackupSchedulePlan(backups, incarnation: incarnation, at: now)
        let first: BackupStorageSpec? =
            cluster.spec.backup?.storage.resolved(in: defaultDirectory) ?? plan.good.first?.status.storage
        var maps: [RestoreMapStatus] = []
        func add(_ storage: BackupStorageSpec, as role: RestoreMapStatus.Role, copy: String = "") {
            guard !maps.contains(where: { $0.storage.isSamePlace(as: storage) }) else { return }
            var map: RestoreMapStatus = cluster.restoreMap(of: storage, incarnation: incarnation) ?? RestoreMapStatus()
            // Other credentials may see other objects.
            if map.storage != storage || map.role != role { map.checks.state = "" }
            (map.role, map.copy, map.storage, map.incarnation) = (role, copy, storage, incarnation)
            maps.append(map)
        }
        let used: [BackupStorageSpec] = (plan.good + plan.lost).compactMap(\.status.storage)
        if let first, used.contains(where: first.isSamePlace) { add(first, as: .first) }
        for copy in cluster.backupCopies where copy.incarnation == incarnation && !copy.lastBackup.isEmpty {
            add(copy.storage.resolved(in: defaultDirectory), as: .copy, copy: copy.name)
        }
        for storage in used { add(storage, as: .other) }
        (self.plan, self.first, self.maps) = (plan, first, maps)
        if case .running(let progress?) = recording {
            isRecording = progress.problem == nil
            untimedThrough = progress.untimedThrough
        }
    }

    /// The good backups, newest first, and then the lost ones.
    var finished: [EtcdBackup] { plan.good + plan.lost }
}

package indirect enum RestoreMapEffect: Sendable, Equatable {
    /// Follows a ``StorageCheck`` in a job.
    case check(CheckOrder)
    /// Cancels a job if it runs, and drops its result.
    case end(String)
    /// Follows a ``LogMerge`` in a job, in the storage of a map.
    case merge(MergeOrder, in: RestoreMapStatus)
    /// Cancels a merge if it runs, and drops its result.
    case endMerge(String)
    /// Stores the record of a backup with a request for its verification.
    case verify(EtcdBackup)
    /// Stores the status of a backup that is withdrawn.
    case withdraw(EtcdBackup)
    /// Creates the record of a backup, unless it exists.
    case create(EtcdBackup)
}

/// Checks what each storage of a cluster really holds, and lets the status promise no more than that.
package enum RestoreMapStage: ClusterStage {
    /// The facts; nil if the cluster has no status of backups.
    package typealias Facts = RestoreMapFacts?

    package static func step(_ record: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, RestoreMapEffect
    > {
        var step: Step<EtcdCluster, RestoreMapEffect> = Step(record)
        guard let facts, let known = record.status.backup?.maps else { return step }
        if let migrations = facts.migrations {
            step.record.status.interludes = Interludes.updated(of: record, among: migrations, at: pass.now)
        }
        let cluster: EtcdCluster = step.record
        var (maps, isFollowing): ([RestoreMapStatus], Bool) = ([], false)
        for map in facts.maps {
            let others: [RestoreMapStatus] = facts.maps.filter { $0.role != .other && $0.job != map.job }
            var plan: MapPlan = MapPlan(map, of: cluster, facts, donors: others.map(\.storage), at: pass.now)
            let due: Timestamp = plan.advance(&step)
            pass.nextBackup = min(pass.nextBackup ?? due, due)
            maps.append(plan.map)
            isFollowing = isFollowing || plan.isFollowing
        }
        for former in known where !maps.contains(where: { $0.job == former.job }) {
            step.effects += [.end(former.job), .endMerge(former.mergeJob)]
        }
        step.record.status.backup?.maps = maps
        let unusable: Set<String> = Set(maps.filter { $0.role != .copy }.flatMap { $0.faults.map(\.backup) })
        promise(facts.plan.good.filter { !unusable.contains($0.storedName) }, isFollowing, in: &step.record)
        pass.retention?.unknown.formUnion(unusable)
        noteSubject(facts, in: &step.record)
        return step
    }

    /// Sets the times that the status promises, from the map of the first storage and the usable backups.
    private static func promise(_ usable: [EtcdBackup], _ isFollowing: Bool, in cluster: inout EtcdCluster) {
        guard var status = cluster.status.backup else { return }
        let (map, newest): (RestoreMapStatus?, Timestamp?) = (cluster.restoreMap, usable.first?.status.startTime)
        let last: RestoreSpan? = map?.spans.last
        status.recoverableFrom = usable.last.flatMap {
            $0.status.completionTime == nil ? nil : $0.exactFinishTime.nextWholeSecond
        }
        if map?.openGap != nil || usable.isEmpty {
            status.recoverableTo = [usable.isEmpty ? nil : last?.to, newest].compactMap(\.self).max()
        } else if isFollowing, let last, !Interludes.limit(map, of: cluster) {
            status.recoverableTo = last.to
        } else if status.recoverableTo == nil {
            // No schedule sets it again in a hibernated cluster.
            status.recoverableTo = [last?.to, newest].compactMap(\.self).max()
        }
        let isContinuous: Bool = map?.openGap == nil && map?.failures == 0 && status.log?.gapTime == nil
        let end: Timestamp? = status.recoverableTo
        status.log?.sinceTime = last.flatMap { isContinuous && $0.to >= end ?? $0.to ? $0.from : nil }
        cluster.status.backup = status
    }

    /// Notes which history, storages and key a trial restore must have tested to count.
    private static func noteSubject(_ facts: RestoreMapFacts, in cluster: inout EtcdCluster) {
        guard var drill = cluster.status.drill, let first = facts.first else { return }
        let newest: EtcdBackup? = facts.plan.good.first { $0.isMade(by: cluster.spec.backup, in: first) }
        var subject: DrillSubject = newest.map { DrillSubject(of: $0) } ?? DrillSubject()
        // No backup has the present settings yet, and so no trial restore.
        if newest == nil { subject.key = cluster.spec.backup?.encryption?.secretRef.name ?? "" }
        subject.incarnation = cluster.acceptedIncarnation
        subject.storages = [first.location] + (cluster.status.backup?.copies ?? []).map(\.storage.location)
        // An earlier release has not noted what it tested.
        for index in drill.history.indices
        where drill.history[index].subject == nil && drill.history[index].verdict != .unknown {
            let backup: EtcdBackup? = facts.finished.first { $0.metadata.name == drill.history[index].backup }
            drill.history[index].subject = backup.map { DrillSubject(of: $0) } ?? subject
        }
        drill.subject = subject
        cluster.status.drill = drill
    }
}

extension EtcdBackup {
    /// Whether it is in the present storage, and encrypted with a key of the present Secret or, like the policy, not.
    fileprivate func isMade(by policy: BackupPolicy?, in storage: BackupStorageSpec) -> Bool {
        status.storage?.isSamePlace(as: storage) ?? false && (policy == nil || policy?.encryption == status.encryption)
    }
}

extension DrillSubject {
    /// What a trial restore of a backup tests; `storage` is that of a copy from which it is read.
    init(of backup: EtcdBackup, in storage: BackupStorageSpec? = nil) {
        self.init()
        (incarnation, storages) = (backup.status.incarnation, [(storage ?? backup.status.storage)?.location ?? ""])
        key = backup.status.encryption.map { "\($0.secretRef.name)/\(backup.status.keyID)" } ?? ""
    }
}
