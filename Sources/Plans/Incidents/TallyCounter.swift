package import Model

/// Counts the backups and trial restores of each cluster for the journal, and finds the peaks of its exposure to loss.
///
/// A run is missed if the schedule asked for it and none succeeded, also during a suspension or without a controller.
package struct TallyCounter: Sendable {
    private struct Account: Sendable {
        var backups: DueRuns?
        var drills: DueRuns?
        /// The end of the newest trial restore that is counted.
        var drillTime: Timestamp?
        /// Until when a new cluster may wait for its first backup.
        var firstBackupTime: Timestamp?
        var loss: PossibleLoss?
        /// The worst exposure that is not written yet, and its time.
        var peak: (tally: BackupTally, time: Timestamp)?
        var written: (tally: BackupTally, time: Timestamp)?
    }

    /// How long a peak may stay unwritten.
    private static let exposureInterval: Duration = .seconds(3600)
    /// A fall from a smaller exposure is written at once only if that was unusual for the cluster.
    private static let notableExposure: Duration = .seconds(60)
    private static let firstBackupDelay: Duration = .seconds(300)

    private var accounts: [JournalSubject: Account] = [:]
    /// Until when earlier controllers have counted.
    private let counted: Timestamp
    private let start: Timestamp
    private var writes: [JournalWrite] = []

    package init(lastWatched: Timestamp?, at now: Timestamp) {
        counted = max(min(lastWatched ?? now, now), now - JournalExcerpt.retention)
        start = now
    }

    package var clusters: [JournalSubject] { Array(accounts.keys) }

    /// The writes since the last call.
    package mutating func takeWrites() -> [JournalWrite] {
        defer { writes = [] }
        return writes
    }

    /// Takes a written record of a cluster.
    package mutating func observe(_ cluster: EtcdCluster, at now: Timestamp) {
        let name: JournalSubject = JournalSubject(namespace: cluster.metadata.namespace, name: cluster.metadata.name)
        let known: Account? = accounts[name]
        var account: Account = known ?? Account()
        let created: Timestamp = cluster.metadata.creationTimestamp ?? now
        let results: [DrillResult] = (cluster.status.drill?.history ?? []).filter { $0.verdict != .unknown }
        if known == nil {
            // The store knows only the clusters that were written since it has a journal.
            writes.append(JournalWrite(name, .identity(uid: cluster.metadata.uid, labels: cluster.metadata.labels)))
        }
        for result in results where known != nil {
            guard let end = result.completionTime, account.drillTime.map({ end > $0 }) ?? true else { continue }
            count(result.verdict == .passed ? \.drillsMade : \.drillsFailed, 1, of: name, at: end)
        }
        account.drillTime = results.first?.completionTime ?? account.drillTime
        account.firstBackupTime = cluster.spec.backup == nil ? nil : created + Self.firstBackupDelay
        countMissed(in: &account, of: name, at: now)
        let isDue: Bool =
            ![.pending, .creating, .restoring, .hibernated, .retired].contains(cluster.status.phase)
            && !cluster.status.isFollowing && cluster.metadata.deletionTimestamp == nil
        let policy: BackupPolicy? = isDue ? cluster.spec.backup : nil
        func runs(_ schedule: DueRuns.Schedule?, after last: Timestamp, _ former: DueRuns?) -> DueRuns? {
            guard let schedule else { return nil }
            if let former, former.schedule == schedule, former.last >= last, !former.last.isAhead(of: now) {
                return former
            }
            // Nothing was due by this schedule before it applied.
            let isNew: Bool = known != nil && former?.schedule != schedule
            return DueRuns(schedule, last: isNew ? now : last, counted: known == nil ? counted : now)
        }
        account.backups = runs(
            policy.map { DueRuns.Schedule(interval: $0.interval, cron: $0.schedule, jitter: $0.jitter) },
            after: cluster.status.backup?.lastSuccessTime ?? created, account.backups)
        account.drills = runs(
            policy?.drill.map { DueRuns.Schedule(interval: $0.interval, cron: $0.schedule) },
            after: account.drillTime ?? created, account.drills)
        countMissed(in: &account, of: name, at: now)
        accounts[name] = account
    }

    /// Takes a backup whose phase was `former` before this write.
    package mutating func observe(_ backup: EtcdBackup, after former: BackupPhase) {
        let name: JournalSubject = JournalSubject(
            namespace: backup.metadata.namespace, name: backup.spec.clusterRef.name)
        // A record can also be created for an old backup that was found in a storage.
        guard [.pending, .running].contains(former), [.succeeded, .failed].contains(backup.status.phase),
            let end = backup.status.completionTime, end >= (backup.metadata.creationTimestamp ?? start).wholeSeconds
        else { return }
        count(backup.status.phase == .succeeded ? \.backupsMade : \.backupsFailed, 1, of: name, at: end)
    }

    /// Takes what a cluster would lose now, and counts the runs that it has missed meanwhile.
    package mutating func note(_ loss: PossibleLoss, of name: JournalSubject, at now: Timestamp) {
        guard var account = accounts[name] else { return }
        defer { accounts[name] = account }
        countMissed(in: &account, of: name, at: now)
        var present: BackupTally = BackupTally()
        present.worstExposure = loss.duration(at: now).map { .seconds($0.components.seconds) }
        present.wasUnprotected = loss.extent == .everything && now >= account.firstBackupTime ?? now
        var sample: BackupTally = present
        let former: PossibleLoss? = account.loss
        account.loss = loss
        // Between two backups, the exposure grows until the second one ends.
        let isBackedUp: Bool =
            former?.source == .backup && loss.source == .backup && former?.keptUntil != loss.keptUntil
        if isBackedUp, former?.stoppedTime == nil, let grown = former?.duration(at: now) {
            sample.worstExposure = max(present.worstExposure ?? .zero, .seconds(grown.components.seconds))
        }
        if sample != BackupTally(), account.peak.map({ !$0.tally.isWorse(than: sample) }) ?? true {
            account.peak = (sample, now)
        }
        guard let peak = account.peak else { return }
        let usual: Duration = (account.written?.tally.worstExposure ?? .zero) * 2 + .seconds(10)
        let isNotable: Bool =
            peak.tally.wasUnprotected || peak.tally.worstExposure ?? .zero >= min(usual, Self.notableExposure)
        let isDue: Bool = account.written.map { now - $0.time >= Self.exposureInterval } ?? true
        if isDue || isBackedUp || isNotable && peak.tally.isWorse(than: present) {
            writePeak(of: &account, name, at: now)
        }
    }

    /// Counts what is not written yet, before the controller stops watching.
    package mutating func finish(at now: Timestamp) {
        for name in clusters { remove(name, at: now) }
    }

    package mutating func remove(_ name: JournalSubject, at now: Timestamp) {
        guard var account = accounts.removeValue(forKey: name) else { return }
        countMissed(in: &account, of: name, at: now)
        if let peak = account.peak, account.written.map({ peak.tally.isWorse(than: $0.tally) }) ?? true {
            writePeak(of: &account, name, at: now)
        }
    }

    private mutating func writePeak(of account: inout Account, _ name: JournalSubject, at now: Timestamp) {
        guard let peak = account.peak else { return }
        writes.append(JournalWrite(name, .tally(peak.tally, at: peak.time)))
        (account.peak, account.written) = (nil, (peak.tally, now))
    }

    private mutating func countMissed(in account: inout Account, of name: JournalSubject, at now: Timestamp) {
        for missed in account.backups?.takeMissed(at: now) ?? [] {
            count(\.backupsMissed, missed.count, of: name, at: missed.time)
        }
        for missed in account.drills?.takeMissed(at: now) ?? [] {
            count(\.drillsMissed, missed.count, of: name, at: missed.time)
        }
    }

    private mutating func count(
        _ figure: WritableKeyPath<BackupTally, Int>, _ number: Int, of name: JournalSubject, at time: Timestamp
    ) {
        var tally: BackupTally = BackupTally()
        tally[keyPath: figure] = number
        writes.append(JournalWrite(name, .tally(tally, at: time)))
    }
}

extension BackupTally {
    /// Whether more would have been lost.
    fileprivate func isWorse(than other: BackupTally) -> Bool {
        wasUnprotected == other.wasUnprotected
            ? worstExposure ?? .zero > other.worstExposure ?? .zero : wasUnprotected
    }
}
