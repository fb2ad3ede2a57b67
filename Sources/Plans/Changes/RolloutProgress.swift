import Inspectors
import Model

/// How a change of settings is prepared, noted and stopped.
enum RolloutProgress {
    /// Whether a backup can be the one before the present change of the version.
    static func counts(_ backup: EtcdBackup, for cluster: EtcdCluster) -> Bool {
        guard let start = cluster.status.rollout?.startTime, let creation = backup.metadata.creationTimestamp else {
            return false
        }
        return creation >= start && backup.metadata.deletionTimestamp == nil
            && ["", cluster.backupIncarnation].contains(backup.status.incarnation)
    }

    /// Takes a step of a change that concerns no single member.
    ///
    /// - Returns: When the following step is due.
    static func carryOut(_ next: RolloutStep, _ step: inout ChangeStep.Result, at now: Timestamp) -> Duration {
        switch next {
        case .begin(let version):
            step.record.status.rollout = ClusterRolloutStatus(of: step.record, to: version, at: now)
            step.record.beginChange(.version, "preparing the change to etcd \(version)", at: now)
        case .check: return check(&step, at: now)
        case .measured(let microseconds):
            step.record.status.rollout?.readMicroseconds = microseconds
            if let change = step.record.status.rollout, step.record.spec.rehearses(change) {
                step.normal("Rehearsed", "etcd \(change.next) serves the same data on a copy of each voting member")
            }
        case .refuse(let refusal):
            stop(&step, refusal.reason, refusal.description, step.record.adviceAfterRehearsal, at: now)
        case .backUp:
            let backup = EtcdBackup(of: step.record, before: "upgrade", at: now)
            step.effects.append(.backUp(backup))
            step.record.showProgress("BackingUp", "making the backup \(backup.metadata.name)", at: now)
            return ChangeStep.interval * 2
        case .backedUp(let name): step.record.status.rollout?.backup = name
        case .snapshot(let name, let version):
            guard var settings = step.record.status.members.first(where: { $0.name == name })?.settings else { break }
            settings.forcesRaftSnapshot = true
            step.record.continueRollout(to: version, at: now)
            configure(name, settings, .settings, &step.record, at: now)
            step.record.beginChange(.version, "\(name) writes a raft snapshot before it gets etcd \(version)", at: now)
        case .downgrade(let line):
            step.record.status.downgradingTo = line
            step.record.beginChange(.version, "preparing the downgrade to etcd \(line)", at: now)
        case .halt(let name, let reason, let message):
            step.record.update(member: name) { $0.formerSettings = nil }
            stop(&step, reason, message, step.record.adviceWithoutReturn, at: now)
        case .resume(let name, let version):
            // The former flags may be unknown to that version.
            let wanted: MemberSettings = MemberSettings(of: step.record.spec)
            let isWanted: Bool = EtcdVersion(wanted.version)?.line == EtcdVersion(version)?.line
            step.record.update(member: name) { member in
                member.settings?.version = version
                if isWanted { member.settings?.takeOptions(of: wanted) }
            }
            let message: String =
                "\(name) gets etcd \(version), because its former version cannot read its data any more"
            if step.record.status.rollout?.stopReason.isEmpty == false { step.record.status.rollout?.message = message }
            step.record.beginChange(.version, message, at: now)
            step.warning("DataConverted", message)
        }
        return .zero
    }

    /// Continues a stopped change if a user has asked for that.
    ///
    /// Unless a member has the new version, the members are compared and backed up again.
    ///
    /// - Returns: Whether the change continues.
    static func retry(_ step: inout ChangeStep.Result, at now: Timestamp) -> Bool {
        guard step.record.metadata.annotations.removeValue(forKey: EtcdCluster.retryKey) != nil,
            let stopped = step.record.status.rollout, stopped.completionTime == nil,
            // After an edit of the spec, the change begins again by itself.
            stopped.generation == step.record.metadata.generation,
            !stopped.stopReason.isEmpty || step.record.status.conditions[.progressing]?.status == .false
        else { return false }
        step.record.status.rollout = ClusterRolloutStatus(of: step.record, to: stopped.next, at: now)
        let message = "the stopped change is tried again"
        step.record.beginChange(stopped.from == stopped.next ? .settings : .version, message, at: now)
        step.normal("ChangeRetried", message)
        return true
    }

