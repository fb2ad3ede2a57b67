import Model

/// Decides when the jobs of one copy run, and takes their results into its status.
struct CopyPlan {
    typealias Draft = Step<EtcdCluster, BackupCopyEffect>

    /// The longest time between two passes that start to copy the change log, unless the recorder asks for them.
    private static let logInterval: Duration = .seconds(20)
    /// The longest time between two verifications of the newest backup.
    private static let verificationInterval: Duration = .seconds(86_400)
    private static let retries: Backoff = Backoff(first: .seconds(5), cap: .seconds(600))

    private(set) var status: BackupCopyStatus
    private let cluster: EtcdCluster
    private let route: CopyRoute
    private let retention: BackupRetention
    private let facts: BackupCopyFacts
    /// The good backups in the first storage, newest first.
    private let offered: [EtcdBackup]
    private let now: Timestamp

    init(
        _ copy: BackupCopy, of cluster: EtcdCluster, _ policy: BackupPolicy, _ facts: BackupCopyFacts, at now: Timestamp
    ) {
        let source: BackupStorageSpec = policy.storage.resolved(in: facts.defaultDirectory)
        (self.cluster, self.facts, self.now) = (cluster, facts, now)
        route = CopyRoute(
            name: copy.name, source: source, target: copy.storage.resolved(in: facts.defaultDirectory),
            incarnation: cluster.acceptedIncarnation)
        retention = copy.retention ?? policy.retention
        offered = BackupSchedulePlan(facts.backups, incarnation: cluster.acceptedIncarnation, at: now).good.filter {
            // Nothing is stored without the encryption that the policy asks for.
            $0.status.storage?.isSamePlace(as: source) ?? false
                && (policy.encryption == nil || !$0.status.keyID.isEmpty)
        }
        status = cluster.status.backup?.copies.first { $0.name == copy.name } ?? BackupCopyStatus()
    }

    /// The end of the change log in the first storage; nil if none continues its backups.
    private var logged: (revision: Int64, time: Timestamp)? {
        guard let log = cluster.status.backup?.log, log.incarnation == route.incarnation, log.storage == route.source,
            log.gapTime == nil, let revision = log.revision, let time = log.time
        else { return nil }
        return (revision, time)
    }

    /// Takes the next step, and returns when the following one is due.
    mutating func advance(_ step: inout Draft, showsLog: Bool) -> Timestamp {
        let (round, log): (CopyJob, CopyJob) = (.round(copy: route.name), .log(copy: route.name))
        if status.storage != route.target || status.incarnation != route.incarnation {
            step.effects += [round, log].filter(isUnderway).map(BackupCopyEffect.end)
            followSettings()
        }
        status.keySecrets = Set(status.keySecrets + offered.compactMap { $0.status.encryption?.secretRef.name })
            .sorted()
        if let copied = facts.followed[route.name] {
            let isContinued: Bool = copied.route == route && status.continues(with: copied)
            if isContinued {
                status.take(copied, at: now)
                status.logMessage = ""
            }
            // A round may have found that some of these segments are missing again.
            if isUnderway(log), !isContinued || facts.jobs[round]?.hasEnded ?? false { step.effects.append(.end(log)) }
        }
        for job in [log, round] { collect(job, &step) }
        if !isUnderway(round), isRoundDue { step.effects.append(.copy(order)) }
        if let logged, let copied = status.logRevision, copied < logged.revision {
            let order: LogCopyOrder = LogCopyOrder(
                route: route, after: copied, through: logged.revision, time: logged.time)
            if !isUnderway(log) { step.effects.append(.copyLog(order)) }
        } else {
            status.logMessage = ""
        }
        if let logged { status.noteRecoverable(to: logged.time, with: logged.revision, at: now) }
        status.noteWaiting(since: waitingTime, at: now)
        // The end of a job wakes the cluster.
        let next: Timestamp = status.nextTime.flatMap { $0 > now ? $0 : nil } ?? now + BackupPresence.retryDelay
        let isAtRest: Bool = cluster.spec.hibernated || cluster.isRetired
        return logged == nil || showsLog || isAtRest ? next : min(next, now + Self.logInterval)
    }

