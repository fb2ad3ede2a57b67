package import Model

/// Keeps the change log of a cluster while its policy asks for one: starts recording after the newest backup, reports
/// the progress, and requests a new backup after a gap.
///
/// After a gap the present changes are recorded before that backup begins. Otherwise a backup that takes longer than
/// etcd keeps its history would be followed by the next gap.
package enum ChangeLogPlan {
    /// How far a recording has come.
    package struct Progress: Sendable {
        /// The last stored revision.
        let revision: Int64
        /// The time up to which all changes are stored.
        let time: Timestamp
        /// Why changes cannot be stored; nil if there is no problem.
        let problem: String?
        /// The revisions at which the last segments have ended, so that copies need no listing.
        package var segmentEnds: [Int64] = []
        /// The end of the last segment that has changes without their times; 0 if there is none.
        package var untimedThrough: Int64 = 0
        /// Whether received changes wait for the storage now, which the recorder itself cannot report while it waits.
        package var hasUnstored: Bool = false

        package init(revision: Int64, time: Timestamp, problem: String? = nil) {
            (self.revision, self.time, self.problem) = (revision, time, problem)
        }

        /// Whether a pass must judge it at once; nil stands for a recording that has not reported yet.
        package func isNews(after former: Progress?) -> Bool {
            guard let former else { return true }
            return (problem == nil) != (former.problem == nil) || untimedThrough != former.untimedThrough
        }

        /// The same progress, after which no changes can be stored.
        package func interrupted(by problem: String) -> Progress {
            Progress(revision: revision, time: time, problem: problem)
        }
    }

    /// What the state of the log requires.
    enum Need {
        /// The log is up to date, or not wanted.
        case settled
        /// The log must be checked again soon.
        case again
        /// The log cannot continue before a new backup.
        case needsBackup
    }

    /// How long a recording may report a problem before it is restarted with the current members.
    private static let problemLimit = Duration.seconds(120)
    /// The delay before a recording that ended is restarted.
    static let restartDelay = Duration.seconds(10)
    /// How much older than the log its stored status can be, because progress alone causes no write of the record.
    private static let unwrittenAge: Duration = .seconds(420)
    private static let resuming: String = "the recording resumes, and has not reported how far the log reaches"
    /// The delay before a failed pruning is repeated.
    private static let pruningDelay = Duration.seconds(3600)

    /// Takes the next step; `recording` is the state of the job, and `place` the storage of the policy.
    ///
    /// `conflict` says why the folder takes no changes of this cluster; nil if it does.
    static func advance(
        _ step: inout Step<EtcdCluster, ScheduleEffect>, _ backups: BackupSchedulePlan, _ policy: BackupPolicy,
        _ recording: JobState<Progress, Int64>, in place: BackupStorageSpec, conflict: String? = nil, at now: Timestamp
    ) -> Need {
        let (generation, incarnation) = (step.record.metadata.generation, step.record.acceptedIncarnation)
        guard let wanted = policy.log, !policy.suspend, step.record.metadata.deletionTimestamp == nil else {
            step.effects.append(.endLog)
            step.record.status.backup?.log = nil
            step.record.status.conditions.removeAll { $0.type == .logged }
            return .settled
        }
        guard step.record.backupIncarnation == incarnation, conflict == nil else {
            step.effects.append(.endLog)
            // The error of the ended recording is not the cause any more.
            step.record.status.backup?.log?.message = ""
            let message = conflict ?? "no changes are recorded until a user accepts that the cluster lost data"
            step.record.status.conditions.set(
                Condition(.logged, .false, reason: "LogBehind", message: message), at: now, generation: generation)
            return .settled
        }
        var (log, job) = (step.record.status.backup?.log ?? ChangeLogStatus(), recording)
        let base = backups.good.first { $0.status.storage?.isSamePlace(as: place) ?? false }
        // With other credentials or a lock, the log continues at its place.
        if log.storage?.isSamePlace(as: place) ?? false { log.storage = place }
        // Another storage, or another incarnation of the cluster, needs a new log.
        if log.storage != place || log.incarnation != incarnation {
            step.effects.append(.endLog)
            let hasMissed = base != nil && wasElsewhere(log, backups, than: place)
            log = ChangeLogStatus()
            if hasMissed {
                // The missed changes would get the present time, and an earlier time would give an older state.
                log.begin(gapAt: now)
                log.message = "the storage has changed; the log continues after the next backup"
            }
            if case .running = job {
                // The job reports the progress of the former log until it has ended. The new log begins after that.
                job = .waiting
            } else {
                (job, log.storage, log.incarnation) = (.absent, place, incarnation)
            }
        }
        log.correctTimes(at: now)
        var (isRecording, hasProgress) = (job.isUnderway, false)
        switch job {
        case .running(let progress):
            hasProgress = progress != nil
            // After a gap nothing counts as recorded before there is a new backup.
            if log.gapTime == nil, let progress { take(progress, &log) }
            let limit = max(problemLimit, wanted.interval * 3)
            let isContinued = log.gapTime != nil && !isBroken(log, base)
            // It starts again after the new backup, or with the present members.
            if isContinued || isStuck(progress, log, for: limit, at: now) { step.effects.append(.stopRecording) }
        case .waiting, .succeeded: break
        case .cancelled:
            // Changes get the time at which they are received, so the log continues at once when its gap is closed.
            if log.gapTime != nil, !isBroken(log, base),
                let effect = start(behind: base, &log, in: place, at: now)
            {
                step.effects.append(effect)
                isRecording = true
            }
            log.endTime = now.wholeSeconds
        case .failed(let error):
            ended(error, &log, at: now)
            step.warning(log.gapTime == log.endTime ? "LogGap" : "LogInterrupted", log.message)
        case .absent:
            guard let effect = start(behind: base, &log, in: place, at: now) else { break }
            step.effects.append(effect)
            isRecording = true
        }
        step.record.status.backup?.log = log
        var logged: Condition = condition(log, wanted, at: now)
        if logged.status == .false, isRecording, !hasProgress,
            mayBeOutdated(log, wanted, step.record.status.conditions[.logged], at: now)
        {
            logged = Condition(.logged, .unknown, reason: "NotBegun", message: resuming)
        }
        step.record.status.conditions.set(logged, at: now, generation: generation)
        // The records of earlier backups keep the former settings of the storage, which may no longer work.
        let isProven: Bool = backups.good.contains { $0.status.storage == place }
        let next: Need = need(for: log, behind: base, isRecording: isRecording, hasProgress: hasProgress)
        return next == .settled && !isProven ? .needsBackup : next
    }

    /// Whether a log may seem behind only because a former controller has not written its last progress.
    private static func mayBeOutdated(
        _ log: ChangeLogStatus, _ wanted: ChangeLogPolicy, _ former: Condition?, at now: Timestamp
    ) -> Bool {
        guard let former, let time = log.time, log.message.isEmpty, log.gapTime == nil,
            now - time <= wanted.longestLag + unwrittenAge
        else { return false }
        // A recording that starts after a pause sets this time.
        return former.status != .false && log.endTime.map { now - $0 <= wanted.longestLag } ?? false
    }

    /// What the log requires next.
    static func need(
        for log: ChangeLogStatus, behind base: EtcdBackup?, isRecording: Bool, hasProgress: Bool
    ) -> Need {
        if isBroken(log, base) { return hasProgress ? .needsBackup : .again }
        // The backups may all be in a former storage.
        guard base != nil else { return .needsBackup }
        return isRecording ? .settled : .again
    }

    /// Whether a recording has stopped, for example because it waits for members that no longer exist.
    ///
    /// A restart would drop the changes that have waited for the storage, and etcd may have compacted them.
    static func isStuck(
        _ progress: Progress?, _ log: ChangeLogStatus, for limit: Duration, at now: Timestamp
    ) -> Bool {
        guard progress?.problem == nil, progress?.hasUnstored != true,
            let time = [progress?.time, log.time, log.endTime].compactMap(\.self).max()
        else { return false }
        return now - time > limit
    }

    /// Removes the part of the log from before the oldest backup, and that beyond its own retention.
    static func prune(_ step: inout Step<EtcdCluster, ScheduleEffect>, _ facts: RetentionFacts, at now: Timestamp) {
        var delay = Duration.zero
        switch facts.pruning {
        case .waiting, .running: return
        case .succeeded(let revision): step.record.status.backup?.log?.firstRevision = revision
        case .absent, .cancelled: break
        case .failed(let error):
            delay = pruningDelay
            step.warning("PruneFailed", "the change log cannot be pruned: \(error)")
        }
        guard let log = step.record.status.backup?.log, log.storage == facts.place,
            let oldest = facts.plan.oldest(in: facts.place),
            case let needed = missing(facts, at: now).map(\.heldRevision).reduce(oldest.heldRevision, min),
            case let revision = max(needed, LogRetention.start(in: facts.place, of: step.record) ?? 0),
            log.firstRevision.map({ $0 < revision }) ?? true
        else { return }
        let first: EtcdBackup =
            revision > needed ? facts.plan.good.last { $0.heldRevision >= revision } ?? oldest : oldest
        // A copy may keep older backups, and needs the changes after them. One that fails for hours gets a gap.
        let isAwaited: Bool = (step.record.status.backup?.copies ?? []).contains { copy in
            guard let copied = copy.logRevision, let since = first.status.completionTime else { return false }
            return copied < revision && now - since < BackupCopyStatus.maximumAge
                && now - (copy.behindTime ?? now) < BackupCopyStatus.maximumAge
        }
        guard !isAwaited else { return }
        step.effects.append(
            .pruneLog(facts.place, incarnation: oldest.status.incarnation, through: revision, delay: delay))
    }

    /// The missing backups that retention would keep; they need their log when a mount or a user brings them back.
    private static func missing(_ facts: RetentionFacts, at now: Timestamp) -> [EtcdBackup] {
        let missing: [EtcdBackup] = facts.plan.lost.filter {
            $0.status.conditions[.stored]?.reason != "Damaged"
                && $0.status.storage?.isSamePlace(as: facts.place) ?? false
        }
        guard !missing.isEmpty else { return [] }
        let scheduled: [EtcdBackup] = (facts.plan.good + missing).filter {
            $0.metadata.labels[EtcdBackup.scheduledLabel] == "true"
        }
        let removed: [String] = RetentionPlan(of: scheduled, policy: RetentionPolicy(facts.retention), at: now).removed
            .map(\.name)
        return missing.filter { !removed.contains($0.name) }
    }

    /// Whether the policy named another storage before this one.
    private static func wasElsewhere(
        _ log: ChangeLogStatus, _ backups: BackupSchedulePlan, than place: BackupStorageSpec
    ) -> Bool {
        if let former = log.storage { return former != place }
        // An earlier step noted the gap while the former recording was ending.
        if log.gapTime != nil { return true }
        // A record that was created again has only its backups as evidence.
        let newest = backups.good.first {
            $0.status.storage?.isSamePlace(as: place) ?? false
                || $0.metadata.labels[EtcdBackup.scheduledLabel] == "true"
        }
        return newest?.status.storage?.isSamePlace(as: place) != true
    }

    /// Whether the log cannot continue after any existing backup.
    private static func isBroken(_ log: ChangeLogStatus, _ base: EtcdBackup?) -> Bool {
        guard let gap = log.gapTime else { return false }
        return base?.status.startTime.map { $0 < gap } ?? true
    }

    private static func take(_ progress: Progress, _ log: inout ChangeLogStatus) {
        log.revision = progress.revision
        log.time = progress.time.wholeSeconds
        log.message = progress.problem ?? ""
    }

    private static func ended(_ error: any Error, _ log: inout ChangeLogStatus, at now: Timestamp) {
        log.endTime = now.wholeSeconds
        log.message = "\(error)"
        switch BackupFailure.kind(of: error) {
        case .compacted:
            log.begin(gapAt: now)
            log.message = "etcd compacted changes before they were recorded; the log continues after the next backup"
        case .incomplete: log.begin(gapAt: now)
        default: break
        }
    }

    /// Starts recording after the newest backup, or after a gap with the present changes.
    private static func start(
        behind base: EtcdBackup?, _ log: inout ChangeLogStatus, in place: BackupStorageSpec, at now: Timestamp
    ) -> ScheduleEffect? {
        let isBroken = Self.isBroken(log, base)
        // Earlier changes are still recorded, even if a backup was made while no recording ran.
        let known = isBroken ? nil : base?.status.revision.map { min(log.revision ?? $0, $0) }
        guard isBroken || known != nil else {
            if log.message.isEmpty { log.message = "waiting for a backup after which the log can start" }
            return nil
        }
        if let last = log.endTime, now - last < restartDelay { return nil }
        // After a long pause, the new recording would count as stuck before it can report anything.
        if isStuck(nil, log, for: problemLimit / 2, at: now) { log.endTime = now.wholeSeconds }
        if !isBroken {
            log.gapTime = nil
            log.sinceTime = log.sinceTime ?? base?.status.completionTime
        }
        return .record(place, after: known)
    }

    /// Whether the log has the latest changes.
    static func condition(_ log: ChangeLogStatus, _ wanted: ChangeLogPolicy, at now: Timestamp) -> Condition {
        let limit = wanted.longestLag
        guard let time = log.time, let revision = log.revision, log.gapTime == nil else {
            // A new backup closes a gap, and the recording continues, within a short time. Otherwise changes are lost.
            let isBehind = log.time.map { now - $0 > limit } ?? false
            return Condition(
                .logged, isBehind ? .false : .unknown, reason: isBehind ? "LogBehind" : "NotBegun",
                message: log.message)
        }
        let age = now - time
        let message = "all changes up to revision \(revision) are stored, as of \(age.ageText) ago"
        guard age <= limit else {
            return Condition(
                .logged, .false, reason: "LogBehind",
                message: log.message.isEmpty ? message : "\(message): \(log.message)")
        }
        return Condition(.logged, .true, reason: "Recording", message: message)
    }
}

extension ChangeLogStatus {
    /// Removes times in the future, which were stored before the clock was set back.
    ///
    /// They would stop the recording.
    fileprivate mutating func correctTimes(at now: Timestamp) {
        if endTime?.isAhead(of: now) ?? false { endTime = nil }
        if time?.isAhead(of: now) ?? false { time = nil }
        if gapTime?.isAhead(of: now) ?? false { gapTime = now.wholeSeconds }
    }

    /// Notes that changes are missing: the log starts again after the next backup.
    fileprivate mutating func begin(gapAt now: Timestamp) {
        gapTime = now.wholeSeconds
        sinceTime = nil
        revision = nil
    }
}
