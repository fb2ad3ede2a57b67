import Etcd
public import Model
import System
import Transport

/// Collects the evidence for comparing members, in an order that never makes a healthy member look wrong.
///
/// It reads each member's Status twice, then linearizable revisions, users, leases and metrics. Kept hashes, backups and
/// key counts follow. `ComparisonPlan` decides whether all values are compared too. Every difference is read a second
/// time.
public struct ConsistencyObserver: Sendable {
    private let finder: MemberFinder
    /// The time between the two reads of a member's Status.
    private let pause: Duration
    private let hasher: SnapshotHasher
    /// The turns of the clusters whose snapshots are read.
    private let turns: Limiter = Limiter(limit: 2)

    public init(finder: MemberFinder, pause: Duration = .seconds(1), hasher: @escaping SnapshotHasher) {
        (self.finder, self.pause, self.hasher) = (finder, pause, hasher)
    }

    /// Observes a cluster; returns soon after `timeout` at the latest, unless it reads snapshots.
    ///
    /// - Parameters:
    ///   - target: How to reach the members, and how long a call may hold them.
    ///   - name: The name under which the member list is stored.
    ///   - timeout: The time limit of the observation; each snapshot adds to it by its size.
    ///   - order: Why the members are compared, and what is known about them.
    ///   - budget: The budget for comparisons, which is updated.
    /// - Returns: The evidence.
    public func observe(
        _ target: ClusterTarget, named name: String, timeout: Duration, order: ComparisonOrder = .now,
        budget: inout ComparisonBudget
    ) async -> ConsistencyObservation {
        let deadline = ContinuousClock.now + timeout
        let membership = await finder.members(of: target, named: name, timeout: min(timeout / 4, .seconds(5)))
        let probe = Probe(
            target: target, members: membership.members, clusterID: membership.clusterID, deadline: deadline)
        var observation = ConsistencyObservation(
            takenAt: .now,
            members: membership.members.map {
                var member = ConsistencyMember(name: $0.name, id: $0.id, endpoint: $0.endpoint, isLearner: $0.isLearner)
                member.peerURLs = $0.peerURLs
                return member
            }, membershipProblem: membership.problem)
        await sample(&observation, probe)
        // If no member answers, further requests would only take time.
        if !observation.answering.isEmpty {
            await compareRevisions(&observation, probe)
            observation.trouble = observation.trouble(lagLimit: target.lagLimit)
            if observation.trouble == nil, let slow = await probe.slowMember(observation) {
                observation.trouble = "\(slow) is slow"
            }
            let rule: HoldRule = HoldRule(limit: target.holdLimit, trouble: observation.trouble)
            observation.inventories = await InventoryReader(finder: finder, probe: probe, rule: rule)
                .rounds(after: observation)
            let learners: Probe = Probe(
                target: target, members: membership.learners, clusterID: membership.clusterID, deadline: deadline)
            let sparing: SparingComparer = SparingComparer(
                finder: finder, probe: probe, learners: learners, rule: rule, pause: pause)
            await compareData(&observation, named: name, order, sparing, timeout: timeout, &budget)
            // The next pages are read in some minutes.
            for client in membership.members.compactMap(\.client) { EtcdPages(client).close() }
        }
        for (index, member) in observation.members.enumerated() {
            observation.members[index].held = finder.holds.time(at: member.endpoint, of: target.name)
        }
        observation.takenAt = .now
        return observation
    }

