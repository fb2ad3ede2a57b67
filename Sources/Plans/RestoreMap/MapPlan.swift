import Model

/// Decides when one storage is checked, and keeps its map: from each check, and between checks from the recorder.
struct MapPlan {
    typealias Draft = Step<EtcdCluster, RestoreMapEffect>

    private static let retries: Backoff = Backoff(first: .seconds(5), cap: .seconds(300))
    /// The delays between backups that are made because of gaps, so that a storage which loses all gets few.
    private static let newBackups: Backoff = Backoff(first: .seconds(30), cap: .seconds(3600))

    private(set) var map: RestoreMapStatus
    private let cluster: EtcdCluster
    private let facts: RestoreMapFacts
    /// The finished backups in this storage, good and lost, newest first; none for a copy.
    private let records: [EtcdBackup]
    private let donors: [BackupStorageSpec]
    private let now: Timestamp

    init(
        _ map: RestoreMapStatus, of cluster: EtcdCluster, _ facts: RestoreMapFacts, donors: [BackupStorageSpec],
        at now: Timestamp
    ) {
        (self.map, self.cluster, self.facts, self.donors, self.now) = (map, cluster, facts, donors, now)
        records =
            map.role == .copy ? [] : facts.finished.filter { $0.status.storage?.isSamePlace(as: map.storage) ?? false }
    }

    private var copy: BackupCopyStatus? { cluster.status.backup?.copies.first { $0.name == map.copy } }

    /// The change log, if it is recorded into this storage.
    private var log: ChangeLogStatus? {
        guard let log = cluster.status.backup?.log, map.role == .first, log.incarnation == map.incarnation,
            log.gapTime == nil, log.storage?.isSamePlace(as: map.storage) ?? false
        else { return nil }
        return log
    }

    /// Whether the recorder has stored all changes since the last check without an interruption.
    var isFollowing: Bool { map.checks.recordedTime != nil && map.checks.recordings == map.checks.checkedRecordings }

    /// The newest version that the cluster runs or is to run; after a downgrade, it cannot read the former backups.
    private var version: EtcdVersion? {
        (cluster.status.members.map(\.version) + [cluster.spec.version ?? ""]).compactMap { EtcdVersion($0) }.max()
    }

    /// Takes the next step, and returns when the following one is due.
    mutating func advance(_ step: inout Draft) -> Timestamp {
        let job: JobState<Never, StorageCheck> = facts.jobs[map.job] ?? .absent
        watchRecorder()
        if job.hasEnded { step.effects.append(.end(map.job)) }
        let merge: JobState<Never, Void> = facts.merges[map.mergeJob] ?? .absent
        if merge.hasEnded { step.effects.append(.endMerge(map.mergeJob)) }
        if case .failed(let error) = merge {
            step.warning("MergeFailed", "the change log\(map.place) keeps its small segments: \(error)")
        }
        if case .succeeded(let check) = job, check.order.former.incarnation == map.incarnation,
            check.order.former.role == map.role
        {
            take(check, &step)
            if !merge.isUnderway, let order = MergeOrder(after: check, map, of: cluster) {
                step.effects.append(.merge(order, in: map))
            }
        }
        follow()
        withdrawRecords(&step)
        guard !job.isUnderway else { return now + RestoreMapStatus.interval }
        let isChanged: Bool = state != map.checks.state
        let isResumed: Bool = map.checks.recordedTime != nil && !isFollowing && map.failures == 0
        // A time that is too far ahead was stored before the clock was set back.
        guard !isChanged, !isResumed, let next = map.nextTime, next > now, next <= now + RestoreMapStatus.interval
        else {
            step.effects.append(.check(order(isChanged: isChanged)))
            return now + RestoreMapStatus.interval
        }
        return min(next, closeGap(&step) ?? next)
    }