    private func isUnderway(_ job: CopyJob) -> Bool { facts.jobs[job]?.isUnderway ?? false }

    /// Forgets what was known about another place or incarnation; other credentials only need a new check.
    private mutating func followSettings() {
        let former: BackupCopyStatus = status
        let isSamePlace: Bool = former.storage.isSamePlace(as: route.target)
        if !isSamePlace || former.incarnation != route.incarnation { status = BackupCopyStatus() }
        (status.name, status.storage, status.incarnation) = (route.name, route.target, route.incarnation)
        (status.nextTime, status.keySecrets) = (nil, isSamePlace ? former.keySecrets : [])
    }

    // MARK: Orders

    private var isRoundDue: Bool {
        // A time that is too far ahead was stored before the clock was set back.
        guard let next = status.nextTime, next > now, next <= now + BackupPresence.interval else { return true }
        if status.checkedBackup != offered.first?.storedName ?? "" { return true }
        return status.failures == 0 && !status.lastBackup.isEmpty && (hasFailedDrill || isRetentionNew)
    }

    private var isRetentionNew: Bool { status.retention != retention && !cluster.spec.paused && !cluster.isUnconfirmed }

    /// Whether a trial restore from this copy has failed since its last verification.
    private var hasFailedDrill: Bool {
        guard let proof = cluster.status.drill?.proof, proof.verdict == .failed, proof.copy == route.name,
            let time = proof.completionTime, time <= now
        else { return false }
        return status.verifiedTime.map { $0 < time } ?? true
    }

    private var order: CopyOrder {
        var order: CopyOrder = CopyOrder(route: route, time: now, retention: retention)
        order.offered = offered.map { record in
            var backup: StoredBackup = StoredBackup()
            (backup.name, backup.heldRevision) = (record.storedName, record.heldRevision)
            (backup.startTime, backup.finishTime) = (record.status.startTime ?? record.finishTime, record.finishTime)
            if record.isInDoubt { backup.doubt = "the members differed" }
            return backup
        }
        // A former first storage can become a copy, and the backups there still belong to their records.
        let exempt: [EtcdBackup] = facts.backups.filter {
            $0.metadata.labels[EtcdBackup.scheduledLabel] != "true"
                || $0.status.storage?.isSamePlace(as: route.target) ?? false
        }
        order.exempt = Set(exempt.map(\.storedName))
        if route.incarnation == cluster.acceptedIncarnation {
            order.logStart = LogRetention.start(in: route.target, of: cluster) ?? 0
        }
        order.unknown = Set(
            cluster.restoreMap(of: route.target, incarnation: route.incarnation)?.faults.filter { !$0.cause.isLoss }
                .map(\.backup) ?? [])
        let isRecent: Bool = status.verifiedTime.map { $0 <= now && now - $0 < Self.verificationInterval } ?? false
        order.trusted = isRecent && !hasFailedDrill && !isRetentionNew ? status.lastBackup : nil
        (order.damaged, order.removes) = (status.damaged, !cluster.spec.paused && !cluster.isUnconfirmed)
        return order
    }

    // MARK: Results

    private mutating func collect(_ job: CopyJob, _ step: inout Draft) {
        guard let state = facts.jobs[job], state.hasEnded else { return }
        step.effects.append(.end(job))
        switch state {
        case .succeeded(.round(let round)) where round.order.route == route:
            report(round, &step)
            take(round)
        // A round may have found meanwhile that earlier segments are missing.
        case .succeeded(.log(let order, let segments, let isComplete))
        where order.route == route && order.after == status.logRevision:
            for segment in segments.sorted(by: { $0.lowerBound < $1.lowerBound }) {
                status.revision = status.revision.map { segment.contains($0 + 1) ? segment.upperBound : $0 }
            }
            status.logRevision = segments.map(\.upperBound).reduce(isComplete ? order.through : order.after, max)
            status.logMessage = ""
            status.noteRecoverable(to: order.time, with: order.through, at: now)
        // A round has its errors in its result.
        case .failed(let error): status.logMessage = "\(error)"
        default: break
        }
    }

