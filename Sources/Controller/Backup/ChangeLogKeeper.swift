import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Observers
import Store

/// Keeps the change log of a cluster while its policy asks for one: starts recording after the newest backup, reports
/// the progress, and requests a new backup after a gap.
///
/// After a gap the present changes are recorded before that backup begins. Otherwise a backup that takes longer than
/// etcd keeps its history would be followed by the next gap.
struct ChangeLogKeeper {
    /// What the state of the log requires.
    enum Step {
        /// The log is up to date, or not wanted.
        case settled
        /// The log must be checked again soon.
        case again
        /// The log cannot continue before a new backup.
        case needsBackup
    }

    /// The name of the job.
    static let job = "change log"
    private static let pruning = "change log pruning"
    /// How long a recording may report a problem before it is restarted with the current members.
    private static let problemLimit = Duration.seconds(120)
    /// The delay before a recording that ended is restarted.
    static let restartDelay = Duration.seconds(10)
    /// How long a recording waits for a cluster that has not reached the end of the log, which can take days.
    ///
    /// Each attempt lists the whole log.
    private static let conflictDelay = Duration.seconds(60)
    /// The delay before a failed pruning is repeated.
    private static let pruningDelay = Duration.seconds(3600)

    let services: ControllerServices

    /// Takes the next step.
    func advance(
        _ cluster: inout EtcdCluster, _ backups: BackupSchedulePlan, _ policy: BackupPolicy, at now: Timestamp
    ) async -> Step {
        guard let wanted = policy.log, !policy.suspend, cluster.metadata.deletionTimestamp == nil else {
            await end(cluster)
            cluster.status.backup?.log = nil
            cluster.status.conditions.removeAll { $0.type == .logged }
            return .settled
        }
        guard cluster.backupIncarnation == cluster.acceptedIncarnation else {
            await end(cluster)
            let message = "no changes are recorded until a user accepts that the revision went back"
            cluster.status.conditions.set(
                Condition(.logged, .false, reason: "LogBehind", message: message), at: now,
                generation: cluster.metadata.generation)
            return .settled
        }
        let place = services.archives.resolved(policy.storage)
        var log = cluster.status.backup?.log ?? ChangeLogStatus()
        // Another storage, or another incarnation of the cluster, needs a new log.
        if log.storage != place || log.incarnation != cluster.acceptedIncarnation {
            await end(cluster)
            log = ChangeLogStatus()
            log.storage = place
            log.incarnation = cluster.acceptedIncarnation
        }
        log.correctTimes(at: now)
        let base = backups.good.first { $0.status.storage == place }
        var hasProgress = false
        switch await services.logs.state(of: Self.job, for: cluster) {
        case .running(let progress):
            hasProgress = progress != nil
            // After a gap nothing counts as recorded before there is a new backup.
            if log.gapTime == nil, let progress { take(progress, &log) }
            let limit = max(Self.problemLimit, wanted.interval * 3)
            let isContinued = log.gapTime != nil && !Self.isBroken(log, base)
            if isContinued || Self.isStuck(progress, log, for: limit, at: now) {
                // It starts again after the new backup, or with the present members.
                await services.logs.cancel(Self.job, for: cluster)
            }
        case .waiting: break
        case .finished:
            if case .failure(let error) = await services.logs.takeResult(of: Self.job, for: cluster) {
                ended(error, &log, cluster, at: now)
            }
        case nil: await start(behind: base, &log, cluster, policy, at: now)
        }
        cluster.status.backup?.log = log
        cluster.status.conditions.set(
            Self.condition(log, wanted, at: now), at: now, generation: cluster.metadata.generation)
        let isRecording = await services.logs.state(of: Self.job, for: cluster) != nil
        return Self.step(for: log, behind: base, isRecording: isRecording, hasProgress: hasProgress)
    }

    /// What the log requires next.
    static func step(
        for log: ChangeLogStatus, behind base: EtcdBackup?, isRecording: Bool, hasProgress: Bool
    ) -> Step {
        if isBroken(log, base) { return hasProgress ? .needsBackup : .again }
        // The backups may all be in a former storage.
        guard base != nil else { return .needsBackup }
        return isRecording ? .settled : .again
    }

    /// Whether a recording has stopped, for example because it waits for members that no longer exist.
    ///
    /// While the storage does not answer, the recording keeps the changes in memory.
    static func isStuck(
        _ progress: ChangeLogRecorder.Progress?, _ log: ChangeLogStatus, for limit: Duration, at now: Timestamp
    ) -> Bool {
        guard progress?.problem == nil,
            let time = [progress?.time, log.time, log.endTime].compactMap(\.self).max()
        else { return false }
        return now - time > limit
    }

    /// Removes the part of the log from before the oldest backup.
    func prune(_ backups: BackupSchedulePlan, _ cluster: inout EtcdCluster, _ policy: BackupPolicy) async {
        var delay = Duration.zero
        if let result = await services.logs.takeResult(of: Self.pruning, for: cluster) {
            switch result {
            case .success(let revision): cluster.status.backup?.log?.firstRevision = revision
            case .failure(is CancellationError): break
            case .failure(let error):
                delay = Self.pruningDelay
                services.events.warning(cluster, "PruneFailed", "the change log cannot be pruned: \(error)")
            }
        }
        let place = services.archives.resolved(policy.storage)
        let oldest = backups.oldest(in: place)
        guard let log = cluster.status.backup?.log, let oldest, let revision = oldest.status.revision,
            log.firstRevision.map({ $0 < revision }) ?? true
        else { return }
        let (archives, secrets) = (services.archives, services.access.secrets(of: cluster))
        let id = oldest.storedID.cluster
        await services.logs.start(Self.pruning, for: cluster) { [delay] _ in
            if delay > .zero { try await Task.sleep(for: delay) }
            let changes = ChangeLog(of: id, in: try await archives.storage(place, with: secrets))
            do {
                try await changes.remove(through: revision)
            } catch let error as ArchiveError where error.code == .locked {
                // The storage keeps these segments for now, as configured. A later pruning removes them.
            }
            return revision
        }
    }

