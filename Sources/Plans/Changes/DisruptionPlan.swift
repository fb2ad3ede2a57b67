import Model

/// What the budget of disruption means for the next decision of one cluster.
///
/// A member needs a turn for new settings, for a move, and for a defragmentation by `spec.maintenance`. The turn for
/// another etcd version begins before the backup, so that the backup is fresh after a long wait.
///
/// All other work neither waits nor counts: repairs, the way back of a member, freeing space, what a user requests for
/// one cluster, `spec.size`, and settings that are urgent.
struct DisruptionPlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation
    let decision: Decision

    // MARK: The start of a turn

    /// The turn that the decision needs; nil if it needs none.
    var need: ClusterDisruption? {
        switch decision {
        case .configure(let name, _, let cause): return isUrgent ? nil : request(name, cause)
        case .rollout(.snapshot(let name, _)): return isUrgent ? nil : request(name, .version)
        case .rollout(.begin):
            let first = situation.leaderLast(situation.planned.map(\.name)).first
            return isUrgent ? nil : first.flatMap { request($0, .version) }
        case .extend where situation.planned.count == situation.size:
            let move = situation.placement?.nextMove(of: situation.planned)
            return move.flatMap { request($0.member, .placement, to: $0.target) }
        case .act(let action): return isBackingOff ? nil : need(of: action)
        default: return nil
        }
    }

    private func need(of action: ClusterAction) -> ClusterDisruption? {
        switch (action.type, action.cause) {
        case (.defragment, .maintenance): return request(action.member, .maintenance)
        case (.restart, .version), (.restart, .settings), (.restart, .certificates):
            guard let member = planned(action.member), serves(member.name), !isUrgent else { return nil }
            // Clients are locked out of it, so this restart is a repair.
            if situation.isOneWay(member), situation.processes[member.name]?.isOutdated != true { return nil }
            let isStopped = situation.status.rollout.map { $0.completionTime == nil && !$0.stopReason.isEmpty }
            return member.formerSettings == nil && isStopped == true ? nil : request(member.name, action.cause)
        // A move that was held up has lost its turn, and the planner may have chosen another host.
        case (.join, .size) where situation.planned.count > situation.size:
            guard let joining = planned(action.member), !isUrgent else { return nil }
            let others = situation.planned.filter { $0.name != joining.name }
            let known = situation.status.disruption.flatMap { $0.cause == .placement ? planned($0.member) : nil }
            let leaving = known ?? situation.placement?.surplus(of: others) ?? joining
            return request(leaving.name, .placement, to: joining.hostName)
        default: return nil
        }
    }

    /// Whether the decision begins the work on a member, and does not continue it.
    var beginsWork: Bool { if case .act = decision { false } else { true } }

    /// The request for a member; a change keeps its place in the queue from one member to the next.
    ///
    /// An edit after the grant is another change. Otherwise a spec that keeps changing would always be first.
    private func request(
        _ name: String, _ cause: ClusterAction.Cause, to target: String? = nil
    ) -> ClusterDisruption? {
        guard planned(name) != nil || situation.voters.contains(where: { $0.name == name }) else { return nil }
        let own = situation.spec.provider == .local ? planned(name)?.hostName : nil
        let hosts = Set([own, target].compactMap(\.self))
        let zones = (situation.placement?.hosts ?? []).filter { hosts.contains($0.name) }.map(\.zone)
        // The machine of a Pod is its node.
        let machines = hosts.map { name in
            let node = situation.placement?.hosts.first { $0.name == name }?.podStatus?.node ?? ""
            return node.isEmpty ? name : node
        }
        let turn = situation.status.disruption
        let keepsPlace = turn?.state == .waiting || turn?.generation == situation.generation
        var request = ClusterDisruption(
            name, for: cause, hosts: Set(machines).sorted(), zones: Set(zones).subtracting([""]).sorted(),
            at: (keepsPlace ? turn?.requestTime : nil) ?? situation.now)
        request.generation = situation.generation
        return request
    }

    /// Whether the members need settings of the spec now: more room or memory, or authorities in place of old ones.
    private var isUrgent: Bool {
        let trust = situation.encryption.trust
        return situation.planned.compactMap { $0.formerSettings ?? $0.settings }.contains { running in
            situation.lacksRoom(running) || situation.lacksMemory(running)
                || !running.trust.isEmpty && !trust.isEmpty && running.trust != trust
        }
    }

    // MARK: The end of a turn

    /// Whether a turn continues, although the decision does not need it.
    ///
    /// Work that waits for a person or for another member gives its turn back, and asks again when it can continue.
    func continues(_ turn: ClusterDisruption) -> Bool {
        guard situation.health != nil else { return true }
        guard turn.state == .active else { return false }
        if turn.cause == .placement {
            let cannotJoin = isBackingOff && situation.status.action?.type == .join
            return situation.planned.count > situation.size && !isHeldUp && !cannotJoin
        }
        if situation.voters.contains(where: { $0.name == turn.member && !$0.isServing }) {
            // After so long, the member has failed; it does not start or defragment any more.
            let since = situation.status.members.first { $0.name == turn.member }?.unhealthyTime ?? turn.startTime
            return since.map { situation.now - $0 < MemberLimits.start } ?? false
        }
        guard turn.cause != .maintenance, !isHeldUp, !isBackingOff, decision != .done else { return false }
        let isTrying = planned(turn.member)?.formerSettings != nil
        return isTrying || situation.processes[turn.member]?.isOutdated ?? false || isPreparing
    }

    /// Whether the members are compared and backed up before the first one gets another version.
    private var isPreparing: Bool {
        guard let rollout = situation.status.rollout, rollout.completionTime == nil, rollout.stopReason.isEmpty
        else { return false }
        return !situation.planned.contains { $0.settings?.version == rollout.next }
    }

    private var isHeldUp: Bool {
        switch decision {
        case .stop, .hold, .wait(reason: "Frozen", _): true
        case .wait(reason: "MembersMissing", _), .wait(reason: "NoQuorum", _):
            situation.voters.contains { !$0.isServing && situation.isAway($0.name) }
        default: false
        }
    }

    /// Whether the decided change has failed, and its next attempt is not due yet.
    private var isBackingOff: Bool {
        guard case .act(let action) = decision, let stored = situation.status.action, stored.isSame(as: action),
            stored.failures > 0, let retry = stored.retryTime
        else { return false }
        return situation.now < retry
    }

    // MARK: Waiting

    /// What is done instead of the decision while its request waits: all that the decision would have delayed.
    func meanwhile(_ request: ClusterDisruption) -> Decision {
        var calm = situation
        calm.spec.maintenance?.defragmentation = nil
        // The members match the spec also without a defragmentation.
        guard request.cause != .maintenance else {
            let next = calm.awaitingWave(after: ClusterPlan(situation: calm).next())
            guard case .endMaintenance(reason: "", _) = next else { return next }
            return .endMaintenance(reason: "", request.message)
        }
        let hold = Decision.hold(reason: ClusterDisruption.waitReason, request.message)
        let rollout = RolloutPlan(situation: situation)
        let growth = isUrgent ? rollout.unfitQuota ?? rollout.unfitLimits ?? rollout.next : nil
        // The successor of a member whose host is lost is a repair too.
        let successor = situation.planned.count < situation.size ? MembershipPlan(situation: situation).resize : nil
        let steps = [
            RepairPlan(situation: situation).next, SpacePlan(situation: situation).relief(before: growth ?? hold),
            OperationPlan(situation: situation).next, successor, growth, MaintenancePlan(situation: calm).next,
        ]
        let next = steps.compactMap(\.self).first { !$0.isBlocked } ?? hold
        // A learner that has left for a move must not return before it.
        guard situation.planned.count == situation.size else { return next }
        return DowngradePlan(situation: situation).preceding(LearnerPlan(situation: situation).next(besides: next))
    }

    private func planned(_ name: String) -> MemberStatus? { situation.planned.first { $0.name == name } }

    private func serves(_ name: String) -> Bool { situation.voters.contains { $0.name == name && $0.isServing } }
}

/// The settings that wait neither for the budget nor for a wave.
extension ClusterSituation {
    /// How full a database is when a higher quota does not wait, in percent.
    private static let urgentPercent: Int64 = 70

    func lacksRoom(_ running: MemberSettings) -> Bool {
        let quota = running.quota ?? .gibibytes(2)
        guard spec.storage.quota ?? .gibibytes(2) > quota else { return false }
        if status.autopilot?.isUrgent == true { return true }
        let largest = voters.compactMap { $0.status.answer?.answer.dbSize }.max() ?? 0
        return largest >= quota.bytes / 100 * Self.urgentPercent || !members(with: .noSpace).isEmpty
    }

    func lacksMemory(_ running: MemberSettings) -> Bool {
        guard let limit = running.resources?.memory, spec.resources?.memory.map({ $0 > limit }) ?? true
        else { return false }
        return status.autopilot?.isUrgent == true
            || status.memoryKills?.limit ?? ByteCount(0) >= limit
    }
}
