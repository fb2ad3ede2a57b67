import Etcd
public import Model
import Transport

/// Collects the evidence for comparing members, in an order that never makes a healthy member look wrong.
///
/// It reads each member's Status twice, then linearizable revisions, users and leases, and then key counts and hashes at
/// one revision. The last two are read from one member after the other, the leader last, because they stop the
/// member's writes. Every difference is read a second time.
public struct ConsistencyObserver: Sendable {
    let finder: MemberFinder
    /// The time between the two reads of a member's Status.
    private let pause: Duration

    public init(finder: MemberFinder, pause: Duration = .seconds(1)) {
        self.finder = finder
        self.pause = pause
    }

    /// Observes a cluster; returns soon after `timeout` at the latest, with the evidence so far.
    ///
    /// - Parameters:
    ///   - target: How to reach the members.
    ///   - name: The name under which the member list is stored.
    ///   - timeout: The time limit of the whole observation.
    ///   - effort: What the comparison may cost the members.
    ///   - earlier: The last observation, whose hashes are reused while `budget` is used up.
    ///   - started: The members whose processes started after the last comparison; their hashes are not reused.
    ///   - budget: The budget for comparisons, which is updated.
    /// - Returns: The evidence.
    public func observe(
        _ target: ClusterTarget, named name: String, timeout: Duration, effort: ComparisonEffort = .full,
        earlier: ConsistencyObservation? = nil, started: Set<String> = [], budget: inout ComparisonBudget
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
        guard !answering(observation).isEmpty else {
            observation.takenAt = .now
            return observation
        }
        await compareRevisions(&observation, probe)
        observation.inventories = await InventoryReader(finder: finder, probe: probe).rounds(after: observation)
        if let earlier { Self.carry(earlier, into: &observation, started: started) }
        let isIncomplete = Self.lacksComparison(observation)
        var needed: ComparisonEffort? = effort
        if case .sparing(let interval) = effort, !isIncomplete, let last = observation.rounds.last, !Self.differs(last)
        {
            needed = await compareCompacted(&observation, within: interval, probe)
        }
        if let needed, needed == .full || budget.isDue(at: .now, isUrgent: isIncomplete) {
            observation.rounds = []
            observation.comparedAt = nil
            observation.pendingRevision = nil
            await compareContent(&observation, probe, &budget)
            let learners = Probe(
                target: target, members: membership.learners, clusterID: membership.clusterID, deadline: deadline)
            await countKeys(of: learners, &observation)
        }
        observation.takenAt = .now
        return observation
    }

    /// Whether a member that answers was not compared because it did not answer then, or has started since.
    private static func lacksComparison(_ observation: ConsistencyObservation) -> Bool {
        guard let round = observation.rounds.last else { return true }
        return observation.members.indices.contains { index in
            failure(of: index, in: observation) == nil && round.keys[index].failure?.failureClass == .unreachable
        }
    }

    /// Reuses the comparisons of an earlier observation, as far as the members are still the same.
    ///
    /// A hash is not reused if another process now runs under the member's name, or if the member does not answer.
    static func carry(
        _ earlier: ConsistencyObservation, into observation: inout ConsistencyObservation, started: Set<String> = []
    ) {
        guard earlier.members.map(\.name) == observation.members.map(\.name),
            zip(earlier.members, observation.members).allSatisfy({ old, new in
                guard let old = identity(of: old), let new = identity(of: new) else { return true }
                return old == new
            })
        else { return }
        observation.rounds = earlier.rounds
        for round in observation.rounds.indices {
            for name in started { observation.rounds[round].learnerKeys[name] = nil }
        }
        observation.comparedAt = earlier.comparedAt
        observation.pendingRevision = earlier.pendingRevision
        for index in observation.members.indices {
            let hasStarted = started.contains(observation.members[index].name)
            guard
                let reason = failure(of: index, in: observation)?.message
                    ?? (hasStarted ? "it has started since the last comparison" : nil)
            else { continue }
            for round in observation.rounds.indices {
                observation.rounds[round].exclude(index, reason)
            }
        }
    }

    private static func identity(of member: ConsistencyMember) -> MemberKey? {
        member.samples.compactMap(\.answer).last.map { MemberKey(clusterID: $0.clusterID, memberID: $0.memberID) }
    }

    /// Why a member does not answer; nil if it does.
    private static func failure(of index: Int, in observation: ConsistencyObservation) -> EvidenceFailure? {
        if let failure = observation.members[index].samples.last?.failure { return failure }
        guard let bracket = observation.brackets.last, index < bracket.members.count else { return nil }
        return bracket.members[index].failure
    }