    /// Passes the marks of backups on to their records.
    private func withdrawRecords(_ step: inout Draft) {
        for var record in records where !map.faults.isEmpty {
            guard let fault = map.fault(of: record.storedName), fault.cause == .withdrawn else { continue }
            let condition: Condition = Condition(
                .consistent, .false, reason: EtcdBackup.withdrawnReason, message: fault.message)
            let generation: Int64? = record.metadata.generation
            record.status.conditions.set(condition, at: now, generation: generation)
            record.status.message = "withdrawn: \(fault.message)"
            record.showReadiness(at: now)
            step.effects.append(.withdraw(record))
            step.warning("BackupWithdrawn", fault.message)
        }
    }

    // MARK: Between checks

    /// The map with the progress that the status of a cluster shows; nil if a check must come first.
    static func following(
        _ progress: ChangeLogPlan.Progress, _ map: RestoreMapStatus, of cluster: EtcdCluster, at now: Timestamp
    ) -> RestoreMapStatus? {
        let facts: RestoreMapFacts = RestoreMapFacts(
            [], of: cluster, defaultDirectory: "", recording: .running(progress), at: now)
        var plan: MapPlan = MapPlan(map, of: cluster, facts, donors: [], at: now)
        plan.watchRecorder()
        plan.follow()
        return plan.isFollowing ? plan.map : nil
    }

    /// Counts the starts of the recorder, and its returns from a stall: it has caught up changes then.
    private mutating func watchRecorder() {
        guard facts.isRecording, let time = log?.time, let limit = cluster.spec.backup?.log?.longestLag else {
            map.checks.recordedTime = nil
            return
        }
        if map.checks.recordedTime.map({ time < $0 || time - $0 > limit }) ?? true { map.checks.recordings += 1 }
        map.checks.recordedTime = time
    }

    /// Adds what has happened since the last check.
    private mutating func follow() {
        extend()
        for interlude in cluster.status.interludes { Interludes.remove(interlude, from: &map) }
    }

    /// Extends the last span with what the recorder has stored.
    private mutating func extend() {
        guard isFollowing, map.openGap == nil, let revision = log?.revision, let time = log?.time,
            var last = map.spans.last, revision >= last.lastRevision
        else { return }
        // Even a short outage can leave times that no restore can place, and only a check finds out which.
        guard facts.untimedThrough <= max(last.lastRevision, map.checks.readThrough ?? 0) else {
            map.checks.recordings += 1
            return
        }
        (last.lastRevision, last.to) = (revision, last.to.isAhead(of: now) ? time : max(last.to, time))
        map.spans[map.spans.count - 1] = last
    }

    /// Asks for a new backup if the latest state is lost and no hole could be filled; returns when to ask again.
    private mutating func closeGap(_ step: inout Draft) -> Timestamp? {
        guard map.role == .first, map.openGap != nil, map.failures == 0, let policy = cluster.spec.backup,
            !policy.suspend, !cluster.spec.paused, !cluster.spec.hibernated, !cluster.isRetired,
            cluster.backupIncarnation == map.incarnation, !facts.plan.isRunning,
            // A new backup would need the same version.
            !map.faults.contains(where: { $0.missingVersion != nil })
        else { return nil }
        let last: Timestamp? = map.checks.newBackupTime.flatMap { $0 <= now && now - $0 < .seconds(7200) ? $0 : nil }
        let count: Int = last == nil ? 0 : map.checks.newBackups
        let due: Timestamp = facts.plan.retry(at: last.map { $0 + Self.newBackups.delay(afterFailures: count) } ?? now)
        guard due <= now else { return due }
        (map.checks.newBackups, map.checks.newBackupTime) = (count + 1, now.wholeSeconds)
        step.effects.append(.create(ScheduleStep.backup(of: cluster, policy, at: now)))
        return nil
    }

    // MARK: Orders