    private func compareData(
        _ observation: inout ConsistencyObservation, named name: String, _ order: ComparisonOrder,
        _ sparing: SparingComparer, timeout: Duration, _ budget: inout ComparisonBudget
    ) async {
        for (index, gauges) in await sparing.gauges(of: observation.answering).enumerated() {
            observation.members[index].gauges = gauges
        }
        if await describeSingleVoter(&observation, sparing) { return }
        observation.takenAt = .now
        if let earlier = order.earlier ?? EarlierComparison.recorded(order.recorded, of: observation) {
            EarlierComparison.carry(earlier, into: &observation, started: order.started)
        }
        EarlierComparison.note(order.backups, in: &observation)
        await sparing.compareKeptHashes(&observation, earlier: order.earlier)
        var plan: ComparisonPlan = ComparisonPlan(observation, order, limit: sparing.rule.limit, budget)
        let isCountDue: Bool =
            order.isRequested || observation.didCountsDiffer
            || observation.countedAt.map { observation.takenAt - $0 >= order.interval - order.lead } ?? true
        // Members that hash also count.
        if isCountDue, plan.step != .compare(.hashes), !observation.isHalted {
            let isWaiting: Bool = !order.isRequested && order.turn.map { observation.takenAt < $0 } ?? false
            // Snapshots give the counts too, but only another count refutes a difference between counts.
            let isSpare: Bool = plan.step == .compare(.snapshots) && !observation.didCountsDiffer
            let rule: HoldRule = isWaiting || isSpare ? sparing.rule.withoutCostlyCalls : sparing.rule
            await sparing.compareCounts(&observation, mayCount: rule.allows(observation.keyCount))
            plan = ComparisonPlan(observation, order, limit: sparing.rule.limit, budget)
        }
        (observation.lifetime, observation.resumeAt) = (plan.lifetime, plan.resumeAt)
        observation.isSettled = plan.isSettled
        switch plan.step {
        case .keep: break
        case .wait(let reason): observation.deferral = reason
        case .compare(let source):
            // Only a requested comparison waits for a turn; the others keep their cheap evidence current.
            let turn: String? = order.isRequested ? nil : name
            if source == .snapshots, !(order.isRequested ? await turns.wait() : turns.take(name)) {
                (observation.deferral, observation.isSettled) = ("snapshots of other clusters are being read", false)
                return
            }
            defer { if source == .snapshots { turns.release(turn) } }
            await ValueComparer(probe: sparing.probe, learners: sparing.learners, timeout: timeout, hasher: hasher)
                .compare(&observation, by: source, &budget)
        }
    }

    /// Notes the revision of a voter that has no peer; false if there are peers, or learners that need its snapshot.
    private func describeSingleVoter(_ observation: inout ConsistencyObservation, _ sparing: SparingComparer) async
        -> Bool
    {
        let hasLearners: Bool = observation.members.count > 1 || !sparing.learners.members.isEmpty
        let mayCount: Bool = (hasLearners ? sparing.rule : sparing.rule.withoutCostlyCalls).allows(observation.keyCount)
        guard observation.voters.count == 1, mayCount || !hasLearners else { return false }
        let began: Timestamp = .now
        guard let revision = await sparing.probe.commonRevision(observation) else { return true }
        observation.rounds = [
            mayCount ? await sparing.count(at: revision, observation) : observation.emptyRound(at: revision, .none)
        ]
        if observation.rounds[0].differs { observation.rounds.append(await sparing.count(at: revision, observation)) }
        (observation.comparedAt, observation.isSettled) = (began, true)
        return true
    }

    private func sample(_ observation: inout ConsistencyObservation, _ probe: Probe) async {
        for round in 0..<2 {
            if round > 0 { try? await Task.sleep(for: min(pause, max(.zero, probe.remaining / 4))) }
            let asked = round == 0 ? Set(observation.members.indices) : observation.answering
            guard !asked.isEmpty else { return }
            let samples = await probe.everyone(where: asked.contains) { client, timeout in
                await .asking { () async throws(EtcdError) in StatusSample(try await client.status(timeout: timeout)) }
            }
            for (index, sample) in samples.enumerated() {
                // A member that did not answer once is not asked again.
                let sample =
                    asked.contains(index)
                    ? probe.members[index].own(sample, in: probe.clusterID) : observation.members[index].samples[0]
                observation.members[index].samples.append(sample)
                guard let answer = sample.answer else { continue }
                (observation.members[index].id, observation.members[index].isLearner) = (
                    answer.memberID, answer.isLearner
                )
            }
        }
        let asked = observation.answering
        let lists = await probe.everyone(where: asked.contains) { client, timeout -> Evidence<[MemberID]> in
            await .asking { () async throws(EtcdError) in
                try await client.memberList(linearizable: false, timeout: timeout).members.map(\.id)
            }
        }
        for (index, list) in lists.enumerated() where !observation.members[index].isLearner {
            observation.members[index].memberIDs = list
        }
    }

    private func compareRevisions(_ observation: inout ConsistencyObservation, _ probe: Probe) async {
        for _ in 0..<2 {
            let bracket = await bracket(observation, probe)
            observation.brackets.append(bracket)
            // A second bracket only confirms a difference in the first one.
            if bracket.violations.isEmpty { return }
        }
    }

    private func bracket(_ observation: ConsistencyObservation, _ probe: Probe) async -> RevisionBracket {
        let asked = observation.answering
        var reads: [[Evidence<Int64>]] = []
        for _ in 0..<3 {
            reads.append(
                await probe.everyone(
                    where: { asked.contains($0) && !observation.members[$0].isLearner }, Probe.linearizableRevision))
        }
        return RevisionBracket(before: reads[0], members: reads[1], after: reads[2])
    }
}
