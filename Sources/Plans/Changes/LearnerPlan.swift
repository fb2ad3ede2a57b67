package import Model

/// A change of a learner that only the record gets.
package enum LearnerStep: Equatable {
    /// Plan the name and the addresses of another learner, which then joins.
    case extend
    /// Store other settings for a learner; if it runs, the next decision is its restart.
    case configure(String, MemberSettings)
    /// Note that a learner is no longer in the member list, so that it joins again.
    case forget(String)
}

/// How the members of `spec.learners` join, follow the voting members, and give way to them.
///
/// The voting members come first: this plan gets the decision for them, and mostly acts if they need nothing. A learner that
/// is down therefore holds up no repair, and a cluster with such a learner is up to date.
///
/// etcd 3.4 and 3.5 allow one learner, and each new voting member is one at first. A learner then leaves, and keeps its data
/// for a recovery until it joins again and copies everything.
struct LearnerPlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    private var learners: [MemberStatus] { situation.status.learners }
    private var wanted: Int { situation.spec.learners?.count ?? 0 }
    private var voters: [MemberStatus] { situation.planned.filter { !$0.isJoining } }
    private var placement: Placement? { situation.placement?.forLearners }
    private var settings: LearnerSettingsPlan { LearnerSettingsPlan(situation: situation) }

    /// What happens next, given the decision for the voting members.
    func next(besides decision: Decision) -> Decision {
        guard situation.spec.provider == .local, wanted > 0 || !learners.isEmpty || !unrecorded.isEmpty,
            situation.health?.freezes.isEmpty ?? false, situation.voters.contains(where: \.isServing)
        else { return decision }
        if let alarm { return alarm }
        switch decision {
        case .act(let action) where action.type == .join: return room(for: action.member) ?? decision
        case .act(let action) where action.type == .defragment: return copy(before: action) ?? decision
        case .configure, .rollout(.snapshot): return hasFailingChange ? decision : beforeNextSettings ?? decision
        case .done: return upkeep ?? start ?? decision
        default:
            guard decision.isBlocked, let upkeep, !upkeep.isBlocked else { return decision }
            return upkeep
        }
    }

    // MARK: Giving way

    /// Removes a learner whose alarm stops all writes: nothing else makes its file smaller.
    private var alarm: Decision? {
        let full = situation.members(with: .noSpace).map(\.id)
        return learners.first { full.contains(situation.probes(of: $0)?.id ?? 0) }.flatMap {
            removal(of: $0, for: .space, because: "the database of \($0.name) has reached its quota")
        }
    }

    /// Removes a learner if etcd would not accept a voting member beside it; one that is down leaves first.
    private func room(for member: String) -> Decision? {
        if let stray { return stray }
        // An interrupted attempt may have added that member already.
        guard vacancies <= 0, !(situation.health?.members.contains(where: \.isLearner) ?? false) else { return nil }
        let listed = learners.filter { situation.probes(of: $0) != nil }
        return (listed.last { !serves($0) } ?? listed.last).flatMap {
            removal(
                of: $0, for: .size,
                because: "\($0.name) leaves until \(member) has a vote, because etcd allows no further learner")
        }
    }

    /// How many more learners etcd accepts.
    private var vacancies: Int {
        let limit = voters.map { ClusterLearners.limit(with: $0.settings?.args ?? [:]) }.min() ?? 1
        return limit - (situation.health.map { $0.learners.count + $0.members.count(where: \.isLearner) } ?? 0)
    }

    /// Keeps a defragmentation apart from a copy: it would wait for the copy, and its member would answer nothing.
    private func copy(before action: ClusterAction) -> Decision? {
        let copying = learners.first { learner in
            guard learner.isJoining, let seen = situation.probes(of: learner), seen.status.answer == nil,
                let process = situation.learnerProcesses[learner.name], process.pid != nil
            else { return false }
            return process.startTime.map { situation.now - $0 < situation.copyLimit } ?? false
        }
        guard let copying else { return nil }
        guard action.cause == .space else {
            return .wait(reason: "MembersBusy", "\(action.member) is defragmented when \(copying.name) has the data")
        }
        return removal(of: copying, for: .space, because: "\(copying.name) copies the data after space was freed")
    }

    /// What a learner needs before the voting members change again, so that it is never two steps behind them.
    private var beforeNextSettings: Decision? {
        learners.lazy.compactMap { learner in
            if isCutOffByTLS(learner) { return departure(of: learner) }
            if let next = settings.next(for: learner) { return next }
            guard settings.holdsClusterVersion(learner) else { return nil }
            return settings.isStartingWithVersion(learner)
                ? .wait(reason: "Configuring", "\(learner.name) is starting with its new version")
                : removal(
                    of: learner, for: .repair,
                    because: "\(learner.name) does not run with the version of the others, which holds up the next one")
        }.first
    }

    private var hasFailingChange: Bool {
        situation.status.action.map { situation.status.hasLearner(named: $0.member) && $0.failures >= 3 } ?? false
    }

    // MARK: Own changes

    /// The next change that the learners need for themselves.
    private var upkeep: Decision? {
        // A person may have given one a vote; the voting members' plan reports that.
        let own = learners.filter { learner in !situation.voters.contains { $0.name == learner.name } }
        let steps: [(MemberStatus) -> Decision?] = [departure, absence, settings.next, repair, entry]
        return stray ?? steps.lazy.compactMap { own.lazy.compactMap($0).first }.first ?? addition
    }

    /// The learners that the controller has added, but that an older record does not have.
    private var unrecorded: [MemberHealth] {
        (situation.health?.members ?? []).filter {
            $0.isLearner && ClusterLearners.isName($0.name, of: situation.metadata.name)
        }
    }

    private var stray: Decision? {
        guard let other = unrecorded.first, let id = other.id else { return nil }
        return .act(
            ClusterAction(
                .remove, other.name, id: id.text, for: .repair,
                because: "the record does not have the learner \(other.name)"))
    }

    /// Removes a learner permanently, and then quarantines its data; another one is planned if the spec needs it.
    private func departure(of learner: MemberStatus) -> Decision? {
        guard let (cause, why) = reasonToLeave(learner) else { return nil }
        return removal(of: learner, for: cause, because: why)
            ?? .act(ClusterAction(.retire, learner.name, id: learner.id, for: cause, because: why))
    }

    private func reasonToLeave(_ learner: MemberStatus) -> (ClusterAction.Cause, String)? {
        if learners.count > wanted, learner.name == (learners.last { !serves($0) } ?? learners.last)?.name {
            return (.size, "the spec has \(wanted.counted("learner")), and the cluster has \(learners.count)")
        }
        // A change of its peer URL would give it a vote.
        if isCutOffByTLS(learner) { return (.placement, "\(learner.name) needs another peer URL for spec.tls") }
        guard let placement, situation.allServe else { return nil }
        guard let host = placement.host(of: learner) else {
            return (.placement, "machine \(learner.hostName) was removed")
        }
        // Voting members that have left loopback may run on other hosts.
        let isLeftBehind: Bool = placement.isHidden(learner) && placement.hiddenMember == nil
        if placement.hasNewAddress(learner) || isLeftBehind {
            return (.placement, "machine \(host.name) has another address")
        }
        // An old copy is better than none.
        guard placement.mustLeave(learner), (try? situation.placement?.nextForLearner(of: situation.status)) != nil
        else { return nil }
        guard host.silentSince != nil else { return (.placement, "\(learner.name) moves off machine \(host.name)") }
        guard situation.hasLostHost(learner), !serves(learner), situation.spec.repair == .automatic else { return nil }
        return (.placement, "machine \(host.name) has not answered for \(situation.replacementLimit.goText)")
    }

    private func isCutOffByTLS(_ learner: MemberStatus) -> Bool {
        voters.allSatisfy { $0.isMoved(toTLS: !learner.usesTLS) }
    }

    /// Notes a removal by a person, or one whose answer was lost.
    private func absence(of learner: MemberStatus) -> Decision? {
        guard learner.mayRun, situation.probes(of: learner) == nil, situation.health?.membershipProblem == nil else {
            return nil
        }
        return .learner(.forget(learner.name))
    }

    /// Removes a learner whose data is unusable, and restarts one that hangs.
    private func repair(_ learner: MemberStatus) -> Decision? {
        guard situation.spec.repair == .automatic, situation.allServe, learner.mayRun,
            let process = situation.learnerProcesses[learner.name]
        else { return nil }
        let isUnusable =
            switch process.trouble {
            case .dataLost, .dataDamaged, .removed: true
            case .crashing(let times): times >= MemberLimits.crashes
            // Without data, it would be refused again.
            case .settingsRefused: !learner.isJoining
            case .environment, nil: situation.outvoted.contains(learner.name)
            }
        if isUnusable {
            return removal(of: learner, for: .repair, because: "\(learner.name) cannot continue with its data")
        }
        let limit = learner.servingTime == nil ? situation.copyLimit : MemberLimits.hang
        guard process.pid != nil, let since = learner.unhealthyTime, situation.now - since >= limit else { return nil }
        return .act(
            ClusterAction(
                .restart, learner.name, id: learner.id, for: .repair,
                because: "\(learner.name) runs but has not served for \(limit.goText)"))
    }

    /// Adds a planned learner to the member list.
    private func entry(of learner: MemberStatus) -> Decision? {
        let isListed = situation.probes(of: learner) != nil
        // It would have to leave again for a voting member that waits to join.
        let hasRoom = vacancies > situation.planned.count { !$0.mayRun }
        guard !learner.mayRun, isListed || hasRoom, mayCopy, learner.usesTLS == (situation.spec.tls != nil),
            situation.learnerProcesses[learner.name]?.isUnknown == false, !settings.lacksVersion(learner)
        else { return nil }
        return .act(
            ClusterAction(
                .join, learner.name, for: learner.joiningFor ?? .size, because: "\(learner.name) joins as a learner"))
    }

    /// Whether etcd accepts a new member, and whether that gets the right data in the way that the spec asks for.
    private var mayCopy: Bool {
        situation.allServe && !situation.isUndecided && !voters.contains { situation.outvoted.contains($0.name) }
            && voters.allSatisfy { $0.isMoved(toTLS: situation.spec.tls != nil) }
    }

    private var addition: Decision? {
        guard learners.count < wanted, mayCopy else { return nil }
        do throws(ChangeRefusal) {
            let isRemote = try situation.placement?.nextForLearner(of: situation.status).isOwn == false
            return isRemote && situation.spec.tls == nil
                ? .requireTLS(because: "spec.learners.count is \(wanted)") : .learner(.extend)
        } catch {
            return .lacking(error, "spec.learners: \(error.description)")
        }
    }

    /// Waits a moment for a learner that was just started, so that a change usually ends when it serves.
    private var start: Decision? {
        guard situation.status.conditions[.progressing]?.status == .true,
            let last = situation.status.lastOperation?.lastUpdateTime, situation.now - last < MemberLimits.hang
        else { return nil }
        let starting = learners.first { learner in
            guard learner.mayRun, !serves(learner), let process = situation.learnerProcesses[learner.name],
                !process.isUnknown, process.trouble == nil || process.isRestarting
            else { return false }
            return process.startTime.map { $0 >= last } ?? true
        }
        return starting.map { .wait(reason: "Joining", "\($0.name) is starting as a learner") }
    }

    private func serves(_ learner: MemberStatus) -> Bool { situation.probes(of: learner)?.isServing ?? false }

    /// Takes a learner from the member list; nil if it is not there.
    private func removal(of learner: MemberStatus, for cause: ClusterAction.Cause, because reason: String) -> Decision?
    {
        situation.probes(of: learner)?.id.map {
            .act(ClusterAction(.remove, learner.name, id: $0.text, for: cause, because: reason))
        }
    }
}

extension ClusterSituation {
    /// The probes of a learner; nil if it is not in the member list.
    func probes(of learner: MemberStatus) -> MemberHealth? { health?.learners.first { $0.name == learner.name } }

    /// How long a new member may take to copy the database, even over a slow network.
    var copyLimit: Duration {
        let size = voters.compactMap { $0.status.answer?.answer.dbSize }.max() ?? 0
        return max(MemberLimits.start, .seconds(size / MembershipPlan.slowestCopy))
    }
}