    /// A digest of all that makes the last check outdated.
    private var state: String {
        var parts: [String] = records.map { record in
            let (status, reason) = (record.status, record.status.conditions[.stored]?.reason)
            return "\(record.storedName) \(status.phase == .lost) \(status.verifiedTime?.secondsSinceEpoch ?? 0) "
                + (reason == "Found" ? "" : reason ?? "")
        }
        parts += map.holes.map(\.revisionText) + cluster.status.doubtedMembers.map { "\($0.id) \($0.endTime == nil)" }
        if let copy { parts += [copy.lastBackup, "\(copy.kept ?? 0)"] + copy.damaged.keys.sorted() }
        parts += [version.map { "\($0.major).\($0.minor)" } ?? "", "\(log == nil)", "\(cluster.spec.paused)"]
        if let retention = cluster.spec.backup?.log?.retention { parts.append(retention.goText) }
        // After a crash, the log can have more than the map shows, and without a quorum no recorder starts and says so.
        if log != nil, [.quorumLost, .unknown].contains(cluster.status.phase) { parts.append("stopped") }
        let encrypted: Condition? = cluster.status.conditions[.encrypted]
        if map.unauthenticatedBackups > 0 || !map.unproven.isEmpty || encrypted?.status == .false {
            // A sealing changes this message, also if it is refused; only a check shows which objects are unproven.
            parts.append(encrypted?.message ?? "")
        }
        parts += donors.map(\.location) + [failedDrill?.completionTime?.description ?? ""]
        return String(UInt64(StableHash.share(of: parts.joined(separator: "\n")) * 0x1p53), radix: 36)
    }

    private var failedDrill: DrillResult? {
        cluster.status.drill?.history.first { $0.verdict == .failed && $0.copy == map.copy }
    }

    private func order(isChanged: Bool) -> CheckOrder {
        var order: CheckOrder = CheckOrder(former: map, time: now.wholeSeconds, state: state)
        let isNamed: Bool = map.role == .copy || map.role == .first && cluster.spec.backup != nil
        (order.owner, order.expected) = (isNamed ? nil : records.first, Set(records.map(\.storedName)))
        let last: Timestamp = map.checkedTime ?? now
        for record in records where record.status.verifiedTime.map({ $0 >= last }) ?? false {
            if record.status.phase == .succeeded { order.verified.insert(record.storedName) }
            // A user who verifies a backup relies on the changes after it too, up to the next one that is not lost.
            let later: [EtcdBackup] = records.filter { $0.heldRevision > record.heldRevision }
            let next: Int64? = later.filter { $0.status.phase == .succeeded }.map(\.heldRevision).min()
            order.suspects.append(StorageContents.Segment(after: record.heldRevision, through: next ?? .max))
        }
        if let drill = failedDrill, drill.completionTime ?? last >= last {
            let start: Int64 = facts.finished.first { $0.metadata.name == drill.backup }?.heldRevision ?? 0
            order.suspects.append(StorageContents.Segment(after: start, through: .max))
        }
        (order.recordedRevision, order.recordedTime) = (
            log?.revision ?? copy?.revision, log?.time ?? copy?.recoverableTo
        )
        guard !cluster.spec.paused, map.role != .other else { return order }
        order.donors = donors
        // A refill that has failed is not repeated by each regular check.
        order.refills = isChanged && log != nil && cluster.status.phase == .running
        return order
    }

    // MARK: Results

