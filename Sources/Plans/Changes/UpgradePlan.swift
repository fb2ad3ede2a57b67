import Inspectors
package import Model

/// What is known for a change of the etcd version.
package struct UpgradeEvidence: Sendable {
    /// The last comparison of the members; nil if there is none.
    package var check: RolloutCheck?
    /// The backups that were created since the change began.
    package var backups: [EtcdBackup] = []
    /// How long the first member with a new version is watched before the next one gets it.
    var watch: Duration

    package init(watch: Duration = .seconds(30)) { self.watch = watch }
}

/// A step of a change of settings that concerns no single member.
package enum RolloutStep: Equatable {
    /// Note the change and its version.
    case begin(String)
    /// Compare all members and measure their reads.
    case check
    /// Note the time of reads before the change, in microseconds.
    case measured(Int64)
    /// Stop after a rehearsal, which costs too much to repeat without a request.
    case refuse(ChangeRefusal)
    case backUp
    /// Note the backup.
    case backedUp(String)
    /// Restart a member so that it writes a raft snapshot, before it gets a version.
    case snapshot(String, before: String)
    /// Note that a downgrade to a minor version is about to be enabled.
    case downgrade(String)
    /// Let a member keep its new settings, although something is worse, and change no other member.
    case halt(String, reason: String, String)
    /// Give a member a newer version without a way back, because its data is converted.
    case resume(String, String)
}

