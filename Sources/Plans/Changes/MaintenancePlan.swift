import Model

/// What `spec.maintenance` asks for: old revisions are removed, and databases are defragmented.
struct MaintenancePlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    /// How many revisions are removed at once.
    ///
    /// Between two steps the maintenance can be stopped.
    static let compactionStep: Int64 = 100_000
    /// How long a member that was defragmented is left alone.
    static let defragmentationPause = Duration.seconds(3600)

    var next: Decision? {
        guard let rule = situation.spec.maintenance else { return nil }
        let state = situation.status.maintenance ?? ClusterMaintenanceStatus()
        let isRunning = state.startTime != nil && state.completionTime == nil
        let opening = rule.opening(at: situation.now)
        guard let since = opening ?? (isUrgent(rule) ? situation.now - .seconds(3600) : nil) else {
            return isRunning ? .endMaintenance(reason: "", "the window has closed") : nil
        }
        // It does not begin again in the same window.
        if !state.stopReason.isEmpty, let end = state.completionTime, end >= since { return nil }
        if let obstacle = obstacle(to: state, isRunning: isRunning) {
            return isRunning ? .endMaintenance(reason: obstacle.reason, obstacle.description) : nil
        }
        if let revision = rule.compaction.flatMap({ oldRevision(by: $0, state) }) {
            return .act(
                ClusterAction(
                    .compact, revision: revision, for: .maintenance,
                    because: "spec.maintenance.compaction keeps revisions for \(rule.compaction?.keep.goText ?? "")"))
        }
        if opening != nil, let hollow = rule.defragmentation.flatMap(hollowMember(by:)) { return .act(hollow) }
        return isRunning ? .endMaintenance(reason: "", "the databases match spec.maintenance") : nil
    }

    /// Whether a database is so near its quota that old revisions are removed outside the windows too.
    private func isUrgent(_ rule: ClusterMaintenance) -> Bool {
        guard let percent = rule.compaction?.emergencyPercent, let quota = situation.quota else { return false }
        let largest = (situation.health?.members ?? []).compactMap { $0.status.answer?.answer.dbSize }.max() ?? 0
        return largest >= quota / 100 * Int64(percent)
    }

    /// Why the maintenance must not continue; nil if it may.
    private func obstacle(to state: ClusterMaintenanceStatus, isRunning: Bool) -> ChangeRefusal? {
        let thresholds = situation.spec.inspections.health.thresholds
        let members = situation.health?.members ?? []
        if let missing = members.first(where: { !$0.isServing }) {
            return ChangeRefusal(reason: "MembersMissing", description: "\(missing.name) does not serve")
        }
        if let alarm = situation.health?.alarms.first {
            return ChangeRefusal(reason: "AlarmActive", description: "\(alarm.member) has the alarm \(alarm.type)")
        }
        for member in members {
            guard let time = member.linearizableRead.answer, time > thresholds.slowProbe else { continue }
            return ChangeRefusal(
                reason: "MemberSlow", description: "\(member.name) needed \(time.readableText) for a read")
        }
        let samples = members.compactMap { $0.status.answer?.answer }
        let indexes = samples.map { Int64(clamping: $0.raftAppliedIndex) }
        if let first = indexes.min(), let last = indexes.max(), last - first > thresholds.lag {
            return ChangeRefusal(
                reason: "MemberLags",
                description: "a member lacks \((last - first).counted("entry", "entries")) of the raft log")
        }
        if isRunning, let term = state.raftTerm, samples.contains(where: { Int64(clamping: $0.raftTerm) > term }) {
            return ChangeRefusal(reason: "LeaderChanged", description: "the leader changed")
        }
        return nil
    }

    /// The next revision to remove old ones up to; nil if the rule keeps all that are left.
    private func oldRevision(by rule: CompactionRule, _ state: ClusterMaintenanceStatus) -> Int64? {
        let newest = situation.health?.members.compactMap { $0.status.answer?.answer.revision }.max() ?? 0
        let removed = state.compactedRevision ?? 0
        guard let old = state.revisions.revision(at: situation.now - rule.keep), old > removed, old < newest else {
            return nil
        }
        let next = min(old, removed + max(Self.compactionStep, (old - removed) / 10))
        // A few revisions at a time are not worth a compaction.
        let isDue = state.compactionTime.map { situation.now - $0 >= rule.keep / 4 } ?? true
        return isDue || old - removed > Self.compactionStep ? next : nil
    }

    /// The defragmentation of the next member whose database has much free space; nil if there is none.
    private func hollowMember(by rule: DefragmentationRule) -> ClusterAction? {
        let hollow = situation.voters.compactMap { member -> (name: String, id: MemberID, free: Int64)? in
            guard let sample = member.status.answer?.answer else { return nil }
            let free = sample.dbSize - sample.dbSizeInUse
            let last = situation.status.members.first { $0.name == member.name }?.defragmentationTime
            guard free >= rule.freeSize.bytes, free * 100 >= sample.dbSize * Int64(rule.freePercent),
                last.map({ situation.now - $0 >= Self.defragmentationPause }) ?? true
            else { return nil }
            return (member.name, sample.memberID, free)
        }
        let name = situation.leaderLast(hollow.map(\.name)).first
        return hollow.first { $0.name == name }.map { member in
            ClusterAction(
                .defragment, member.name, id: member.id.text, for: .maintenance,
                because: "\(ByteCount(member.free).rounded) in the database of \(member.name) are free")
        }
    }
}

extension ClusterMaintenance {
    /// When the present window opened; nil outside the windows.
    ///
    /// Without windows, maintenance that was stopped begins again after an hour.
    func opening(at now: Timestamp) -> Timestamp? {
        guard !windows.isEmpty else { return now - .seconds(3600) }
        return windows.compactMap { $0.start(at: now) }.max()
    }
}
