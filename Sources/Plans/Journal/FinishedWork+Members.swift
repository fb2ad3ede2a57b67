import Model

/// The work on the members: their version, their settings, their number and their repair.
extension FinishedWork {
    mutating func noteRollout() {
        guard let rollout = new.status.rollout else { return }
        let former: ClusterRolloutStatus? = old.status.rollout
        if let former, former.completionTime == nil, former.from != former.next, Self.runs(former.next, new),
            !Self.runs(former.next, old)
        {
            let verb: String = former.isDowngrade ? "downgraded" : "upgraded"
            add("\(verb) \(name) from \(former.from) to \(former.next)", since: start(of: former))
        }
        // The member that was trying other settings, and has kept or lost them in this pass.
        let trial: MemberStatus? = old.plannedMembers.first { before in
            before.formerSettings != nil && member(before.name, of: new).map { $0.formerSettings == nil } ?? false
        }
        let kept: MemberSettings? = trial.flatMap { member($0.name, of: new)?.settings }
        if !rollout.stopReason.isEmpty, former?.stopReason.isEmpty ?? true {
            let verb: String = trial != nil && kept == trial?.formerSettings ? "rolled back" : "stopped"
            let place: String = trial.map { " at \($0.name)" } ?? ""
            let work: String =
                rollout.from == rollout.next
                ? "the change of the settings of \(name)"
                : "the \(rollout.isDowngrade ? "downgrade" : "upgrade") of \(name) from \(rollout.from) to \(rollout.next)"
            add("\(verb) \(work)\(place) (\(rollout.stopReason))", since: start(of: rollout), isDangerous: true)
        } else if let kept, kept == trial?.settings, let before = trial?.formerSettings,
            new.plannedMembers.allSatisfy({ $0.settings == kept && $0.formerSettings == nil }),
            let sentence = sentence(from: before, to: kept)
        {
            add(sentence, since: start(of: rollout))
        }
    }

    /// A change that continues after a stop keeps its `startTime`, but its work begins again.
    private func start(of rollout: ClusterRolloutStatus) -> Timestamp? {
        [rollout.startTime, progressStart].compactMap(\.self).max()
    }

    /// Whether all members serve with a version, and none can still return to its former one.
    private static func runs(_ version: String, _ cluster: EtcdCluster) -> Bool {
        cluster.plannedMembers.allSatisfy {
            $0.settings?.version == version && ($0.formerSettings?.version ?? version) == version
        }
    }

    /// What all members have got with their new settings; nil for a version, and for a step on the way to another goal.
    private func sentence(from before: MemberSettings, to after: MemberSettings) -> String? {
        if before.tls != after.tls {
            return after.tls == .optional ? nil : "turned \(after.tls == .off ? "off" : "on") TLS for \(name)"
        }
        let parts: [(noun: String, differs: Bool)] = [
            ("quota", before.quota != after.quota), ("flags", before.args != after.args),
            ("resources", before.resources != after.resources), ("tuning", before.tuning != after.tuning),
            ("storage", !before.hasStorage(of: after)), ("certificate authorities", before.trust != after.trust),
        ]
        let nouns: String = parts.filter(\.differs).map(\.noun).joined(separator: ", ")
        return nouns.isEmpty ? nil : "restarted the members of \(name) with new settings (\(nouns))"
    }

    mutating func noteMembers() {
        let before: Int = old.plannedMembers.count { !$0.isJoining }
        let after: Int = new.plannedMembers.count { !$0.isJoining }
        let size: Int = new.spec.size ?? before
        // Members also come and go without a change of the spec, when they move or their machine is lost.
        let isAskedFor: Bool = old.status.observedGeneration != old.metadata.generation
        let resized: String = "resized \(name) from \(before) to \(after.counted("member"))"
        for joiner in old.plannedMembers where member(joiner.name, of: new)?.isJoining == false {
            guard let cause = joiner.joiningFor else { continue }
            if cause == .repair {
                add("replaced the member \(joiner.name) with a new one", since: progressStart, isPlanned: false)
            } else if cause == .size, isAskedFor, after <= size {
                add("\(resized): added \(joiner.name)", since: progressStart)
            } else {
                add("added the member \(joiner.name) on another machine", since: progressStart, isPlanned: after > size)
            }
        }
        guard let action = old.status.action, let concerned = member(action.member, of: old) else { return }
        guard let present = member(action.member, of: new) else {
            guard action.type == .retire, !concerned.isJoining else { return }
            if action.cause == .size, isAskedFor {
                return add("\(resized): removed \(action.member)", since: progressStart)
            }
            return add("removed the member \(action.member)", since: progressStart, isPlanned: before > size)
        }
        // A member that recovers by itself ends the action too, but keeps its process.
        if action.type == .restart, action.cause == .repair, new.status.action?.isSame(as: action) != true,
            let start = action.startTime, present.pid == nil || present.startTime.map({ $0 >= start }) ?? false
        {
            add("restarted the member \(action.member), which did not serve", since: start, isPlanned: false)
        }
    }
}

extension ClusterRolloutStatus {
    fileprivate var isDowngrade: Bool {
        guard let former = EtcdVersion(from), let later = EtcdVersion(next) else { return false }
        return later < former
    }
}
