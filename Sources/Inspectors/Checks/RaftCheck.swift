import Model

extension FindingCode {
    /// The leader changes again and again without a request.
    static let leaderChanges: FindingCode = "LeaderChanges"
    /// Writes wait for the agreement of the members.
    static let proposalsPending: FindingCode = "ProposalsPending"
    /// Writes fail although the members know a leader.
    static let proposalsFailed: FindingCode = "ProposalsFailed"
    /// Two members that run have no connection to each other, so the loss of the leader can stop the cluster.
    static let peerLinkBroken: FindingCode = "PeerLinkBroken"
}

/// Finds unexpected elections, and writes that wait or fail.
///
/// The health inspection reports a missing leader, and the consistency inspection members that lag.
struct RaftCheck: Check {
    let name = "raft"
    let summary = "repeated changes of the leader, broken links between members, and writes that wait or fail"
    let causedByWork: Set<FindingCode> = [.leaderChanges, .proposalsPending, .proposalsFailed, .peerLinkBroken]
    let limits = [
        CheckLimit("leaderChanges", 4, 1...1000, "a warning from this number of changes in 15 minutes"),
        CheckLimit(
            "pendingProposals", 10, 1...1_000_000,
            "a warning if more writes wait in two rounds, each for a second or longer"),
        CheckLimit("failedProposals", 5, 1...1_000_000, "a warning from this number of failed writes between rounds"),
    ]
    let series = [
        Self.leaderChanges, Self.hasLeader, Self.heartbeatFailures, Self.pending, Self.agreed, Self.failed,
    ]

    /// The time in which changes of the leader are counted.
    static let window = Duration.seconds(900)
    static let leaderChanges = MetricSeries("etcd_server_leader_changes_seen_total")
    private static let hasLeader = MetricSeries("etcd_server_has_leader")
    private static let heartbeatFailures = MetricSeries("etcd_server_heartbeat_send_failures_total")
    private static let pending = MetricSeries("etcd_server_proposals_pending")
    /// The number of the newest write that the members agreed on.
    static let agreed = MetricSeries("etcd_server_proposals_committed_total")
    private static let failed = MetricSeries("etcd_server_proposals_failed_total")

    func seesSigns(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Bool {
        !Self.waiting(evidence, limits).isEmpty || Self.newTerms(evidence) > 0
            || evidence.readings.contains { reading in
                [Self.leaderChanges, Self.failed].contains { reading.growth(of: $0) ?? 0 > 0 }
            }
    }

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let readings = evidence.readings
        let changes = Self.changes(evidence)
        let elections: [Finding] = Self.elections(changes, evidence, limits)
        guard readings.contains(where: { $0[Self.hasLeader] != nil }) else {
            return .unknown(evidence.metricsFailure, elections, clearsFindings: !evidence.samples.isEmpty)
        }
        let pending = readings.compactMap { $0[Self.pending] }.max() ?? 0
        var findings: [Finding] = Self.brokenLinks(evidence) + elections
        let waiting = Self.waiting(evidence, limits)
        if let most = waiting.compactMap({ $0[Self.pending] }).max() {
            findings.append(
                Finding(
                    .proposalsPending, .warning, members: waiting.map(\.name),
                    "\(most.whole) writes wait for the agreement of the members, which takes a second or longer",
                    remedy: evidence.remedies.checkDisk(of: readings.map(\.name))))
        }
        let failing = readings.filter {
            $0.earlier != nil && $0[Self.hasLeader] == 1
                && $0.growth(of: Self.failed) ?? 0 >= limits["failedProposals"]
        }
        if let worst = failing.compactMap({ $0.growth(of: Self.failed) }).max() {
            findings.append(
                Finding(
                    .proposalsFailed, .warning, members: failing.map(\.name),
                    "\(worst.whole.counted("write")) failed since the last round because the members did not agree in time",
                    remedy: evidence.remedies.checkDisk(of: readings.map(\.name))))
        }
        let progress = evidence.observation.members.compactMap { $0.process.answer?.progress.values }.flatMap { $0 }
        let lag = (progress.max() ?? 0) - (progress.min() ?? 0)
        return CheckOpinion(
            "\(Self.describe(changes, evidence)), \(pending.whole.counted("write waits", "writes wait"))"
                + (lag > 0 ? ", the slowest member is \(lag.counted("entry", "entries")) behind" : ""), findings)
    }

    /// The recent changes of the leader that were not planned.
    ///
    /// The raft term needs no metrics and no running member, and the metrics are exact where it is not.
    private static func changes(_ evidence: CheckupEvidence) -> Int {
        let counted: Int = evidence.past.leaderChanges.count + uncounted(evidence)
        guard let cluster = evidence.cluster else { return max(counted, newTerms(evidence)) }
        func isRecent(_ time: Timestamp?) -> Bool { time.map { evidence.observation.takenAt - $0 <= window } ?? false }
        let all: Int = max(counted, cluster.status.electionTimes.count(where: isRecent))
        // In a rolling restart by the owner, each member stops once, and may be the leader then.
        let members: [MemberStatus] = cluster.status.members
        let restarts: [Int64] = members.compactMap(\.restartSeries).filter { isRecent($0.lastTime) }.map(\.count)
        guard cluster.spec.provider == .imported, !restarts.isEmpty, restarts.allSatisfy({ $0 == 1 }) else {
            return all
        }
        return max(0, all - restarts.count - members.count { $0.phase == .unreachable })
    }

