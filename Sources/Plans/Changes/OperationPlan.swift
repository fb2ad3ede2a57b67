import Model

/// What users request once.
///
/// A second request waits for the end of the first. An operation fails after three failed attempts, or if members that
/// it needs do not serve for 15 minutes; a restart also fails if other work delays it for that time. A member proves
/// its ID on the connection that then defragments it or takes its leadership, so a load balancer cannot direct the work
/// to another member.
struct OperationPlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    /// How long an operation waits for members that do not serve, or for other work to end.
    ///
    /// A restart must not surprise anybody hours after its request.
    static let operationPatience = Duration.seconds(900)
    /// How often a change is tried for an operation.
    static let operationAttempts: Int64 = 3

    /// The next step of the operation that a user requested.
    var next: Decision? {
        guard let operation = situation.status.operation, operation.state == .running else { return nil }
        if let action = situation.status.action, action.cause == .operation, action.failures >= Self.operationAttempts {
            return .complete(.failed, action.message)
        }
        switch operation.type {
        case .restart: return timely(memberByMember(operation), operation)
        case .defragment: return memberByMember(operation)
        case .moveLeader: return newLeader(operation)
        case .compact: return compaction(operation)
        case .disarm: return disarming(operation)
        case .removeMember: return strayRemoval
        case .survey, .recover: return nil
        }
    }

    /// The requested removal of a member that the controller has not added.
    ///
    /// It comes before repairs, because etcd accepts no new member beside a learner or a voter that never started.
    var strayRemoval: Decision? {
        guard let operation = situation.status.operation, operation.state == .running, operation.type == .removeMember
        else { return nil }
        if let action = situation.status.action, action.cause == .operation, action.failures >= Self.operationAttempts {
            return .complete(.failed, action.message)
        }
        guard let name = operation.members.first else { return .complete(.succeeded, operation.message) }
        guard let id = situation.listed.first(where: { $0.name == name })?.id else {
            return .complete(.succeeded, "\(name) is no longer a member of the cluster")
        }
        let (hex, why) = (id.text, "a user requested the removal of \(name)")
        // A change of the leader for an operation would make the named member lead.
        guard name != situation.leader else {
            return .act(ClusterAction(.moveLeader, name, id: hex, for: .size, because: why))
        }
        return .act(ClusterAction(.remove, name, id: hex, for: .operation, because: why))
    }

    /// The step of an operation that comes before a failing addition or promotion, which may fail for ever.
    ///
    /// No learner copies its snapshot at these two steps, so the operation disturbs none.
    func step(before change: Decision) -> Decision? {
        guard case .act(let action) = change, [.join, .promote].contains(action.type), let next else {
            return nil
        }
        switch next {
        case .complete: return next
        case .act:
            guard let stored = situation.status.action else { return nil }
            return stored.cause == .operation || stored.isSame(as: action) && stored.failures > 0 ? next : nil
        default: return nil
        }
    }

    private func memberByMember(_ operation: ClusterOperation) -> Decision {
        let isRestart = operation.type == .restart
        let order = situation.leaderLast(operation.members)
        // A member that has left cannot be restarted, and one that does not serve cannot be defragmented.
        let able = situation.listed.filter { isRestart || $0.isServing }.map(\.name)
        let name = order.first { able.contains($0) } ?? order.first
        // It may be restarted, but no other one meanwhile, unless it stays away and the quorum does not need the other.
        let missing = situation.voters.filter { !$0.isServing && !(isRestart && $0.name == name) }.map(\.name)
        guard missing.isEmpty || canContinue(operation, with: name, without: missing) else {
            return wait(operation, "MembersMissing", "\(missing.joined(separator: ", ")) must serve first")
        }
        guard let name else {
            let names = operation.done.joined(separator: ", ")
            return .complete(.succeeded, "\(isRestart ? "restarted" : "defragmented") \(names)")
        }
        guard let id = situation.listed.first(where: { $0.name == name })?.id else {
            return .complete(.failed, "\(name) is no longer a member of the cluster")
        }
        return .act(
            ClusterAction(
                isRestart ? .restart : .defragment, name, id: id.text, for: .operation,
                because: "a user requested the \(isRestart ? "restart" : "defragmentation") of \(name)"))
    }

    /// Whether an operation continues with a member, or ends, although others stay away.
    ///
    /// A member that the operation itself has changed must serve first.
    private func canContinue(_ operation: ClusterOperation, with name: String?, without missing: [String]) -> Bool {
        guard missing.allSatisfy({ $0 != name && !operation.done.contains($0) && situation.isAway($0) }) else {
            return false
        }
        guard let name else { return true }
        let voters = situation.electorate
        guard let id = voters.first(where: { $0.name == name })?.id else { return false }
        let isFull = operation.type == .defragment && !situation.members(with: .noSpace).isEmpty
        return (try? QuorumGuard.checkDefragmentation(of: id, among: voters, isFull: isFull)) != nil
    }

    /// The next step of a restart, unless other work or a lost quorum has delayed it for too long.
    private func timely(_ next: Decision, _ operation: ClusterOperation) -> Decision {
        let restarted = situation.status.members.filter { operation.done.contains($0.name) }.map(\.startTime)
        guard case .act = next, let last = (restarted + [lastStep(of: operation)]).compactMap(\.self).max(),
            situation.now - last > Self.operationPatience
        else { return next }
        return .complete(
            .failed,
            "the members could not be restarted within \(Self.operationPatience.goText); \(progress(of: operation))")
    }

    private func newLeader(_ operation: ClusterOperation) -> Decision {
        let leader = situation.leader
        guard let id = situation.voters.first(where: { $0.name == leader })?.id else {
            return wait(operation, "NoLeader", "the members must agree on a leader first")
        }
        if let target = operation.members.first ?? (operation.done.isEmpty ? nil : leader) {
            if target == leader { return .complete(.succeeded, "\(leader) leads") }
            guard operation.done.count < Self.operationAttempts else {
                return .complete(.failed, "\(leader) leads again after \(operation.done.count.counted("attempt"))")
            }
        }
        return .act(
            ClusterAction(
                .moveLeader, leader, id: id.text, for: .operation,
                because: "a user requested that \(operation.members.first ?? "another member") leads"))
    }

    private func compaction(_ operation: ClusterOperation) -> Decision {
        // The newest revision grows with every write, so the stored change keeps the one that it was decided with.
        let stored = situation.status.action.flatMap {
            $0.type == .compact && $0.cause == .operation ? $0.revision : nil
        }
        let newest = situation.voters.compactMap { $0.status.answer?.answer.revision }.max()
        guard let revision = operation.all == true ? stored ?? newest : operation.revision else {
            return .complete(.failed, "no revision was given")
        }
        guard operation.done.isEmpty else { return .complete(.succeeded, operation.message) }
        return .act(
            ClusterAction(
                .compact, revision: revision, for: .operation,
                because: "a user requested the removal of the revisions before \(revision)"))
    }

    private func disarming(_ operation: ClusterOperation) -> Decision {
        guard let member = situation.members(with: .noSpace).first else {
            guard situation.members(with: .corrupt).isEmpty else { return reopening }
            let names = operation.done.joined(separator: ", ")
            return .complete(.succeeded, names.isEmpty ? "no member has an alarm" : "disarmed \(names)")
        }
        guard !operation.done.contains(member.name) else {
            return .complete(
                .failed,
                "\(member.name) raised the alarm NOSPACE again because its database is full; defragment it first")
        }
        return .act(
            ClusterAction(
                .disarm, member.name, id: member.id.text, for: .operation,
                because: "a user requested it"))
    }

    /// The requested end of the alarm CORRUPT, which needs the same proof as its automatic end.
    private var reopening: Decision {
        if let action = situation.status.action, action.type == .disarm, action.failures >= Self.operationAttempts {
            return .complete(.failed, action.message)
        }
        let compare: ShellCommand = situation.metadata.command("inspect \(situation.metadata.name) consistency")
        return RepairPlan(situation: situation).disarming
            ?? .complete(
                .failed,
                "the alarm CORRUPT stays, because no comparison since the alarm shows that all members hold the same "
                    + "data. Run \(compare), repair what it reports, and try again")
    }

    private func wait(_ operation: ClusterOperation, _ reason: String, _ message: String) -> Decision {
        guard let last = lastStep(of: operation), situation.now - last > Self.operationPatience else {
            return .wait(reason: reason, message)
        }
        return .complete(
            .failed,
            "\(message), which did not happen within \(Self.operationPatience.goText); \(progress(of: operation))")
    }

    private func progress(of operation: ClusterOperation) -> String {
        operation.done.isEmpty ? "nothing was done" : "done: \(operation.done.joined(separator: ", "))"
    }

    /// When the operation began or last got further: together, many members may take longer than one may.
    private func lastStep(of operation: ClusterOperation) -> Timestamp? {
        var times = situation.status.members.map(\.defragmentationTime) + [operation.startTime]
        if let last = situation.status.lastOperation, last.type == ClusterAction.Cause.operation.rawValue {
            times.append(last.lastUpdateTime)
        }
        return times.compactMap(\.self).max()
    }
}

extension ClusterSituation {
    /// The members with an alarm, by ID; the name is empty if no member has the ID.
    func members(with alarm: RaisedAlarm.Kind) -> [(id: MemberID, name: String)] {
        let samples = (health?.members ?? []).compactMap { $0.status.answer?.answer }
        let ids = Set(samples.flatMap(\.alarms).filter { $0.kind == alarm && !$0.isFreeze }.map(\.memberID))
        return ids.sorted().map { id in (id, health?.members.first { $0.id == id }?.name ?? "") }
    }
}
