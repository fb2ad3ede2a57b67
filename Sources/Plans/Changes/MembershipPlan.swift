import Model

/// How members join and leave.
struct MembershipPlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    private var repair: RepairPlan { RepairPlan(situation: situation) }
    /// What is done for a voting member that does not serve, or not with its settings.
    private var remedy: Decision? { RolloutPlan(situation: situation).restart ?? repair.next }

    /// How many revisions and log entries a learner may lack when it is promoted.
    ///
    /// etcd accepts nine tenths of the log, which can be millions of revisions.
    static let promotionLag: Int64 = 1000

    /// The bytes per second that a new member copies at least.
    static let slowestCopy: Int64 = 1 << 20

    /// Puts away the data of members that are no longer in the member list.
    var retirement: Decision? {
        guard let health = situation.health, health.membershipProblem == nil else { return nil }
        let removed = situation.planned.filter { !$0.id.isEmpty && health.removedMembers.contains($0.name) }
        let isSurplus = situation.planned.count > situation.size
        // A member that never had a vote is not repaired: it only joins again.
        let member = removed.last { isSurplus || $0.isJoining || situation.spec.repair == .automatic }
        guard let member else { return nil }
        // Its successor runs on another host, under another name.
        let isLeaving = situation.placement.map { $0.mustLeave(member) || $0.hasNewAddress(member) } ?? false
        return .act(
            ClusterAction(
                .retire, member.name, id: member.id, for: isSurplus ? .size : isLeaving ? .placement : .repair,
                because: "\(member.name) is no longer a member of the cluster"))
    }

    /// Adds a planned member to the cluster as a learner.
    ///
    /// etcd accepts no member while a voting one is away, so that one is repaired first.
    var addition: Decision? {
        guard let member = situation.planned.first(where: \.isJoining), let cause = member.joiningFor else {
            return nil
        }
        if let withdrawal = withdrawal(of: member) { return withdrawal }
        if let correction = repair.correction { return correction }
        // As a learner that cannot start, it would hold up everything else.
        if situation.processes[member.name]?.isUnknown ?? false {
            return .hold(
                reason: "HostSilent", "\(member.name) joins the cluster when machine \(member.hostName) answers")
        }
        guard situation.allServe else {
            return remedy
                ?? .wait(
                    reason: "MembersMissing",
                    "\(member.name) joins the cluster when all present members serve\(situation.missing)")
        }
        if situation.status.tls?.memberWithoutCertificate == member.name {
            return .hold(reason: "CertificatesMissing", CertificateStep.lack(of: member))
        }
        return .act(ClusterAction(.join, member.name, for: cause, because: "\(member.name) is a new member"))
    }

    /// Removes a member that has no vote yet if the spec requires fewer members again.
    private func withdrawal(of member: MemberStatus) -> Decision? {
        guard situation.planned.count > situation.size else { return nil }
        // While a member moves to another host, there is one more.
        let others = situation.planned.filter { $0.name != member.name }
        if others.count == situation.size, situation.placement?.needs(member, besides: others) ?? false { return nil }
        return .act(
            ClusterAction(
                member.id.isEmpty ? .retire : .remove, member.name, id: member.id, for: .size,
                because: "spec.size is \(situation.size), and \(member.name) has no vote yet"))
    }

    /// Gives a learner a vote once it has the data.
    ///
    /// An older record can list a member as a voter whose replacement is still a learner.
    var arrival: Decision? {
        // A voter that has not applied its promotion still calls itself a learner, but it is behind the others.
        let applied = situation.voters.filter(\.isServing).compactMap { $0.status.answer?.answer.raftAppliedIndex }
        let learners = (situation.health?.members ?? []).filter { member in
            member.isLearner && member.status.answer?.answer.raftAppliedIndex ?? 0 >= applied.min() ?? .max
        }.map(\.name)
        let member = situation.planned.first { !$0.id.isEmpty && ($0.isJoining || learners.contains($0.name)) }
        guard let member else { return nil }
        let cause = member.joiningFor ?? .repair
        guard let seen = situation.health?.members.first(where: { $0.name == member.name }) else {
            return .wait(reason: "Joining", "\(member.name) is joining the cluster")
        }
        let isWrong = situation.outvoted.contains(member.name)
        if isWrong || situation.processes[member.name]?.trouble?.isLossOfData ?? false {
            return .act(
                ClusterAction(
                    .remove, member.name, id: member.id, for: .repair,
                    because: "\(member.name) \(isWrong ? "got wrong data" : "lost its data") before it had a vote"))
        }
        guard seen.isLearner else {
            return .wait(reason: "MembersMissing", "\(member.name) has a vote and is starting")
        }
        if let withdrawal = withdrawal(of: member) { return withdrawal }
        let newest = situation.voters.compactMap { $0.status.answer?.answer }.max { $0.revision < $1.revision }
        guard let own = seen.status.answer?.answer, let newest else {
            return silence(of: member)
        }
        let (missing, entries) = (
            newest.revision - own.revision,
            Int64(clamping: newest.raftIndex) - Int64(clamping: own.raftAppliedIndex)
        )
        guard max(missing, entries) <= Self.promotionLag else {
            return .wait(
                reason: "CatchingUp",
                "\(member.name) copies the data: revision \(own.revision) of \(newest.revision)")
        }
        if let correction = repair.correction { return correction }
        return .act(
            ClusterAction(
                .promote, member.name, id: member.id, for: cause,
                because: "\(member.name) has the data of the cluster"))
    }

    /// Decides about a learner that does not answer; the other members are repaired meanwhile.
    private func silence(of member: MemberStatus) -> Decision? {
        let process = situation.processes[member.name]
        let problem = process?.trouble == nil ? "" : process?.message ?? ""
        // A learner answers only after it has copied the whole database, even over a slow network.
        let limit = situation.copyLimit
        let hasFailed =
            switch process?.trouble {
            case .settingsRefused: true
            case .crashing(let times): times >= MemberLimits.crashes
            default: member.unhealthyTime.map { situation.now - $0 >= limit } ?? false
            }
        let failure = "\(member.name) cannot start as a learner" + (problem.isEmpty ? "" : ": \(problem)")
        if hasFailed, situation.spec.repair == .automatic {
            return .act(ClusterAction(.remove, member.name, id: member.id, for: .repair, because: failure))
        }
        if let change = remedy, !change.isBlocked { return change }
        guard hasFailed else {
            // What its host lacks, such as disk space, may be missing for ever.
            let isHeldUp = process?.trouble == .environment && !(process?.isRestarting ?? false)
            return .wait(
                reason: isHeldUp ? "MembersMissing" : "Joining",
                problem.isEmpty ? "\(member.name) is starting as a learner" : failure)
        }
        return .stop(
            reason: "RepairIsManual",
            "\(failure.withoutFullStop); it is not replaced because spec.repair is Manual")
    }

    /// Adds and removes members until their number matches `spec.size`.
    var resize: Decision? {
        let (members, size) = (situation.planned, situation.size)
        let why = "spec.size is \(size), and the cluster has \(members.count)"
        guard members.count != size else { return nil }
        guard members.count > size else {
            return situation.allServe
                ? MovePlan(situation: situation).add(because: why)
                : .wait(
                    reason: "MembersMissing", "members are added when all present ones serve\(situation.missing)")
        }
        // A member that is down leaves first, then the one with the highest number. Clients know the endpoints of the
        // others, so none of them leaves because it has just been restarted.
        let silent = members.last { member in
            !situation.voters.contains { $0.name == member.name && $0.isServing }
        }
        if let silent, !isDown(silent) {
            let isUnknown = situation.processes[silent.name]?.isUnknown ?? false
            let limit =
                isUnknown ? "its machine is silent for \(situation.replacementLimit.goText)" : "is down for a minute"
            return .wait(reason: "MemberStarting", "members leave when \(silent.name) serves, or \(limit)")
        }
        if silent == nil, let doubt = repair.doubt { return doubt }
        // A member with wrong data is still there only if `spec.repair` is Manual.
        let damaged = members.last { repair.loss(of: $0) != nil }
        let surplus = situation.placement?.surplus(of: members) ?? members.last
        guard let leaving = silent ?? damaged ?? surplus else { return nil }
        if leaving.name == situation.leader {
            return .act(ClusterAction(.moveLeader, leaving.name, id: leaving.id, for: .size, because: why))
        }
        return .act(ClusterAction(.remove, leaving.name, id: leaving.id, for: .size, because: why))
    }

    /// Whether a member that does not serve has no process, or has been silent for longer than a restart takes.
    ///
    /// If its host is silent, the member is down when it would be replaced.
    private func isDown(_ member: MemberStatus) -> Bool {
        let isUnknown = situation.processes[member.name]?.isUnknown ?? false
        return isUnknown ? situation.hasLostHost(member) : situation.isAway(member.name)
    }

    /// Says that a member left the cluster and gets no successor; otherwise the members would seem to match the spec.
    ///
    /// New settings wait, because this member would never serve with them, and the quorum may need all others.
    var vacancy: Decision? {
        guard situation.spec.repair == .manual, let health = situation.health, health.membershipProblem == nil,
            let member = situation.planned.first(where: { !$0.id.isEmpty && health.removedMembers.contains($0.name) })
        else { return nil }
        return .stop(
            reason: "RepairIsManual",
            "\(member.name) is no longer a member of the cluster; it is not replaced because spec.repair is Manual")
    }

    /// Says that members vote which Lodestone does not run; otherwise the members would seem to match the spec.
    var intrusion: Decision? {
        let others = situation.voters.filter { voter in !situation.planned.contains { $0.name == voter.name } }
        guard !others.isEmpty else { return nil }
        let names = others.map { "\($0.name.inert) (ID \($0.id ?? .noMember))" }.joined(separator: ", ")
        let removals = others.map { situation.metadata.command("remove-member \(situation.metadata.name) \($0.name)") }
        return .stop(
            reason: "UnplannedMembers",
            "spec.size is \(situation.size), but \(situation.voters.count) members vote; no machine that answers has "
                + "\(names). Start its machine, or remove it with \(Remedy(inOrder: removals))")
    }
}