    /// The elections between two close observations, by the raft term.
    private static func newTerms(_ evidence: CheckupEvidence) -> Int {
        func term(_ observation: CheckupObservation) -> UInt64? {
            observation.members.compactMap(\.status.answer)
                .filter { $0.leader != .noMember && RepetitionCounter.termsAreElections(in: $0.version) }
                .map(\.raftTerm).max()
        }
        guard let earlier = evidence.earlier, evidence.observation.takenAt - earlier.takenAt <= window,
            let old = term(earlier), let new = term(evidence.observation), new > old
        else { return 0 }
        return Int(clamping: new - old)
    }

    private static func elections(_ changes: Int, _ evidence: CheckupEvidence, _ limits: CheckLimits) -> [Finding] {
        guard Double(changes) >= evidence.edge(limits["leaderChanges"], of: .leaderChanges) else { return [] }
        // The leader that cannot send heartbeats in time causes the elections, not the member that counts them.
        let late = evidence.readings.filter { $0.growth(of: heartbeatFailures) ?? 0 > 0 }.map(\.name)
        let cause = late.isEmpty ? "" : "; \(late.listed) sent heartbeats too late"
        // Only a record shows requests.
        let unasked = evidence.cluster == nil ? "" : " without a request"
        return [
            Finding(
                .leaderChanges, .warning, members: late,
                "the leader changed \(changes.counted("time")) in 15 minutes\(unasked), and each change delays all "
                    + "writes\(cause)",
                remedy: evidence.remedies.checkDisk(of: late.isEmpty ? evidence.observation.members.map(\.name) : late))
        ]
    }

    /// The finding for pairs of members that both know a leader; the health inspection reports the others.
    private static func brokenLinks(_ evidence: CheckupEvidence) -> [Finding] {
        // A member that has just started is still connecting.
        let members: [CheckupMember] = evidence.readings.filter {
            $0[hasLeader] == 1 && abs(evidence.uptime(of: $0) ?? .infinity) > 5
        }.map(\.member)
        let links: Set<[String]> = Set(
            members.flatMap { member in
                members.filter { other in member.lostPeers.contains { $0 == other.id } }.map {
                    [member.name, $0.name].sorted()
                }
            })
        guard !links.isEmpty else { return [] }
        let names: [String] = Set(links.joined()).sorted()
        return [
            Finding(
                .peerLinkBroken, .warning, members: names,
                "the link between \(links.map(\.listed).sorted().joined(separator: ", and that between ")) is broken; "
                    + "if the leader fails, the cluster can lose its quorum",
                remedy:
                    "Do not stop the leader. Check the firewall, the routes and the peer certificates of \(names.listed). "
                    + "Their peer URLs are in \(evidence.remedies.listMembers).")
        ]
    }

    /// The changes of the leader that a member has seen since its start, without the first election.
    private static func sinceStart(_ reading: CheckupEvidence.Reading) -> Int {
        Int(min(max((reading[leaderChanges] ?? 0) - 1, 0), 1e9))
    }

    /// The recent changes of the leader that no earlier round has counted, for a cluster that is checked once.
    ///
    /// Those are all changes that a member has seen if it started recently, and those between two close observations.
    private static func uncounted(_ evidence: CheckupEvidence) -> Int {
        guard evidence.cluster == nil else { return 0 }
        let now = evidence.observation.takenAt
        if let earlier = evidence.earlier {
            guard now - earlier.takenAt < CheckupMemory.shortestWindow else { return 0 }
            let growths = evidence.readings.filter { $0.earlier != nil }.compactMap { $0.growth(of: leaderChanges) }
            return Int(min(max(growths.max() ?? 0, 0), 1e9))
        }
        return evidence.readings.map { reading in
            guard let start = reading[.processStart] else { return 0 }
            // The changes of an older member are spread over its time.
            let share = window.seconds / max(window.seconds, Double(now.secondsSinceEpoch) - start)
            return Int(Double(sinceStart(reading)) * share)
        }.max() ?? 0
    }

    /// The changes of the leader in words; it denies them only if no member has counted one.
    private static func describe(_ recent: Int, _ evidence: CheckupEvidence) -> String {
        func changes(_ count: Int) -> String { count == 1 ? "change" : "changes" }
        guard let most = evidence.readings.max(by: { sinceStart($0) < sinceStart($1) }), sinceStart(most) > recent
        else {
            let kind = evidence.cluster == nil && recent > 0 ? "recent" : "unexpected"
            return "\(recent == 0 ? "no" : String(recent)) \(kind) \(changes(recent)) of the leader"
        }
        let all = "\(sinceStart(most)) \(changes(sinceStart(most))) of the leader since \(most.name) started"
        return recent == 0 ? all : "\(all), \(recent) of them in the last 15 minutes"
    }

    /// The members at which more writes wait than the cluster agrees on in a second.
    ///
    /// A busy cluster always has many writes in flight: their number is the rate of writes times the time of each.
    private static func waiting(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> [CheckupEvidence.Reading] {
        guard let earlier = evidence.earlier else { return [] }
        let seconds = (evidence.observation.takenAt - earlier.takenAt).seconds
        return evidence.readings.filter { reading in
            // Without an earlier figure of the same process, the rate is unknown.
            guard reading.earlier != nil, let count = reading[Self.pending],
                let growth = reading.growth(of: Self.agreed)
            else { return false }
            return count > evidence.edge(limits["pendingProposals"], of: .proposalsPending)
                && count * seconds > growth * evidence.edge(1, of: .proposalsPending)
        }
    }
}
