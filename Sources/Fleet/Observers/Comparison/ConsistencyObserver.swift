public import Inspectors
import Etcd
public import Model
import Transport

/// Collects the evidence for comparing members, as a `ComparisonRun` asks for it.
public struct ConsistencyObserver: Sendable {
    private let finder: MemberFinder
    /// The time between the two reads of a member's Status, if the first ones leave a doubt.
    private let pause: Duration
    private let hasher: SnapshotHasher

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
        if !membership.separate.isEmpty {
            observation.isSplit = true
            observation.membershipProblem = EvidenceFailure(.other, "the endpoints are separate clusters")
        }
        var order: ComparisonOrder = order
        order.hasRoom = finder.snapshots.hasRoom
        let learners: Probe = Probe(
            target: target, members: membership.learners, clusterID: membership.clusterID, deadline: deadline)
        let values: ValueReader = ValueReader(
            probe: probe, learners: learners, timeout: timeout, isAwaited: order.isRequested, hasher: hasher)
        var run: ComparisonRun = ComparisonRun(
            observation, order, budget, holdLimit: target.holdLimit, lagLimit: target.lagLimit,
            hasLearners: !membership.learners.isEmpty)
        while let action = run.next, !Task.isCancelled {
            let answer: ComparisonRun.Answer = await perform(action, after: run.observation, with: values)
            run.take(answer, at: .now)
        }
        (observation, budget) = (run.observation, run.budget)
        // The next pages are read in some minutes.
        for client in membership.members.compactMap(\.client) { EtcdPages(client).close() }
        for (index, member) in observation.members.enumerated() {
            observation.members[index].held = finder.holds.time(at: member.endpoint, of: target.name)
        }
        observation.takenAt = .now
        return observation
    }

    private func perform(_ action: ComparisonRun.Action, after seen: ConsistencyObservation, with values: ValueReader)
        async -> ComparisonRun.Answer
    {
        let probe: Probe = values.probe
        let sparing: SparingReader = SparingReader(
            finder: finder, probe: probe, learners: values.learners, pause: pause)
        switch action {
        case .sample:
            var sampled: ConsistencyObservation = seen
            await sample(&sampled, probe)
            return .members(sampled.members)
        case .bracket(let voters): return await bracket(of: voters, probe)
        case .inventories(let rule):
            return .inventories(await InventoryReader(finder: finder, probe: probe, rule: rule).rounds(after: seen))
        case .gauges: return .gauges(await sparing.gauges(of: seen.answering))
        case .keptHashes(let choice): return await sparing.keptHashes(choice, seen).map { .round($0) } ?? .nothing
        case .compareGauges(let voters): return .differ(await sparing.gaugesDiffer(among: voters))
        // Snapshots can have taken longer than the time limit of the observation.
        case .revisions(let voters): return .revisions(await probe.extended(by: values.timeout).revisions(of: voters))
        case .count(let revision): return .round(await sparing.count(at: revision, seen))
        case .values(let revision, let rounds): return await values.round(at: revision, of: rounds, seen)
        }
    }

    private func sample(_ observation: inout ConsistencyObservation, _ probe: Probe) async {
        for round in 0..<2 {
            if observation.needsLaterSample(lagLimit: probe.target.lagLimit) {
                try? await Task.sleep(for: min(pause, max(.zero, probe.remaining / 4)))
            }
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

    private func bracket(of voters: [Int], _ probe: Probe) async -> ComparisonRun.Answer {
        var reads: [[Evidence<Int64>]] = []
        var slow: [Int] = voters
        for _ in 0..<3 {
            let last: [Evidence<Int64>]? = reads.last
            // An election fails one read and not the next one, but a member that hangs would take all the time.
            let asked: [Int] = voters.filter { last?[$0].failure?.failureClass != .timeout }
            let timed: [Evidence<Timed<Int64>>] = await probe.everyone(where: asked.contains) { client, timeout in
                let start: ContinuousClock.Instant = .now
                return await Probe.linearizableRevision(client, timeout).map { Timed($0, .now - start) }
            }
            slow.removeAll { timed[$0].answer?.duration ?? .zero <= probe.target.slowLimit }
            reads.append(timed.indices.map { asked.contains($0) ? timed[$0].map(\.answer) : last?[$0] ?? .notAsked })
        }
        return .bracket(RevisionBracket(before: reads[0], members: reads[1], after: reads[2]), slow: slow.first)
    }
}