    /// Compares the members, unless a comparison is running.
    private static func check(_ step: inout ChangeStep.Result, at now: Timestamp) -> Duration {
        let condition = step.record.status.conditions[.progressing]
        let rollout = step.record.status.rollout
        let before = rollout?.readMicroseconds
        // Until the result is known, a reason why the change cannot continue stays visible.
        if condition?.status != .false || condition?.reason == "UpToDate" {
            let message: String =
                before == nil && step.record.spec.rehearses(rollout)
                ? "the members are being compared, and etcd \(rollout?.next ?? "") is rehearsed on a copy of each"
                : "the data and the reads of all members are being compared"
            step.record.showProgress("Comparing", message, at: now)
        }
        let versions = before == nil ? [rollout?.next ?? "", step.record.spec.version ?? ""] : []
        step.effects.append(.compare(before: before, versions: versions))
        return ChangeStep.interval
    }

    /// Stores new settings for a member, which is then restarted.
    static func configure(
        _ name: String, _ settings: MemberSettings, _ cause: ClusterAction.Cause, _ cluster: inout EtcdCluster,
        at now: Timestamp
    ) {
        cluster.continueRollout(to: settings.version, at: now)
        cluster.status.rollout?.memberTime = now.wholeSeconds
        cluster.update(member: name) { member in
            member.formerSettings = member.settings
            // A member that gets its former version back must not keep writing snapshots.
            member.formerSettings?.forcesRaftSnapshot = nil
            member.settings = settings
        }
        let what = cause == .version ? "\(name) gets etcd \(settings.version)" : "\(name) gets new settings"
        // If the change of other settings was stopped, its reason stays.
        if cluster.status.rollout?.stopReason.isEmpty ?? false { cluster.status.rollout?.message = what }
        cluster.beginChange(cause, what, at: now)
    }

    /// Gives a member its former settings back, and changes no other member until the spec changes.
    static func revert(
        _ name: String, _ reason: String, _ message: String, _ step: inout ChangeStep.Result, at now: Timestamp
    ) {
        let member = step.record.status.members.first { $0.name == name }
        let cause = member?.cause ?? .settings
        if cause == .certificates { step.record.status.rollout?.failedTrust = member?.settings?.trust ?? "" }
        step.record.update(member: name) { member in
            member.settings = member.formerSettings ?? member.settings
            member.formerSettings = nil
        }
        let isUnexplained: Bool = ["MemberDoesNotServe", "MemberEnded"].contains(reason)
        let advice: String =
            cause == .version
            ? step.record.adviceForReturn(of: name)
            : step.record.adviceForSettings(of: name, mayHaveOtherCause: isUnexplained)
        stop(&step, reason, message, advice, at: now)
    }

    private static func stop(
        _ step: inout ChangeStep.Result, _ reason: String, _ cause: String, _ advice: String, at now: Timestamp
    ) {
        let message = "\(cause.withoutFullStop). \(advice)"
        step.record.status.rollout?.stopReason = reason
        step.record.status.rollout?.message = message
        step.error(reason, message, at: now)
    }
}

extension EtcdCluster {
    /// Begins a change of the members, unless one for the present spec is under way.
    fileprivate mutating func continueRollout(to version: String, at now: Timestamp) {
        guard status.rollout?.generation != metadata.generation || status.rollout?.completionTime != nil else { return }
        status.rollout = ClusterRolloutStatus(of: self, to: version, at: now)
    }
}

extension ClusterRolloutStatus {
    /// Begins a change of a cluster's members to a version.
    ///
    /// What was prepared for the same version stays valid once a member has it.
    init(of cluster: EtcdCluster, to version: String, at now: Timestamp) {
        self.init()
        let versions = cluster.plannedMembers.compactMap(\.settings?.version)
        if let last = cluster.status.rollout, last.completionTime == nil, last.next == version,
            versions.contains(version)
        {
            self = last
            (stopReason, message) = ("", "")
        } else {
            from = versions.first { $0 != version } ?? version
            startTime = now.wholeSeconds
        }
        generation = cluster.metadata.generation
        (to, next) = (cluster.spec.version ?? "", version)
    }
}
