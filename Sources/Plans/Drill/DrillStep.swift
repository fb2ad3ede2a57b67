import Inspectors
package import Model

/// What a trial restore needs done or read; the answers are in ``DrillFacts``.
package enum DrillEffect: Equatable, Sendable {
    /// Lists the records of the cluster's backups (`backups`).
    case readBackups
    /// Reads the cluster of the trial restore (`copy`).
    case readCopy(String)
    /// Reads the backup of the trial restore (`backup`).
    case readBackup(String)
    /// Reads the health inspection of the cluster, which has the quota of Imported members (`inspections`).
    case readInspections
    /// Lists the etcd versions that are installed (`installed`).
    case readVersions
    /// Lists the clusters of all namespaces that have the label of a trial restore (`drills`).
    case readDrills
    /// Takes the turn if it is free (`hasTurn`).
    case takeTurn
    /// Keeps the turn beyond the limit, because an earlier controller may have started the trial restore.
    case keepTurn
    case releaseTurn
    /// Creates the record, unless its name is taken (`creationTime`).
    case create(EtcdCluster)
    case delete(EtcdCluster)
}

/// What a pass has learned for trial restores; a field has a meaning only after its effect.
package struct DrillFacts: RoundFacts {
    package var done: [DrillEffect] = []
    package var backups: [EtcdBackup] = []
    package var copy: EtcdCluster?
    package var backup: EtcdBackup?
    package var inspections: [EtcdInspection] = []
    package var installed: [String] = []
    package var drills: [EtcdCluster] = []
    package var hasTurn: Bool = false
    /// When the record was created; nil if its name was taken.
    package var creationTime: Timestamp?

    package init() {}
}