/// How the etcd version of a cluster changes.
///
/// The members are compared and backed up before the first one gets another version. The first one is watched for a
/// while. After each member, the data and the time of reads are compared with those before the change.
///
/// Before a member gets 3.6 or 3.7, it restarts once more with its present version and writes a raft snapshot, so that
/// the new version does not apply the old log again (`EtcdVersion.needsRaftSnapshot`).
struct UpgradePlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    /// How long the change waits after a failed backup before it makes another one.
    static let backupRetry = Duration.seconds(300)
    /// How long the result of a comparison counts if the change cannot continue with it.
    static let checkRetry = Duration.seconds(15)

    /// The version that the next member gets.
    ///
    /// - Throws: `ChangeRefusal` if the wanted version cannot be reached, or damages data that it is safe from now.
    func nextVersion() throws(ChangeRefusal) -> String {
        let wanted = situation.spec.version ?? ""
        let members = situation.planned.compactMap { $0.settings.flatMap { EtcdVersion($0.version) } }
        guard let target = EtcdVersion(wanted), let present = members.min(), members.contains(where: { $0 != target })
        else { return wanted }
        let path = try situation.installed.path(from: members, to: target)
        if let refusal = UpgradeReview(of: path, from: present, for: situation.spec).refusal { throw refusal }
        return path.steps.first?.description ?? wanted
    }

    /// What must happen before the first member gets another version; nil if it can begin.
    func preparation(for version: String) -> Decision? {
        // Once a member has the version, its check follows its restart.
        guard !situation.planned.contains(where: { $0.settings?.version == version }) else { return nil }
        guard let rollout = situation.status.rollout, rollout.generation == situation.generation,
            rollout.completionTime == nil, rollout.next == version
        else { return .rollout(.begin(version)) }
        guard rollout.readMicroseconds != nil else { return comparison }
        // The source of a standby has its data, and refills it.
        return rollout.backup.isEmpty && !situation.status.isFollowing ? backup : nil
    }

    /// What must happen to one member before it gets a version; nil if it can get it now.
    func raftSnapshot(of member: MemberStatus, before version: String) -> Decision? {
        guard let settings = member.settings, settings.forcesRaftSnapshot != true,
            let present = EtcdVersion(settings.version), let next = EtcdVersion(version),
            present.needsRaftSnapshot(before: next)
        else { return nil }
        return .rollout(.snapshot(member.name, before: version))
    }

    /// Proves that the members hold the same data and accept the flags.
    private var comparison: Decision? {
        guard let check = check(since: situation.status.rollout?.startTime) else { return .rollout(.check) }
        if let problem = check.missingVersion { return .stop(reason: "VersionMissing", problem) }
        if let objection = check.objection { return .stop(reason: "FlagRefused", objection.description) }
        guard check.v2Keys.isEmpty else {
            return .stop(
                reason: "V2DataPresent",
                "etcd 3.6 does not start with keys of the API v2, and the cluster has \(check.v2Keys.prefix(5).joined(separator: ", ")); "
                    + "copy those that you need with the migration method V2ToV3, then delete all of them. The change then continues"
            )
        }
        switch check.verdict {
        case .consistent:
            if situation.spec.rehearses(situation.status.rollout) {
                guard let rehearsal = check.rehearsal else { return .rollout(.check) }
                if let refusal = rehearsal.refusal { return .rollout(.refuse(refusal)) }
            }
            return .rollout(.measured(check.reads.values.max() ?? 0))
        case .diverged:
            return .stop(reason: "MembersDiffer", "no member gets another version, because \(check.message)")
        default: return .wait(reason: "NotCompared", "the members must be compared first: \(check.message)")
        }
    }

    /// The last comparison, unless it began too early, or so long ago that a bad result may not be true any more.
    private func check(since start: Timestamp?) -> RolloutCheck? {
        guard let check = situation.upgrade.check, let start, check.time >= start else { return nil }
        return check.isGood || situation.now - check.time < Self.checkRetry ? check : nil
    }

    private var backup: Decision? {
        let backups = situation.upgrade.backups
        if let good = backups.first(where: { $0.status.phase == .succeeded }) {
            return .rollout(.backedUp(good.metadata.name))
        }
        if let running = backups.first(where: { [.pending, .running].contains($0.status.phase) }) {
            let progress = running.status.message.isEmpty ? "" : ": \(running.status.message)"
            return .wait(
                reason: "BackingUp", "the backup \(running.metadata.name) must be complete first\(progress)")
        }
        let failed = backups.filter { $0.status.phase == .failed }
        guard let last = failed.max(by: { $0.endTime < $1.endTime }), situation.now - last.endTime < Self.backupRetry
        else { return .rollout(.backUp) }
        let command = last.metadata.command("backup \(last.spec.clusterRef.name)")
        return .stop(
            reason: "BackupFailed",
            "no member gets another version without a backup, and the backup \(last.metadata.name) failed: "
                + "\(last.status.message.withoutFullStop). Correct the cause and run \(command); the change then continues"
        )
    }

    /// Judges a member that serves with its new version; nil while another member needs attention first.
    func watch(_ member: MemberStatus) -> Decision? {
        guard situation.allServe, let version = member.settings?.version else { return nil }
        // The spec was set back meanwhile.
        if let wanted = EtcdVersion(situation.spec.version ?? ""), let own = EtcdVersion(version), wanted < own {
            return .accept(member.name)
        }
        let rollout = situation.status.rollout
        let start = situation.processes[member.name]?.startTime ?? rollout?.memberTime ?? situation.now
        let isFirst = situation.planned.count { $0.settings?.version == version } == 1
        let end = start + situation.upgrade.watch
        guard !isFirst || situation.planned.count == 1 || situation.now >= end else {
            return .wait(
                reason: "Watching",
                "\(member.name) serves with etcd \(version); it is watched until \(end.wholeSeconds) before the next "
                    + "member gets it")
        }
        guard let check = check(since: start) else { return .rollout(.check) }
        if let worse = check.regression(of: member.name, since: rollout?.readMicroseconds) {
            return undo(member, reason: worse.reason, worse.description)
        }
        guard check.verdict == .consistent, check.reads[member.name] != nil else {
            return .wait(reason: "NotCompared", "\(member.name) must be compared with the others: \(check.message)")
        }
        return .accept(member.name)
    }

    /// Gives a member its former settings back, unless it is known that it cannot read its data with them.
    ///
    /// If it turns out that it cannot, ``resumption`` follows.
    func undo(_ member: MemberStatus, reason: String, _ message: String) -> Decision {
        wayBack(of: member) != .closed
            ? .revert(member.name, reason: reason, message)
            : .rollout(.halt(member.name, reason: reason, message))
    }

    /// Whether a member can still read its data with its former version.
    enum WayBack {
        case open
        /// The member was not seen to serve with the new version, but it may have done so for a moment.
        case uncertain
        case closed
    }

    /// Once all members have a new minor version, the cluster uses it, and the former one cannot read the data any more.
    func wayBack(of member: MemberStatus) -> WayBack {
        guard let former = member.formerSettings.flatMap({ EtcdVersion($0.version) }),
            let present = member.settings.flatMap({ EtcdVersion($0.version) }), former.line != present.line,
            former < present,
            !situation.planned.contains(where: { other in
                other.name != member.name && other.settings.flatMap { EtcdVersion($0.version) }?.line == former.line
            })
        else { return .open }
        let formats: [String] = situation.voters.compactMap { $0.status.answer?.answer.storageVersion }
        let isConverted: Bool = ([member.version] + formats).contains { EtcdVersion($0)?.line == present.line }
        return isConverted ? .closed : .uncertain
    }

    /// Gives a newer version to a member whose etcd has refused its data as converted; nothing else lets it serve again.
    var resumption: Decision? {
        for member in situation.planned
        where member.formerSettings == nil && situation.processes[member.name]?.hasNewerData ?? false {
            guard let own = member.settings.flatMap({ EtcdVersion($0.version) }) else { continue }
            let known: [String?] =
                situation.planned.map(\.settings?.version) + [situation.status.rollout?.next, situation.spec.version]
            let newer: [EtcdVersion] = known.compactMap { $0.flatMap { EtcdVersion($0) } }.filter {
                $0 > own && $0.line != own.line
            }
            if let version = newer.min() { return .rollout(.resume(member.name, version.description)) }
        }
        return nil
    }
}

extension EtcdBackup {
    /// When the backup ended, or else when it was created.
    fileprivate var endTime: Timestamp {
        status.completionTime ?? metadata.creationTimestamp ?? Timestamp(secondsSinceEpoch: 0)
    }
}