    private mutating func take(_ check: StorageCheck, _ step: inout Draft) {
        let order: CheckOrder = check.order
        map.checks.state = order.state
        for (hole, origin) in check.filled {
            step.normal("LogRefilled", "the change log\(map.place) has \(hole.text) again, from \(origin)")
        }
        if let failure = check.failure {
            (map.message, map.failures) = (failure, map.failures + 1)
            map.nextTime = now.wholeSeconds + Self.retries.delay(afterFailures: map.failures)
            return
        }
        let former: RestoreMapStatus = map
        let drawn: RestoreMap = draw(check)
        (map.message, map.failures, map.checkedTime) = ("", 0, order.time)
        map.show(drawn, at: order.time)
        // The storage may deliver an object at the next attempt, and a user may install etcd.
        let isUnsure: Bool = map.faults.contains { $0.cause == .unreadable || $0.missingVersion != nil }
        map.nextTime = order.time + (isUnsure ? BackupPresence.retryDelay : RestoreMapStatus.interval)
        (map.checks.readAfter, map.checks.readThrough) = (check.covered?.after, check.covered?.through)
        (map.checks.keys, map.checks.checkedRecordings) = (check.listing.keys, order.former.checks.recordings)
        if let start = former.checks.logStart, map.checks.logStart ?? 0 < start {
            // A lock may have kept the earlier segments, and their faults are forgotten.
            map.checks.readAfter = map.checks.readAfter.map { max($0, start) }
        }
        map.unproven = Array(check.listing.unproven.prefix(StorageCheck.mostFaults))
        map.unauthenticatedBackups = check.listing.unauthenticated
        if let isPiling = check.listing.isPiling {
            map.checks.pileTime = isPiling ? former.checks.pileTime ?? order.time : nil
        }
        report(since: former, check, &step)
    }

    /// The map of what a check has found and the records know.
    private mutating func draw(_ check: StorageCheck) -> RestoreMap {
        var contents: StorageContents = check.contents
        contents.version = version
        if map.role != .copy {
            // Retention does not keep the log of a backup without a record.
            let names: Set<String> = Set(records.map(\.storedName))
            contents.backups.removeAll { !names.contains($0.name) }
            contents.faults.removeAll { !$0.backup.isEmpty && !names.contains($0.backup) }
        }
        let (listed, bad): (Set<String>, Set<String>) = (
            Set(contents.backups.map(\.name)), Set(contents.faults.map(\.backup))
        )
        let withdrawn: WithdrawnParts = WithdrawnParts(check.listing.withdrawn, beside: contents)
        for record in records
        where !check.listing.replaced.contains(record.storedName) && !withdrawn.contains(record.storedName) {
            let name: String = record.storedName
            if let index = contents.faults.firstIndex(where: { $0.backup == name }) {
                // Without a readable manifest, only the record knows the revision.
                let found: RestoreGap = contents.faults[index]
                contents.faults[index] = RestoreGap(
                    found.cause, found.message, ofBackup: name, revision: record.heldRevision)
            } else if let (cause, message) = Self.fault(of: record, isListed: listed.contains(name), check.order) {
                contents.faults.append(RestoreGap(cause, message, ofBackup: name, revision: record.heldRevision))
            }
        }
        for backup in contents.backups where !bad.contains(backup.name) {
            guard let message = copy?.damaged[backup.name] else { continue }
            contents.faults.append(RestoreGap(.damaged, message, ofBackup: backup.name, revision: backup.revision))
        }
        contents.faults +=
            missingSegments(in: contents, check.order).filter { !withdrawn.explains($0) } + withdrawn.faults
        applyRetention(to: &contents, of: check)
        guard check.order.former.checks.recordedTime != nil else { return RestoreMap(contents) }
        // The last changes of a new backup reach the log within its interval, which is no gap.
        var settled: StorageContents = contents
        let end: Int64 = contents.segments.map(\.through).reduce(contents.storedRevision, max)
        settled.backups.removeAll { $0.revision > end }
        let gaps: [RestoreGap] = RestoreMap(settled).parts.gaps
        let isWhole: Bool = !settled.backups.isEmpty && (gaps.last.map { $0.to != nil } ?? true)
        return RestoreMap(isWhole ? settled : contents)
    }