/// Makes trial restores: restores a state of a cluster into a new cluster of one member, and removes it
/// again.
///
/// The new cluster is an ordinary record with `spec.restore`, whose restore verifies everything, and it serves no
/// client. Each step is stored before it is taken, so that a restarted controller continues. The original cluster is not
/// contacted: it may be down, and then its backups matter most.
///
/// It uses one of the two places for restores, so a real restore never waits for it. Reports and fleet metrics omit the
/// new cluster, and nothing inspects it or backs it up. Members that require authentication are verified by their
/// files, without a password.
package struct DrillStep {
    /// The longest interval between two steps of a trial restore.
    private static let pollInterval: Duration = .seconds(1)
    private static let turnRetryDelay: Duration = .seconds(5)

    private var step: Step<EtcdCluster, DrillEffect>
    private let facts: DrillFacts
    private let now: Timestamp

    private var cluster: EtcdCluster {
        get { step.record }
        _modify { yield &step.record }
    }

    /// Whether no step would change anything; most clusters of a fleet are spared the copies of their record.
    package static func isIdle(_ cluster: EtcdCluster) -> Bool {
        cluster.spec.backup?.drill == nil && cluster.status.drill == nil && cluster.status.conditions[.drilled] == nil
            && cluster.metadata.annotations[EtcdCluster.drillKey] == nil
    }

    /// The next round, which never ends the pass, and when the following step is due.
    package static func step(
        _ cluster: EtcdCluster, _ facts: DrillFacts, now: Timestamp
    ) -> (step: Step<EtcdCluster, DrillEffect>, due: Timestamp?) {
        guard !cluster.isDrill else { return (Step(cluster), nil) }
        var draft = DrillStep(step: Step(cluster), facts: facts, now: now)
        let due: Timestamp?
        do {
            try draft.noteLapses()
            due = try draft.advance()
            // A trial restore can be outdated when it ends.
            try draft.noteLapses()
        } catch {
            return (error.step(cluster), nil)
        }
        let plan = DrillPlan(cluster.spec.backup?.drill, draft.cluster.status.drill)
        draft.cluster.status.drill?.staleTime = plan.staleTime?.wholeSeconds
        if let condition = plan.condition(at: now) {
            draft.cluster.status.conditions.set(condition, at: now, generation: cluster.metadata.generation)
        } else {
            draft.cluster.status.conditions.removeAll { $0.type == .drilled }
        }
        return (draft.step, due)
    }

    private mutating func noteLapses() throws(Awaited<DrillEffect>) {
        guard cluster.status.drill?.lastSuccess != nil else { return }
        try facts.after(.readBackups)
        DrillLapses.mark(&step.record, among: facts.backups, at: now)
    }

    private mutating func advance() throws(Awaited<DrillEffect>) -> Timestamp? {
        if var run = cluster.status.drill?.running {
            try facts.after(.keepTurn)
            let isOver = try follow(&run)
            cluster.status.drill?.running = isOver ? nil : run
            if isOver { try facts.after(.releaseTurn) }
            return isOver ? now : now + min(WaitPace.pause(since: run.startTime, at: now), Self.pollInterval)
        }
        let (policy, asked) = (cluster.spec.backup?.drill, cluster.metadata.annotations[EtcdCluster.drillKey])
        let request = asked == cluster.status.drill?.request ? nil : asked
        guard policy != nil || request != nil else {
            cluster.status.drill?.nextTime = nil
            return nil
        }
        try facts.after(.readBackups)
        let all = BackupSchedulePlan(facts.backups, incarnation: cluster.acceptedIncarnation, at: now).good
        // A request is about the newest backup. A scheduled trial restore waits for one with the present settings.
        let subject: DrillSubject? = request == nil ? cluster.status.drill?.subject : nil
        let good = Array(all.drop { !(subject?.includes(DrillSubject(of: $0)) ?? true) })
        // While the cluster is paused, only requested trial restores start.
        let due = cluster.spec.paused ? nil : DrillPlan(policy, cluster.status.drill).due(newest: good.first, at: now)
        if request == nil, due != nil, let newest = good.first, awaitsKeys(behind: newest) {
            cluster.status.drill?.nextTime = nil
            // A new backup causes a pass, and the progress of the change log does not.
            return cluster.status.conditions[.logged]?.status == .true ? now + Self.turnRetryDelay : nil
        }
        var status = cluster.status.drill ?? ClusterDrillStatus()
        // While it waits for its turn, the due time stays the same.
        if let known = status.nextTime, known <= now, let due, due <= now {
            status.nextTime = known
        } else {
            status.nextTime = due?.wholeSeconds
        }
        cluster.status.drill = status
        guard request != nil || due.map({ $0 <= now }) ?? false else { return due }
        let latest: DrillSource? = DrillSource.next(of: cluster, among: good)
        // The latest state of each storage matters most, and comes first.
        guard request == nil, status.proof?.verdict == .passed, status.history.first?.lapse == nil,
            status.history.contains(where: { $0.verdict == .passed && $0.lapse == nil && $0.subject == latest?.subject }
            )
        else { return try begin(latest, request) }
        return try begin(latest?.drawn(of: cluster, among: all, seed: "\(cluster.metadata.uid) \(now)"), request)
    }

    /// Whether the storage has nothing yet but the empty state that the last trial restore has tested.
    private func awaitsKeys(behind newest: EtcdBackup) -> Bool {
        guard let last = cluster.status.drill?.history.first, last.lapse == .empty, newest.status.keys == 0,
            last.subject?.incarnation ?? newest.status.incarnation == newest.status.incarnation
        else { return false }
        return cluster.loggedRevision(behind: newest) ?? newest.heldRevision <= last.revision ?? 0
    }

    /// Chooses the backup and the etcd version, and stores the choice.
    private mutating func begin(_ source: DrillSource?, _ request: String?) throws(Awaited<DrillEffect>) -> Timestamp {
        var run = DrillRun()
        run.startTime = now.wholeSeconds
        run.request = request ?? ""
        guard let source else {
            let command = cluster.metadata.command("backup \(cluster.metadata.name)")
            conclude(run, .unknown, "NoBackup", "no good backup exists; run \(command)")
            return now
        }
        // A sealing replaces the objects that a trial restore would read.
        guard SealingStage.request(of: cluster) == nil else { return now + Self.turnRetryDelay }
        try facts.after(.takeTurn)
        guard facts.hasTurn else { return now + Self.turnRetryDelay }
        // Clusters that an earlier controller created for trial restores count too.
        try facts.after(.readDrills)
        guard facts.drills.allSatisfy({ !$0.isDrill }) else {
            try facts.after(.releaseTurn)
            return now + Self.turnRetryDelay
        }
        run.cluster = DrillName.of(cluster.metadata.name, at: now)
        let newest: EtcdBackup = source.backup
        (run.backup, run.copy, run.subject) = (newest.metadata.name, source.copy, source.subject)
        try facts.after(.readVersions)
        guard
            let version = DrillVersion.choose(
                cluster: cluster.spec.version, backup: newest.status.etcdVersion, installed: facts.installed)
        else {
            try facts.after(.releaseTurn)
            let known = facts.installed.isEmpty ? "none" : facts.installed.joined(separator: ", ")
            conclude(
                run, .unknown, "VersionMissing",
                "\(run.backup) needs etcd \(newest.status.etcdVersion) or newer, which is not installed (installed: "
                    + "\(known)); install it in the directory of --etcd-dir, or add it: "
                    + ReleaseLine.addition(of: newest.status.etcdVersion))
            return now + Self.pollInterval
        }
        run.version = version
        (run.revision, run.time) = (source.revision, source.time)
        run.message = "restoring \(run.backup)\(run.copy.asOrigin) into \(run.cluster)"
        cluster.status.drill?.running = run
        cluster.status.drill?.nextTime = nil
        step.normal("DrillBegun", run.message)
        return now
    }

    /// Takes the next step of a trial restore; returns true once everything is removed.
    private mutating func follow(_ run: inout DrillRun) throws(Awaited<DrillEffect>) -> Bool {
        try facts.after(.readCopy(run.cluster))
        guard let copy = facts.copy else { return try proceed(without: &run) }
        guard copy.isDrill, copy.metadata.ownerReferences.contains(where: { $0.uid == cluster.metadata.uid }) else {
            conclude(run, .unknown, "NameTaken", "another EtcdCluster is called \"\(run.cluster)\"")
            return true
        }
        switch run.step {
        case .preparing:
            run.step = .restoring
            run.recordTime = copy.metadata.creationTimestamp ?? now
        case .restoring: try observe(copy, &run)
        case .cleaning:
            // An error that stops the removal is more important than the removal itself.
            if let operation = copy.status.lastOperation, operation.type == "Delete", operation.state == "Error" {
                run.message = operation.description
            }
            if copy.metadata.deletionTimestamp == nil { try facts.after(.delete(copy)) }
        }
        return false
    }

    /// Continues if the cluster of the trial restore does not exist.
    private mutating func proceed(without run: inout DrillRun) throws(Awaited<DrillEffect>) -> Bool {
        switch run.step {
        case .cleaning: return true
        case .restoring:
            conclude(run, .unknown, "Interrupted", "EtcdCluster \"\(run.cluster)\" was deleted before it was restored")
            return true
        case .preparing:
            try facts.after(.readBackup(run.backup))
            try facts.after(.readInspections)
            let quota: ByteCount? = facts.inspections.quota(of: cluster)
            guard let backup = facts.backup, let copy = Self.copy(for: run, of: backup, cluster, quota: quota) else {
                conclude(run, .unknown, "BackupRemoved", "\(run.backup) was removed before it was restored")
                return true
            }
            try facts.after(.create(copy))
            // If the name was taken in this moment, the next pass reports it.
            if let time = facts.creationTime { (run.step, run.recordTime) = (.restoring, time) }
            return false
        }
    }

    private mutating func observe(_ copy: EtcdCluster, _ run: inout DrillRun) throws(Awaited<DrillEffect>) {
        try facts.after(.readBackup(run.backup))
        let phase = copy.status.restore?.phase ?? .pending
        if run.phases[phase.rawValue] == nil, phase != .pending {
            run.phases[phase.rawValue] = now
            run.troubleTime = nil
        }
        if DrillJudge.hasFailed(copy) { run.troubleTime = run.troubleTime ?? now }
        run.progress = copy.status.restore?.progress ?? 0
        let condition = copy.status.restore == nil ? copy.status.conditions[.ready] : copy.status.conditions[.restored]
        run.message = "\(phase.rawValue): \(condition?.message ?? "not started yet")"
        let present = facts.backup.flatMap { $0.metadata.deletionTimestamp == nil ? $0 : nil }
        guard case .over(let verdict, let reason, let message) = DrillJudge.judge(copy, present, run, at: now) else {
            return
        }
        conclude(run, verdict, reason, message, copy)
        run.step = .cleaning
        run.message = "removing \(run.cluster)"
        run.progress = 100
    }

    private mutating func conclude(
        _ run: DrillRun, _ verdict: DrillVerdict, _ reason: String, _ message: String, _ copy: EtcdCluster? = nil
    ) {
        let result = DrillJudge.result(verdict, reason, message, of: run, copy, at: now)
        var status = cluster.status.drill ?? ClusterDrillStatus()
        status.record(result)
        if !run.request.isEmpty { status.request = run.request }
        cluster.status.drill = status
        switch verdict {
        case .passed:
            let took = result.recoveryTime.map { ", in \($0.readableText)" } ?? ""
            step.normal("DrillPassed", message + took)
        case .failed:
            step.record.status.lastErrors.record(RecordedError(code: "DrillFailed", description: message, at: now))
            step.warning("DrillFailed", message)
        case .unknown: step.warning("DrillNotMade", message)
        }
    }

    /// The record of a cluster with one member that starts from the backup and serves no clients.
    ///
    /// It gets the `quota` of the cluster; if that is unknown, the quota that a restored cluster would get.
    static func copy(for run: DrillRun, of backup: EtcdBackup, _ cluster: EtcdCluster, quota: ByteCount?)
        -> EtcdCluster?
    {
        let other: BackupStorageSpec? = cluster.backupCopies.first { $0.name == run.copy }?.storage
        guard let storage = run.copy.isEmpty ? backup.status.storage : other else { return nil }
        var copy = EtcdCluster()
        copy.metadata = ObjectMeta(name: run.cluster, namespace: cluster.metadata.namespace)
        copy.metadata.labels[EtcdCluster.drillKey] = "true"
        copy.metadata.ownerReferences = [OwnerReference(to: cluster)]
        copy.spec.provider = .local
        copy.spec.version = run.version
        copy.spec.size = 1
        copy.spec.storage.quota = quota ?? SourceSettings.quota(withRoomFor: backup.status.size?.bytes ?? 0)
        // The record names no user: the member's file is the proof, and a changed password says nothing about the
        // backup.
        copy.spec.tls = ClusterTLS()
        copy.spec.tls?.automatic = true
        copy.spec.deletionPolicy = .delete
        copy.spec.inspections.health.enabled = false
        copy.spec.inspections.consistency.enabled = false
        copy.spec.inspections.checkup.enabled = false
        var restore = ClusterRestore()
        restore.storage = storage
        restore.cluster = backup.owner
        restore.backup = backup.storedName
        (restore.revision, restore.time) = (run.revision, run.time)
        restore.encryption = backup.status.encryption
        copy.spec.restore = restore
        return copy
    }
}