    private mutating func take(_ round: CopyRound) {
        let time: Timestamp = round.order.time.wholeSeconds
        status.checkedBackup = round.order.offered.first?.name ?? ""
        status.message = round.failure ?? ""
        status.failures = round.failure == nil ? 0 : status.failures + 1
        let pause: Duration = round.hasMore ? .zero : BackupPresence.interval
        status.nextTime =
            now.wholeSeconds + (round.failure == nil ? pause : Self.retries.delay(afterFailures: status.failures))
        guard round.isListed else { return }
        let good: [StoredBackup] = round.good
        (status.checkedTime, status.kept, status.damaged) = (time, good.count, round.relevantDamage)
        (status.lastBackup, status.lastBackupTime) = (good.first?.name ?? "", good.first?.finishTime)
        (status.recoverableFrom, status.lockedUntil) = (good.last?.finishTime, round.lockedUntil)
        if round.isNewestVerified { status.verifiedTime = time }
        if round.hasAppliedRetention {
            (status.retention, status.retentionMessage) = (round.order.retention, round.refusal ?? "")
        }
        let reach: Int64? = round.reach ?? good.first?.heldRevision
        // The time was true for the revisions that the copy had then.
        if reach ?? 0 < status.revision ?? 0 { status.recoverableTo = nil }
        status.revision = reach
        status.logRevision = reach.map { min($0, status.logRevision ?? $0) }
        if let newest = good.first {
            status.noteRecoverable(to: newest.startTime.wholeSeconds, with: newest.heldRevision, at: now)
        }
    }

    private func report(_ round: CopyRound, _ step: inout Draft) {
        let copy: String = "the copy \(route.name)"
        for name in round.copied { step.normal("BackupCopied", "\(name) is stored and verified in \(copy)") }
        for name in round.repaired {
            step.warning("BackupCopyRepaired", "\(name) was damaged in \(copy), and is replaced by its original")
        }
        if !round.removed.isEmpty {
            let which: String = round.removed.count == 1 ? round.removed[0] : "\(round.removed.count) backups"
            step.normal("BackupCopyPruned", "removed \(which) beyond the retention of \(copy)")
        }
        if let failure = round.failure, status.message.isEmpty {
            step.warning("BackupCopyFailed", "\(copy): \(failure)")
        }
        for record in offered where round.badOriginals.contains(record.storedName) {
            if let asking = BackupPresence.requestingVerification(of: record, at: now) {
                step.effects.append(.verify(asking))
            }
        }
    }

    /// Since when the first storage has something newer than the copy; nil if it has not.
    private var waitingTime: Timestamp? {
        let newer: ArraySlice<EtcdBackup> = offered.prefix {
            $0.storedName != status.lastBackup && $0.finishTime >= status.lastBackupTime ?? $0.finishTime
        }
        let lacksChanges: Bool = logged.map { $0.revision > status.revision ?? 0 } ?? false
        return [newer.last?.finishTime, lacksChanges ? status.recoverableTo : nil].compactMap(\.self).min()
    }
}

extension BackupCopyStatus {
    /// Whether copied changes leave no gap after those that the copy is known to have.
    func continues(with copied: LogCopyOrder) -> Bool {
        copied.route.target == storage && copied.route.incarnation == incarnation && copied.after <= logRevision ?? .min
    }

    /// Notes that the copy has all changes of an order.
    mutating func take(_ copied: LogCopyOrder, at now: Timestamp) {
        revision = revision.map { $0 >= copied.after ? max($0, copied.through) : $0 }
        logRevision = logRevision.map { max($0, copied.through) }
        noteRecoverable(to: copied.time, with: copied.through, at: now)
    }

    /// Notes that the copy restores a time, if it has the revision that the cluster had then.
    mutating func noteRecoverable(to time: Timestamp, with needed: Int64, at now: Timestamp) {
        guard let revision, revision >= needed else { return }
        recoverableTo = recoverableTo.flatMap { $0.isAhead(of: now) ? nil : max($0, time) } ?? time
    }

    /// Notes since when the first storage has something newer; nil if it has not.
    mutating func noteWaiting(since time: Timestamp?, at now: Timestamp) {
        // Nothing waited before the copy was added, or while it was complete.
        behindTime = time.map { min(now.wholeSeconds, max($0, behindTime ?? now)) }
    }
}
