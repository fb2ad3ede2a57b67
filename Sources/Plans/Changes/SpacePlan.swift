import Inspectors
package import Model

/// What is done about databases that are full.
///
/// A member that is down does not delay the work. If only two of three members serve, reads can fail for some seconds
/// during a defragmentation. A member that returns with a full database gets its space then.
struct SpacePlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    /// The part of the quota that the data in use may need, in percent; with more, the alarm returns soon.
    static let roomPercent: Int64 = 90
    /// The part of the quota that a database file may have, in percent.
    ///
    /// After a defragmentation the file is a little larger than the data in use.
    static let filePercent: Int64 = 95
    /// How long after a compaction another one is made only if the data in use needs it.
    static let compactionPause = Duration.seconds(600)

    /// The sizes that decide about the alarm NOSPACE; nil without the alarm, and while a silent member may answer soon.
    ///
    /// A member that stays away is left out, because the cluster rejects writes until the others have room. If its own
    /// database is full when it serves again, the alarm returns, and its space is freed then.
    private var fullness: (samples: [(name: String, sample: StatusSample)], quota: Int64, room: Int64)? {
        guard situation.spec.provider == .local || situation.spec.maintenance != nil, !situation.status.isFollowing,
            !situation.members(with: .noSpace).isEmpty, let health = situation.health
        else { return nil }
        let silent = health.members.filter { $0.status.answer == nil }
        // A member that serves and rejects a Status has a database of unknown size.
        guard silent.allSatisfy({ !$0.isServing && situation.isAway($0.name) }) else { return nil }
        let samples = health.members.compactMap { member in
            member.status.answer.map { (name: member.name, sample: $0.answer) }
        }
        guard let quota = situation.quota ?? situation.sizeAtAlarm?.bytes else { return nil }
        return (samples, quota, quota / 100 * Self.roomPercent)
    }

    /// Frees space before another step, unless the members get a higher quota soon, which saves the old revisions.
    ///
    /// A member that does not serve for a moment only delays the quota, but a step that waits for a person or a host
    /// may do so forever.
    func relief(before step: Decision?) -> Decision? {
        switch step {
        case .stop?, .hold?: return next
        default: break
        }
        let spec = situation.spec
        guard situation.voters.allSatisfy({ $0.isServing || !situation.isAway($0.name) }),
            situation.planned.allSatisfy({ $0.settings?.version == spec.version }),
            (spec.storage.quota ?? .gibibytes(2)).bytes > situation.quota ?? .max
        else { return next }
        return nil
    }

    /// Frees space until the cluster accepts writes again: removes old revisions, defragments one member after the
    /// other, and disarms the alarm.
    var next: Decision? {
        guard let (samples, quota, room) = fullness, let alarm = situation.members(with: .noSpace).first else {
            return nil
        }
        let full = samples.filter { $0.sample.dbSize > quota / 100 * Self.filePercent }
        guard !full.isEmpty else {
            return .act(
                ClusterAction(
                    .disarm, alarm.name, id: alarm.id.text, for: .space,
                    because: "every database has room again\(situation.missing)"))
        }
        let amount = situation.quota == nil ? "" : " of \(ByteCount(quota).rounded)"
        let why = "the databases have reached their quota\(amount)"
        let age = situation.status.maintenance?.compactionTime.map { situation.now - $0 } ?? .seconds(3600)
        // A defragmentation alone would give little room if half of the quota is in use.
        let enough = age < Self.compactionPause || spareRevision == nil ? room : quota / 2
        let crowded = full.filter { $0.sample.dbSizeInUse > enough }
        guard !crowded.isEmpty else {
            let name = situation.leaderLast(full.map(\.name)).first
            guard let one = full.first(where: { $0.name == name }) else { return nil }
            return .act(
                ClusterAction(
                    .defragment, one.name, id: one.sample.memberID.text, for: .space, because: why))
        }
        // The other members free their space after the one that has answered.
        if age < (crowded.count < samples.count ? .seconds(60) : .seconds(2)) {
            return .wait(reason: "Space", "the members free the space of old revisions")
        }
        return spareRevision.map { .act(ClusterAction(.compact, revision: $0, for: .space, because: why)) }
    }

    /// The next revision up to which old ones are removed while the cluster rejects writes; nil if none are left.
    ///
    /// First those older than the rule keeps, then nine tenths of the rest. Clients that are connected have read all of
    /// them, because no write adds one. The newest revision always stays, so that clients can continue from it.
    private var spareRevision: Int64? {
        let newest = (situation.health?.members ?? []).compactMap { $0.status.answer?.answer.revision }.max() ?? 0
        let removed = situation.status.maintenance?.compactedRevision ?? 0
        let keep = situation.spec.maintenance?.compaction?.keep ?? CompactionRule().keep
        if let old = situation.status.maintenance?.revisions.revision(at: situation.now - keep), old > removed,
            old < newest
        {
            return old
        }
        let next = newest - max(1, (newest - removed) / 10)
        return next > removed ? next : nil
    }

    /// Says what is possible if the data in use needs the whole quota.
    ///
    /// This is the last rung, so that a higher quota and the requests of users are carried out before.
    var needsQuota: Decision? {
        guard let (samples, quota, _) = fullness else { return nil }
        let used = samples.map(\.sample.dbSizeInUse).max() ?? 0
        guard situation.quota != nil else {
            return .stop(
                reason: FullDatabase.reason,
                "the cluster rejects writes: its newest data needs \(ByteCount(used).rounded), and its quota is "
                    + "unknown without spec.metricsURLs; delete keys, or raise --quota-backend-bytes and disarm the alarm"
            )
        }
        let wanted: ByteCount = FullDatabase.quota(above: max(used, quota))
        let setting =
            situation.spec.provider == .local
            ? "set spec.storage.quota to \(wanted)"
            : "start the members with --quota-backend-bytes=\(shell: wanted.bytes)"
        return .stop(
            reason: FullDatabase.reason,
            "the cluster rejects writes: its newest data needs \(ByteCount(used).rounded) of a quota of "
                + "\(ByteCount(quota).rounded); \(setting), or delete keys")
    }
}

extension ClusterSituation {
    /// The largest database file since the alarm NOSPACE was raised; nil without the alarm, or if the quota is known.
    ///
    /// The alarm shows that this size has reached the quota. The present size does not: it falls when space is freed.
    package var sizeAtAlarm: ByteCount? {
        let sizes = (health?.members ?? []).compactMap { $0.status.answer.map { ByteCount($0.answer.dbSize) } }
        guard let largest = sizes.max() else { return status.maintenance?.sizeAtAlarm }
        guard quota == nil, !members(with: .noSpace).isEmpty else { return nil }
        return max(largest, status.maintenance?.sizeAtAlarm ?? largest)
    }

    /// The smallest quota of the members that answer, in bytes; nil if it is unknown.
    ///
    /// A member that still waits for its restart has its former quota.
    var quota: Int64? {
        guard spec.provider == .local else { return health?.quota?.bytes }
        let answering = (health?.members ?? []).filter { $0.status.answer != nil }.map(\.name)
        let members = planned.filter { answering.contains($0.name) }
        let settings = members.flatMap { [$0.settings, $0.formerSettings ?? $0.settings] }
        return settings.map { ($0?.quota ?? .gibibytes(2)).bytes }.min()
    }
}