    /// Notes where the log begins, and promises nothing of it before.
    private mutating func applyRetention(to contents: inout StorageContents, of check: StorageCheck) {
        guard map.role != .other, let policy = cluster.spec.backup, let retention = policy.log?.retention else {
            (map.checks.logRetention, map.checks.logStart) = (nil, nil)
            return
        }
        let former: Int64? = retention == map.checks.logRetention ? map.checks.logStart : nil
        // A bucket has a clock of its own, so a controller whose clock jumps ahead removes nothing there.
        let witnessed: Timestamp? = map.storage.type == .s3 ? check.listing.modified.values.max() : nil
        let time: Timestamp = min(check.order.time, witnessed ?? check.order.time)
        let requested: Set<String> = Set(
            facts.finished.filter { $0.metadata.labels[EtcdBackup.scheduledLabel] != "true" }.map(\.storedName))
        let recent: Set<String> = LogRetention.recent(
            among: contents.backups.filter { !requested.contains($0.name) },
            by: policy.copies.first { $0.name == map.copy }?.retention ?? policy.retention, at: now)
        let bad: Set<String> = Set(contents.faults.map(\.backup) + facts.finished.filter(\.isInDoubt).map(\.storedName))
        // A missing backup may return with its mount.
        let backups: [LogRetention.Backup] =
            contents.backups.map {
                LogRetention.Backup(
                    revision: $0.revision, finished: $0.finished, isUsable: !bad.contains($0.name),
                    isRecent: recent.contains($0.name))
            }
            + records.filter { bad.contains($0.storedName) }.map {
                LogRetention.Backup(revision: $0.heldRevision, finished: $0.finishTime, isUsable: false)
            }
        map.checks.logRetention = retention
        map.checks.logStart = LogRetention.start(among: backups, keeping: retention, former: former, at: time)
        if let start = map.checks.logStart { contents.dropLog(through: start) }
    }

    private static func fault(of record: EtcdBackup, isListed: Bool, _ order: CheckOrder) -> (GapCause, String)? {
        let (name, stored): (String, Condition?) = (record.storedName, record.status.conditions[.stored])
        if !isListed, order.expected.contains(name) { return (.missing, "the backup \(name) is not in the storage") }
        if record.status.phase == .lost {
            return (stored?.reason == "Damaged" ? .damaged : .missing, stored?.message ?? "the backup \(name) is lost")
        }
        return stored.flatMap { $0.reason == "KeyMissing" ? (.keyMissing, $0.message) : nil }
    }

    /// The holes in the log whose revisions the storage had; it never had those of the other holes.
    private func missingSegments(in contents: StorageContents, _ order: CheckOrder) -> [RestoreGap] {
        guard let oldest = contents.backups.map(\.revision).min() else { return [] }
        /// A log that has lost its backup is of use only together with the changes since the backup before.
        func start(of span: RestoreSpan) -> Int64 {
            guard span.lastRevision > span.firstRevision,
                contents.faults.contains(where: { $0.backup == span.backup && $0.cause == .missing })
            else { return span.firstRevision }
            return contents.backups.map(\.revision).filter { $0 <= span.firstRevision }.max() ?? span.firstRevision
        }
        // The last span has grown while the check ran, by segments that came after its listing.
        let end: Int64 = (order.former.spans.map(\.lastRevision) + contents.segments.map(\.through)).max() ?? 0
        let had: [StorageContents.Segment] =
            map.spans.map { StorageContents.Segment(after: start(of: $0), through: min($0.lastRevision, end)) }
            + map.faults.filter(\.backup.isEmpty).map {
                StorageContents.Segment(after: $0.afterRevision, through: $0.throughRevision)
            }
        let present: RestoreMap = RestoreMap(contents)
        let holes: [StorageContents.Segment] = StorageContents.Segment.runs(of: had).flatMap {
            present.holes(after: max(oldest, $0.after), through: $0.through)
        }
        return StorageCheck.joining(
            holes.map { hole in
                var fault: RestoreGap = RestoreGap(.missing, "", after: hole.after, through: hole.through)
                fault.message = "the storage has lost \(fault.revisionText) of the change log"
                return fault
            })
    }