    private func sample(_ observation: inout ConsistencyObservation, _ probe: Probe) async {
        for round in 0..<2 {
            if round > 0 { try? await Task.sleep(for: min(pause, max(.zero, probe.remaining / 4))) }
            let asked = round == 0 ? Set(observation.members.indices) : answering(observation)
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
        let asked = answering(observation)
        let lists = await probe.everyone(where: asked.contains) { client, timeout -> Evidence<[MemberID]> in
            await .asking { () async throws(EtcdError) in
                try await client.memberList(linearizable: false, timeout: timeout).members.map(\.id)
            }
        }
        for (index, list) in lists.enumerated() where !observation.members[index].isLearner {
            observation.members[index].memberIDs = list
        }
    }

    /// The indices of the members that answered last.
    private func answering(_ observation: ConsistencyObservation) -> Set<Int> {
        Set(observation.members.indices.filter { observation.members[$0].samples.last?.answer != nil })
    }

    private func compareRevisions(_ observation: inout ConsistencyObservation, _ probe: Probe) async {
        for _ in 0..<2 {
            let bracket = await bracket(observation, probe)
            observation.brackets.append(bracket)
            // A second bracket only confirms a difference in the first one.
            guard let before = bracket.before.answer, let after = bracket.after.answer,
                bracket.members.contains(where: { $0.answer.map { $0 < before || $0 > after } ?? false })
            else { return }
        }
    }

    private func bracket(_ observation: ConsistencyObservation, _ probe: Probe) async -> RevisionBracket {
        let asked = answering(observation)
        let order = Self.leaderLast(observation).filter(asked.contains)
        guard let anchor = order.last else {
            return RevisionBracket(before: .notAsked, members: [], after: .notAsked)
        }
        let before = await probe.one(anchor, linearizableRevision)
        let learners = observation.members.map(\.isLearner)
        var members = await probe.everyone(where: { asked.contains($0) && !learners[$0] }, linearizableRevision)
        for index in members.indices where !asked.contains(index) {
            if let failure = observation.members[index].samples.last?.failure { members[index] = .failed(failure) }
        }
        let after = await probe.one(anchor, linearizableRevision)
        return RevisionBracket(before: before, members: members, after: after)
    }

    private func linearizableRevision(_ client: EtcdClient, _ timeout: Duration) async -> Evidence<Int64> {
        await .asking { () async throws(EtcdError) in
            let request = RangeRequest(.key("health"), content: .countOnly)
            return try await client.range(request, timeout: timeout).header.revision
        }
    }

    private func compareContent(
        _ observation: inout ConsistencyObservation, _ probe: Probe, _ budget: inout ComparisonBudget
    ) async {
        var longest = Duration.zero
        var fastest: Duration?
        var isNewest = false
        for attempt in 0..<4 {
            // The newest revision that every answering member has reached.
            let reached = await bracket(observation, probe).members.compactMap(\.answer)
            guard let revision = reached.min(), probe.remaining > .zero else { break }
            let comparison = await compare(at: revision, isNewest: isNewest, observation, probe)
            longest = max(longest, comparison.longest)
            fastest = [fastest, comparison.fastest].compactMap(\.self).min()
            guard !Self.wasOvertakenByCompaction(comparison.round) || attempt == 3 else {
                isNewest = comparison.answers.mustBeRequestedAgain(at: revision)
                continue
            }
            observation.rounds.append(comparison.round)
            observation.comparedAt = .now
            if observation.rounds.count == 2 || !Self.differs(comparison.round) { break }
        }
        budget.spend(longest, fastest: fastest, endingAt: .now)
    }

    /// Counts the keys of the members of `spec.learners` at the revision of the last round, if they have reached it.
    private func countKeys(of learners: Probe, _ observation: inout ConsistencyObservation) async {
        guard let last = observation.rounds.indices.last else { return }
        let request = RangeRequest(
            .all, content: .countOnly, revision: observation.rounds[last].revision, isSerializable: true)
        for (index, learner) in learners.members.enumerated() {
            observation.rounds[last].learnerKeys[learner.name] = await learners.one(index) { client, timeout in
                await .asking { () async throws(EtcdError) in try await client.range(request, timeout: timeout).count }
            }.answer
        }
    }

    /// One round, with the answers and durations of the members.
    private struct TimedRound {
        var round: ComparisonRound
        var answers: [HashKV] = []
        var longest = Duration.zero
        /// The time of the fastest member that answered; nil if none did.
        var fastest: Duration?
    }

    private func compare(
        at revision: Int64, isNewest: Bool, _ observation: ConsistencyObservation, _ probe: Probe
    ) async -> TimedRound {
        let count = observation.members.count
        var result = TimedRound(
            round: ComparisonRound(
                revision: revision, keys: Array(repeating: .notAsked, count: count),
                hashes: Array(repeating: .notAsked, count: count)))
        let order = Self.leaderLast(observation, includingLearners: true)
        for (position, index) in order.enumerated() {
            if let failure = observation.members[index].samples.last?.failure {
                result.round.exclude(index, failure.message)
                continue
            }
            let start = ContinuousClock.now
            // A member that hangs leaves enough time for the others.
            let share = probe.remaining * 2 / (order.count - position + 1)
            let keys = await probe.one(index, limit: share) { client, timeout in
                await .asking { () async throws(EtcdError) in
                    let request = RangeRequest(.all, content: .countOnly, revision: revision, isSerializable: true)
                    return try await client.range(request, timeout: timeout).count
                }
            }
            result.round.keys[index] = keys
            // A learner rejects HashKV, but its keys can be counted.
            if let failure = keys.failure, failure.failureClass == .timeout {
                result.round.hashes[index] = .failed(failure)
            } else if !observation.members[index].isLearner {
                let left = max(.milliseconds(100), share - (ContinuousClock.now - start))
                let hash = await probe.one(index, limit: left) { client, timeout in
                    await Self.hash(client, at: revision, isNewest: isNewest, timeout: timeout)
                }
                result.round.hashes[index] = hash.map {
                    HashAnswer(hash: $0.hash, compactRevision: $0.compactRevision)
                }
                if let answer = hash.answer {
                    result.answers.append(answer)
                    let duration = ContinuousClock.now - start
                    result.fastest = min(result.fastest ?? duration, duration)
                }
            }
            result.longest = max(result.longest, ContinuousClock.now - start)
        }
        return result
    }

    private static func hash(
        _ client: EtcdClient, at revision: Int64, isNewest: Bool, timeout: Duration
    ) async -> Evidence<HashKV> {
        await .asking { () async throws(EtcdError) in
            guard isNewest else { return try await client.hashKV(revision: revision, timeout: timeout) }
            if let hash = try await client.newestHashKV(at: revision, timeout: timeout) { return hash }
            throw EtcdError(
                .compacted, "a client wrote during the comparison", endpoint: client.endpoint.url, isIdempotent: true)
        }
    }

    /// Whether a compaction between the members' answers makes them incomparable.
    static func wasOvertakenByCompaction(_ round: ComparisonRound) -> Bool {
        let compactRevisions = Set(round.hashes.compactMap { $0.answer?.compactRevision })
        return compactRevisions.count > 1
            || round.hashes.contains { $0.failure?.failureClass == .compacted }
            || round.keys.contains { $0.failure?.failureClass == .compacted }
    }

    static func differs(_ round: ComparisonRound) -> Bool {
        Set(round.hashes.compactMap { $0.answer?.hash }).count > 1 || Set(round.keys.compactMap(\.answer)).count > 1
    }

    /// The indices of the members with the leader last, because stopping its writes stops those of the whole cluster.
    static func leaderLast(_ observation: ConsistencyObservation, includingLearners: Bool = false) -> [Int] {
        let leader = observation.members.lazy.compactMap { $0.samples.last?.answer?.leader }.first { $0 != .noMember }
        let places = observation.members.indices.filter { includingLearners || !observation.members[$0].isLearner }
        return places.filter { !leads(observation.members[$0], leader) }
            + places.filter { leads(observation.members[$0], leader) }
    }

    private static func leads(_ member: ConsistencyMember, _ leader: MemberID?) -> Bool {
        guard let leader, let own = member.samples.last?.answer?.memberID else { return false }
        return own == leader
    }
}

extension ComparisonRound {
    /// Removes the answers of a member that does not answer, or that has started since.
    ///
    /// It is compared again soon after it answers.
    fileprivate mutating func exclude(_ index: Int, _ reason: String) {
        keys[index] = .failed(EvidenceFailure(.unreachable, reason))
        hashes[index] = .failed(EvidenceFailure(.unreachable, reason))
    }
}
