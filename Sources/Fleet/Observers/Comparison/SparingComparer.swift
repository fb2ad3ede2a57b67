import Etcd
import Model

/// Compares members by what costs them little or nothing: kept hashes and numbers of keys.
///
/// A difference becomes a hint, which a comparison of all values confirms or refutes.
struct SparingComparer: Sendable {
    /// How often a member's metric must lie on the same side of the others; writes make single readings differ.
    private static let gaugeReadings: Int = 8

    let finder: MemberFinder
    let probe: Probe
    let learners: Probe
    let rule: HoldRule
    let pause: Duration

    /// What the metrics of some members show now, in the order of all members.
    func gauges(of indices: Set<Int>) async -> [MemberGauges?] {
        await withTaskGroup(of: (Int, MemberGauges?).self) { group in
            for index in indices {
                group.addTask {
                    let page: Evidence<[UInt8]> = await probe.one(index) { _, timeout in
                        await finder.metrics(of: probe.members[index], probe.target, timeout: timeout)
                    }
                    return (index, page.answer.map { MemberGauges(metrics: $0) })
                }
            }
            var all: [MemberGauges?] = probe.members.map { _ in nil }
            for await (index, gauges) in group { all[index] = gauges }
            return all
        }
    }

    /// Compares the hashes that the members kept of a compaction, if there are new ones.
    func compareKeptHashes(_ observation: inout ConsistencyObservation, earlier: ConsistencyObservation?) async {
        let isHashAllowed: Bool = rule.allows(.hash(bytesInUse: observation.bytesInUse))
        guard let choice = KeptHashChoice(observation, earlier: earlier, isHashAllowed: isHashAllowed) else { return }
        if choice.needsSecondLook {
            // The first phase of a compaction walks the index several times.
            let wait: Duration = max(pause, observation.keyCount.longestHold * 8)
            guard wait < probe.remaining / 2, (try? await Task.sleep(for: wait)) != nil else { return }
            let again: [MemberGauges?] = await gauges(of: Set(choice.members))
            guard choice.members.allSatisfy({ again[$0]?.compaction == observation.members[$0].gauges?.compaction })
            else { return }
        }
        var round: ComparisonRound = observation.emptyRound(at: choice.revision, .keptHashes)
        for index in choice.members {
            let hash: Evidence<HashKV> = await probe.one(index) { client, timeout in
                await .asking { () async throws(EtcdError) in
                    try await KeptHashes(client).hash(at: choice.revision, timeout: timeout)
                }
            }
            // A kept hash has the compact revision of the compaction before; a new one has that of this compaction.
            guard let answer = hash.answer, answer.compactRevision < choice.revision else { return }
            round.hashes[index] = .answered(HashAnswer(hash: answer.hash, compactRevision: answer.compactRevision))
        }
        guard !round.wasOvertaken else { return }
        guard round.differs else { return observation.renew(by: round, of: choice.time) }
        let shown: [String] = choice.members.sorted().map {
            "\(observation.members[$0].name): \(round.hashes[$0].answer?.hash ?? 0)"
        }
        observation.suspect(
            "the hashes of their compaction at revision \(choice.revision) differ (\(shown.joined(separator: "; ")))")
    }

    /// Compares the numbers of keys: at one revision if `mayCount`, otherwise by the members' metrics.
    func compareCounts(_ observation: inout ConsistencyObservation, mayCount: Bool) async {
        let differ: Bool
        if mayCount {
            var counts: [ComparisonRound] = []
            repeat {
                guard let revision = await probe.commonRevision(observation) else { return }
                counts.append(await count(at: revision, observation))
            } while counts.count < 2 && counts[0].differs
            (observation.counts, differ) = (counts, counts.allSatisfy(\.differs))
        } else {
            // Only another count refutes a difference between counts.
            observation.counts.removeAll { !$0.differs }
            differ = await gaugesDiffer(observation)
        }
        if differ, !observation.didCountsDiffer { observation.suspect("their numbers of keys differ") }
        (observation.didCountsDiffer, observation.countedAt) = (differ, .now)
    }

    /// Counts the keys of all members that answer, one after the other.
    func count(at revision: Int64, _ observation: ConsistencyObservation) async -> ComparisonRound {
        var round: ComparisonRound = observation.emptyRound(at: revision, .none)
        for index in observation.leaderLast where observation.failure(of: index) == nil {
            round.keys[index] = await probe.keys(of: index, at: revision)
        }
        round.learnerKeys = await learners.keysByName(at: revision)
        return round
    }

    /// Whether a voter's number of keys is always above, or always below, those of another one just before and after.
    private func gaugesDiffer(_ observation: ConsistencyObservation) async -> Bool {
        let asked: [Int] = observation.voters.filter {
            observation.failure(of: $0) == nil && observation.members[$0].gauges?.keys != nil
        }
        guard let anchor = asked.first, Set(asked.map { observation.members[$0].gauges?.keys }).count > 1 else {
            return false
        }
        var (above, below): ([Int], [Int]) = (Array(asked.dropFirst()), Array(asked.dropFirst()))
        for _ in 0..<Self.gaugeReadings where !above.isEmpty || !below.isEmpty {
            guard let before = await gauges(of: [anchor])[anchor]?.keys,
                await probe.commonRevision(observation) != nil
            else { return false }
            let others: [Int64?] = await gauges(of: Set(above + below)).map { $0?.keys }
            guard await probe.commonRevision(observation) != nil, let after = await gauges(of: [anchor])[anchor]?.keys
            else { return false }
            above.removeAll { others[$0] ?? .min <= max(before, after) }
            below.removeAll { others[$0] ?? .max >= min(before, after) }
        }
        return !above.isEmpty || !below.isEmpty
    }
}