    /// Announces new faults, and passes those of backups on to their records or to their copy.
    private func report(since former: RestoreMapStatus, _ check: StorageCheck, _ step: inout Draft) {
        let news: [RestoreGap] = map.faults.filter {
            $0.cause.isHarm && former.faults.first(where: $0.continues) == nil
        }
        if let fault = news.first(where: \.backup.isEmpty) {
            step.warning("LogDamaged", "the change log\(map.place) cannot give \(fault.revisionText): \(fault.message)")
        }
        let found: StorageContents = check.contents
        for record in records {
            let name: String = record.storedName
            let isWhole: Bool =
                found.backups.contains { $0.name == name } && !found.faults.contains { $0.backup == name }
            let cause: GapCause? = map.fault(of: name)?.cause
            // A verification causes another check, which must not ask again at once.
            let mayAsk: Bool = check.order.state == former.checks.state || news.contains { $0.backup == name }
            let isNews: Bool =
                record.status.phase == .lost ? isWhole && cause == .missing : mayAsk && cause?.isLoss ?? false
            guard isNews, let asking = BackupPresence.requestingVerification(of: record, at: now) else { continue }
            step.effects.append(.verify(asking))
        }
        guard let index = step.record.status.backup?.copies.firstIndex(where: { $0.name == map.copy }) else { return }
        let end: Int64 = (found.segments.map(\.through) + found.backups.map(\.revision)).max() ?? 0
        if var copy, let claimed = copy.logRevision, claimed > end,
            check.listing.withdrawn.contains(where: { $0.throughRevision >= claimed })
        {
            // The copy continues before the withdrawn changes.
            (copy.logRevision, copy.revision, copy.recoverableTo, copy.nextTime) = (end, end, map.spans.last?.to, nil)
            step.record.status.backup?.copies[index] = copy
        }
        let damaged: [RestoreGap] = news.filter {
            !$0.backup.isEmpty && $0.cause.isLoss && copy?.damaged[$0.backup] == nil
        }
        for fault in damaged { step.record.status.backup?.copies[index].damaged[fault.backup] = fault.message }
        if damaged.contains(where: { $0.backup == copy?.lastBackup }) {
            step.record.status.backup?.copies[index].verifiedTime = nil
        }
        // The next round of the copy repairs what is damaged, and adds what is missing.
        if !damaged.isEmpty || found.backups.count < copy?.kept ?? 0 && check.order.state == former.checks.state,
            copy?.failures == 0
        {
            step.record.status.backup?.copies[index].nextTime = nil
        }
    }
}

extension RestoreMapStatus {
    /// The storage as a part of a message; empty for the first one.
    fileprivate var place: String {
        role == .first ? "" : role == .copy ? " of the copy \(copy)" : " in \(storage.location)"
    }

    /// Takes the spans, the gaps and the faults of a map, in a bounded size.
    mutating func show(_ map: RestoreMap, at time: Timestamp) {
        func dated(_ gap: RestoreGap, among known: [RestoreGap]) -> RestoreGap {
            var gap: RestoreGap = gap
            gap.foundTime = known.first(where: gap.continues)?.foundTime ?? time
            return gap
        }
        let (all, between): ([RestoreSpan], [RestoreGap]) = map.parts
        // Without a change log, each backup is a span of its own, which its record shows.
        let shown: [RestoreSpan] = all.enumerated().filter { index, span in
            span.hasTimes || span.lastRevision > span.firstRevision || index == all.count - 1
        }.map(\.element)
        spans = shown.suffix(StorageCheck.mostFaults)
        var joined: [RestoreGap] = []
        for gap in between {
            let isApart: Bool = spans.contains { $0.lastRevision == gap.afterRevision }
            if let last = joined.last, !isApart, last.cause == gap.cause, gap.to != nil, !gap.cause.isHarm {
                (joined[joined.count - 1].throughRevision, joined[joined.count - 1].to) = (gap.throughRevision, gap.to)
            } else {
                joined.append(dated(gap, among: gaps))
            }
        }
        (gaps, faults) = (joined, map.faults.map { dated($0, among: faults) })
    }
}

extension RestoreGap {
    /// Whether an earlier check has reported the same problem.
    fileprivate func continues(_ former: RestoreGap) -> Bool {
        former.cause == cause && former.backup == backup
            && (!backup.isEmpty || overlaps(after: former.afterRevision, through: former.throughRevision))
    }
}
