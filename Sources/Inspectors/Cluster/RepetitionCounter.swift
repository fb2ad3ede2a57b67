package import Model

/// Counts the restarts and elections that Lodestone did not cause, from two statuses in a row.
///
/// The counts are stored, so they outlive the controller. `RestartJudge` and `RaftCheck` judge them.
package struct RepetitionCounter {
    /// The cluster before the observation.
    private let former: EtcdCluster
    private let health: HealthObservation?
    /// The Local members whose processes were killed or have panicked since the former status.
    private let crashed: Set<String>
    /// The Local members whose processes have ended for any reason other than a stop by the controller.
    private let exited: Set<String>
    private let now: Timestamp

    /// More elections would only make the record larger.
    private static let mostElections: Int = 32

    package init(
        after former: EtcdCluster, health: HealthObservation?, exited: Set<String> = [], crashed: Set<String> = [],
        at now: Timestamp
    ) {
        self.former = former
        self.health = health
        self.exited = exited
        self.crashed = crashed
        self.now = now
    }

    /// Adds to a status whose members are up to date.
    package func count(in status: inout EtcdClusterStatus) {
        var hasRestart: Bool = false
        for (index, member) in status.members.enumerated() {
            let before: MemberStatus? = former.status.members.first { $0.id == member.id && !$0.id.isEmpty }
            let start: Timestamp? = health?.members.first { $0.name == member.name }?.processStart?.wholeSeconds
            guard let before else {
                status.members[index].restartSeries = nil
                status.members[index].processStartTime = start
                continue
            }
            // The kernel computes the time from its clock, so two readings can differ by a second.
            let isNew: Bool =
                start.flatMap { new in before.processStartTime.map { abs((new - $0).seconds) > 1 } } ?? false
            if isNew || before.processStartTime == nil { status.members[index].processStartTime = start }
            let restarts: Int64 =
                former.spec.provider == .local
                ? (hasEndedUnplanned(before, now: member) ? 1 : 0)
                : restartsOfOnlyVoter(before, now: member, in: status) ?? (isNew ? 1 : 0)
            // Each upgrade is a plan of its own.
            if former.spec.provider != .local, before.version != member.version {
                status.members[index].restartSeries = nil
            }
            guard restarts > 0 else { continue }
            hasRestart = true
            let time: Timestamp = isNew ? min(max(start ?? now, former.status.observedTime ?? now), now) : now
            status.members[index].restartSeries = RestartSeries(
                status.members[index].restartSeries, adding: restarts, at: time)
        }
        let count: Int = elections(in: status, hasRestart: hasRestart)
        guard count > 0 else { return }
        let recent: [Timestamp] = status.electionTimes.filter { now - $0 <= RaftCheck.window }
        status.electionTimes = (recent + Array(repeating: now.wholeSeconds, count: count)).suffix(Self.mostElections)
    }

    /// Whether the controller may have stopped a member or moved the leadership since the former observation.
    private var isPlanned: Bool {
        let phases: [ClusterPhase] = [.running, .degraded, .quorumLost, .unknown]
        guard phases.contains(former.status.phase), let observed = former.status.observedTime else { return true }
        return former.work(at: now) != nil || former.workEnd.map { $0 >= observed } ?? false
    }

    /// The time since the former observation.
    private var pause: Duration { now - (former.status.observedTime ?? now) }

    /// A start that fails is no restart: the member is down meanwhile, and its finding ends with its cause.
    private func hasEndedUnplanned(_ before: MemberStatus, now member: MemberStatus) -> Bool {
        // Each container has the same process IDs.
        let isOther: Bool = before.pid != member.pid || !member.node.isEmpty && before.startTime != member.startTime
        guard before.pid != nil, isOther, before.formerSettings == nil else { return false }
        // No host reports the exit if a Pod or a machine is lost, or if no controller runs.
        return crashed.contains(member.name)
            || before.servingTime != nil && (exited.contains(member.name) || !isPlanned)
    }

    /// Each start of the only voter begins a raft term, so the term also counts the starts that no probe has seen.
    private func restartsOfOnlyVoter(_ before: MemberStatus, now member: MemberStatus, in status: EtcdClusterStatus)
        -> Int64?
    {
        guard member.isVoter, Self.hasOneVoter(status), Self.hasOneVoter(former.status), let old = before.raftTerm,
            let new = member.raftTerm
        else { return nil }
        return min(max(new - old, 0), pause < RestartSeries.gap ? 1000 : 1)
    }

    private static func hasOneVoter(_ status: EtcdClusterStatus) -> Bool { status.members.count(where: \.isVoter) == 1 }

    private func elections(in status: EtcdClusterStatus, hasRestart: Bool) -> Int {
        func term(_ members: [MemberStatus]) -> Int64? { members.compactMap(\.raftTerm).max() }
        func serving(_ status: EtcdClusterStatus) -> [MemberStatus] { status.members.filter { $0.phase == .running } }
        // A member that is cut off can raise its own term without any election.
        let (before, after): ([MemberStatus], [MemberStatus]) = (serving(former.status), serving(status))
        guard let old = term(before) ?? term(former.status.members), let new = term(after), new > old,
            !Self.hasOneVoter(status), !isPlanned
        else { return 0 }
        let isUndisturbed: Bool =
            before.count == former.status.members.count && after.count == status.members.count && !hasRestart
        let count: Double = isUndisturbed && Self.termsAreElections(in: status.version) ? Double(new - old) : 1
        // Those of a long time without a controller are spread over it.
        let share: Double = RaftCheck.window.seconds / max(RaftCheck.window.seconds, pause.seconds)
        return Int(min(count * share, Double(Self.mostElections)))
    }

    /// Before etcd 3.5 made `--pre-vote` the default, each attempt of a candidate began a term.
    static func termsAreElections(in version: String) -> Bool {
        EtcdVersion(version).map { $0 >= EtcdVersion(3, 5, 0) } ?? false
    }
}
