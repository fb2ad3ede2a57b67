import Inspectors
import Etcd
import Model

/// Reads the evidence that costs the members little or nothing: metrics, kept hashes and numbers of keys.
struct SparingReader: Sendable {
    /// How often a member's metric must lie on the same side of the others; writes make single readings differ.
    private static let gaugeReadings: Int = 8

    let finder: MemberFinder
    let probe: Probe
    let learners: Probe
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

    /// The hashes that the members kept of a compaction; nil if one lacks its hash, or another compaction has begun.
    func keptHashes(_ choice: KeptHashChoice, _ observation: ConsistencyObservation) async -> ComparisonRound? {
        if choice.needsSecondLook {
            // The first phase of a compaction walks the index several times.
            let wait: Duration = max(pause, observation.keyCount.longestHold * 8)
            guard wait < probe.remaining / 2, (try? await Task.sleep(for: wait)) != nil else { return nil }
            let again: [MemberGauges?] = await gauges(of: Set(choice.members))
            guard choice.members.allSatisfy({ again[$0]?.compaction == observation.members[$0].gauges?.compaction })
            else { return nil }
        }
        var round: ComparisonRound = observation.emptyRound(at: choice.revision, .keptHashes)
        for index in choice.members {
            let hash: Evidence<HashKV> = await probe.one(index) { client, timeout in
                await .asking { () async throws(EtcdError) in
                    try await KeptHashes(client).hash(at: choice.revision, timeout: timeout)
                }
            }
            // A kept hash has the compact revision of the compaction before; a new one has that of this compaction.
            guard let answer = hash.answer, answer.compactRevision < choice.revision else { return nil }
            round.hashes[index] = .answered(HashAnswer(hash: answer.hash, compactRevision: answer.compactRevision))
        }
        return round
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
    func gaugesDiffer(among asked: [Int]) async -> Bool {
        guard let anchor = asked.first else { return false }
        var (above, below): ([Int], [Int]) = (Array(asked.dropFirst()), Array(asked.dropFirst()))
        for _ in 0..<Self.gaugeReadings where !above.isEmpty || !below.isEmpty {
            guard let before = await gauges(of: [anchor])[anchor]?.keys,
                await probe.revisions(of: asked).count == asked.count
            else { return false }
            let others: [Int64?] = await gauges(of: Set(above + below)).map { $0?.keys }
            guard await probe.revisions(of: asked).count == asked.count,
                let after = await gauges(of: [anchor])[anchor]?.keys
            else { return false }
            above.removeAll { others[$0] ?? .min <= max(before, after) }
            below.removeAll { others[$0] ?? .max >= min(before, after) }
        }
        return !above.isEmpty || !below.isEmpty
    }
}