    /// Stops the recording of a cluster.
    func end(_ cluster: EtcdCluster) async {
        _ = await services.logs.forget(cluster)
    }

    /// Whether the log cannot continue after any existing backup.
    private static func isBroken(_ log: ChangeLogStatus, _ base: EtcdBackup?) -> Bool {
        guard let gap = log.gapTime else { return false }
        return base?.status.startTime.map { $0 < gap } ?? true
    }

    private func take(_ progress: ChangeLogRecorder.Progress, _ log: inout ChangeLogStatus) {
        log.revision = progress.revision
        log.time = progress.time.wholeSeconds
        log.message = progress.problem ?? ""
    }

    private func ended(_ error: any Error, _ log: inout ChangeLogStatus, _ cluster: EtcdCluster, at now: Timestamp) {
        log.endTime = now.wholeSeconds
        switch error {
        case is CancellationError: return
        case let error as EtcdError where error.code == .compacted:
            log.begin(gapAt: now)
            log.message = "etcd compacted changes before they were recorded; the log continues after the next backup"
        case let error as ArchiveError where error.code == .incomplete:
            log.begin(gapAt: now)
            log.message = "\(error)"
        default: log.message = "\(error)"
        }
        services.events.warning(cluster, log.gapTime == log.endTime ? "LogGap" : "LogInterrupted", log.message)
    }

    /// Starts recording after the newest backup, or after a gap with the present changes.
    private func start(
        behind base: EtcdBackup?, _ log: inout ChangeLogStatus, _ cluster: EtcdCluster, _ policy: BackupPolicy,
        at now: Timestamp
    ) async {
        let isBroken = Self.isBroken(log, base)
        // Earlier changes are still recorded, even if a backup was made while no recording ran.
        let known = isBroken ? nil : base?.status.revision.map { min(log.revision ?? $0, $0) }
        guard isBroken || known != nil else {
            if log.message.isEmpty { log.message = "waiting for a backup after which the log can start" }
            return
        }
        if let last = log.endTime, now - last < Self.restartDelay { return }
        var options = ChangeLogRecorder.Options()
        options.interval = policy.log?.interval ?? options.interval
        // The next backup waits for the first progress.
        if isBroken { options.interval = min(options.interval, .seconds(5)) }
        let (services, cluster, place) = (services, cluster, services.archives.resolved(policy.storage))
        let id = ClusterIncarnation(
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: cluster.acceptedIncarnation
        )
        let incarnation = cluster.status.incarnation
        let record = {
            @Sendable [options] (report: @escaping @Sendable (ChangeLogRecorder.Progress) -> Void) -> Int64 in
            let cluster = try await services.store.get(EtcdCluster.self, named: id.name, in: id.namespace)
            let open = { @Sendable () async throws -> ChangeLog in
                let keys = try await BackupKeys(store: services.store).keyring(
                    policy.encryption, in: cluster.metadata.namespace)
                let form = StoredForm(compression: policy.compression, key: try keys?.current())
                return ChangeLog(
                    of: id, in: try await services.archives.storage(place, with: services.access.secrets(of: cluster)),
                    form: form, keys: keys)
            }
            let changes = try await open()
            let members = try await services.origins.members(of: cluster, incarnation: incarnation)
            // The log is read before the revision, so that the members have all of it unless their data was replaced.
            let segments = try await changes.segments()
            let end = segments.map(\.through).max() ?? 0
            // A member that lags behind would answer a Status with an earlier revision.
            let present = try await members.endpoints.perform { (client) throws(EtcdError) in
                try await client.latestRevision(timeout: .seconds(5))
            }
            guard end <= present else {
                // The first attempt reports the gap at once.
                if isBroken { try await Task.sleep(for: Self.conflictDelay) }
                throw Self.conflict(of: id, end)
            }
            let after = known.map { LogSegmentName.reach(segments, from: $0) } ?? present
            let recorder = ChangeLogRecorder(
                changes, of: members.endpoints, clusterID: members.clusterID, options: options, reopen: open)
            try await recorder.run(after: after) { report($0) }
            return after
        }
        await services.logs.start(Self.job, for: cluster) { handle in
            // For new connections the job ends, and the next pass continues the log.
            try await services.connections.holdOnce([id.name], in: id.namespace) {
                try await record { handle.report($0) }
            } ?? 0
        }
        guard !isBroken else { return }
        log.gapTime = nil
        log.sinceTime = log.sinceTime ?? base?.status.completionTime
    }

    /// The log has later revisions than the cluster, whose data was replaced by an older state.
    ///
    /// The new changes would have the revisions of the former ones. After those the log continues as after a gap.
    private static func conflict(of cluster: ClusterIncarnation, _ logged: Int64) -> ArchiveError {
        ArchiveError(
            .incomplete, "the change log of \(cluster)",
            "it reaches revision \(logged), which the cluster does not have: its data was replaced by an older state, "
                + "whose changes cannot be added to this log yet",
            remedy: "make backups more often until the cluster has passed revision \(logged); then the log continues")
    }

    /// Whether the log has the latest changes.
    static func condition(_ log: ChangeLogStatus, _ wanted: ChangeLogPolicy, at now: Timestamp) -> Condition {
        let limit = wanted.interval * 3 + .seconds(90)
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
